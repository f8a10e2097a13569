// Measures the build of docker-compose.yml's image without a cache and after one changed source file, and the start of the cluster.
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { report } from './cluster.mjs';
import { canRunCompose, prepareCompose, secondsOf } from './distributed/compose.mjs';

const changedFiles = ['apps/scheduler/component.ts', 'libs/machinery/src/clock.ts'];
const print = (what, seconds) => process.stdout.write(`${what.padEnd(52)} ${seconds.toFixed(0).padStart(7)} s\n`);

if (canRunCompose()) {
  const project = await prepareCompose();
  try {
    const first = await secondsOf(() => project.compose('build', '--no-cache', 'pki'));
    print('the first build, with the base image present', first);
    for (const file of changedFiles) {
      appendFileSync(join(project.clone, file), `export const changed = '${project.id}';\n`);
      const seconds = await secondsOf(() => project.compose('build', 'pki'));
      report(`after a change of ${file}`, seconds, Number((first / 5).toFixed(1)), 's');
    }
    print('up --wait, with the image', await secondsOf(() => project.follow('Start')));
  } finally {
    await project.dispose();
  }
}
