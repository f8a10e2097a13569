// Runs before each suite, and skips it if this machine lacks a program or a right that it declares. In CI nothing is skipped: the tests run
// and fail.
import { relative } from 'node:path';
import { has } from '../../test/tools/requirements';
import { podRuntime } from '../../test/tools/run-settings';
import { root } from './job';
import { listRequirements, readNeeds } from './needs';

const suite = expect.getState().testPath ?? '';
const requirements = listRequirements(readNeeds(suite), podRuntime);
const missing = process.env['CI'] ? [] : requirements.filter((requirement) => !has(requirement));

if (missing.length > 0) {
  process.stderr.write(`SKIPPED: ${relative(root, suite)}: needs ${missing.join(', ')}\n`);
  // jest runs no hook of a block whose tests are all skipped. It makes these functions anew for the next suite.
  const skipTest = Object.assign(test.skip, { skip: test.skip, concurrent: test.concurrent.skip });
  Object.assign(globalThis, { test: skipTest, it: skipTest });
}
