/** The seed of this run, which jest.config.cjs has drawn unless `NESTOR_SEED` was set. */
export const seed = Number(process.env['NESTOR_SEED']);

/** Whether this is `npm run test:long`: tests repeat more often, and run in every variant. */
export const isLong = process.env['NESTOR_TEST_LONG'] === 'true';

/** How many of a suite's sequences or minutes this job runs. The runner divides some suites among jobs with different seeds. */
export function shareOf(total: number): number {
  return Math.ceil(total / Number(process.env['NESTOR_TEST_SHARES'] ?? 1));
}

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
