// Measures a cluster of `nestor server` on three simulated machines: its setup, its memory, failover, recovery, and operations under load.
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
    'test/server/(failover|recovery)/figures',
  ];
  process.exitCode = spawnSync(process.execPath, [jest, ...args], { stdio: 'inherit' }).status ?? 1;
}
