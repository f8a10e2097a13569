// Counts failed requests at the virtual address of three servers, with all cores busy and without a majority, for OUTAGE_MINUTES (10) each.
// The lab is written in TypeScript, so jest runs it.
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';

if (process.getuid?.() !== 0 || spawnSync('nats-server', ['--version']).error !== undefined) {
  process.stdout.write('SKIPPED: the simulated machines need root and nats-server\n');
} else {
  const jest = createRequire(import.meta.url).resolve('jest/bin/jest');
  const args = [
    '--selectProjects',
    'long',
    '--runInBand',
    '--testPathPatterns',
    'test/server/failover/applications',
    '-t',
    'figures',
  ];
  process.exitCode = spawnSync(process.execPath, [jest, ...args], { stdio: 'inherit' }).status ?? 1;
}
