/** The seed of this run, which jest.config.cjs has drawn unless `NESTOR_SEED` was set. */
export const seed = Number(process.env['NESTOR_SEED']);

/** Whether this is `npm run test:long`: tests repeat more often, and run in every variant. */
export const isLong = process.env['NESTOR_TEST_LONG'] === 'true';

/** Multiplies the minutes and the sequences of the long tests. Each night has a new seed, so one run can be short. A release uses 4. */
export const lengthFactor = Number(process.env['NESTOR_TEST_LENGTH'] ?? 1);
if (!Number.isInteger(lengthFactor) || lengthFactor < 1)
  throw new Error('NESTOR_TEST_LENGTH must be a whole number above 0');

/** The runtime for suites that work on any real runtime. `npm run test:long` runs them on both. */
export const podRuntime = process.env['NESTOR_TEST_RUNTIME'] === 'docker' ? 'docker' : 'native';

/**
 * Declares tests that only `npm run test:long` runs. Other runs count them as skipped, and recognise them by this name.
 * @param applies false for the variants of a list that every run has
 */
export function onlyInLongRun(declare: () => void, applies = true): void {
  if (applies) (isLong ? describe : describe.skip)('(long)', declare);
  else declare();
}
