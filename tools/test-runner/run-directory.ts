// Each run has a directory of its own in test-results, so that runs in one checkout keep their output apart.
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './job';

const KEPT_RUNS = 10;
/** The time of the start, and the runner's process ID. */
const RUN_NAME = /^\d{8}T\d{6}-\d+$/;

/** Creates the directory of this run, and links test-results/latest to it. Deletes all but the last runs that have a report. */
export function createRunDirectory(): string {
  const results = join(root, 'test-results');
  const time = new Date().toISOString().replace(/[-:]|\..*/g, '');
  const directory = join(results, `${time}-${process.pid}`);
  mkdirSync(directory, { recursive: true });

  // On Windows, only a junction needs no privilege, and a rename cannot replace it.
  const latest = join(results, 'latest');
  if (process.platform === 'win32') rmSync(latest, { force: true });
  symlinkSync(`${time}-${process.pid}`, `${directory}.link`, 'junction');
  renameSync(`${directory}.link`, latest);

  const runs = readdirSync(results).filter((name) => RUN_NAME.test(name));
  const ended = runs.sort().filter((name) => existsSync(join(results, name, 'report.json')));
  for (const name of ended.slice(0, -KEPT_RUNS)) rmSync(join(results, name), { recursive: true, force: true });
  return directory;
}
