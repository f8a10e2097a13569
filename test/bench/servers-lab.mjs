import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';

/** Runs long suites on simulated machines. The lab is written in TypeScript, so jest runs it. */
export function runInLab(pattern, ...flags) {
  if (process.getuid?.() !== 0 || spawnSync('nats-server', ['--version']).error !== undefined)
    return void process.stdout.write('SKIPPED: the simulated machines need root and nats-server\n');
  const jest = createRequire(import.meta.url).resolve('jest/bin/jest');
  const args = ['--selectProjects', 'long', '--runInBand', '--testPathPatterns', pattern, ...flags];
  process.exitCode = spawnSync(process.execPath, [jest, ...args], { stdio: 'inherit' }).status ?? 1;
}
