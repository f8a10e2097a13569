/** @needs only-node */
import { isLong, seed } from '../../tools/run-settings';
import { explain, simulate } from './simulate';
import { drawSequence } from './steps';

const SEQUENCES = isLong ? 30_000 : 1_000;
/** The rarest event happens 15 times in 1,000 sequences on average, so a short run has only a few by chance. */
const MIN_EVENTS = isLong ? 300 : 2;
const EVENTS = [
  'adoptions',
  'departures',
  'failovers',
  'migrations',
  'moves',
  'promotions',
  'recoveries',
  'recoveries from a backup',
  'removals',
  'repairs',
  'restores',
  'rollbacks',
];

it('restores a claim whose server has left in the middle of its migration', async () => {
  const setup = { servers: 3, workers: 0, storageClass: 'local-path', standbys: 1, hasOtherVolumes: false } as const;
  const steps = [
    { action: 'migrate', on: 'others', choice: 10, seconds: 0 },
    { action: 'leave', on: 'primary', choice: 9, seconds: 0 },
  ] as const;
  const { failure, counts } = await simulate({ seed: 881_376, setup, steps });
  expect(failure).toBeUndefined();
  expect(counts.get('departures')).toBe(1);
});

it('recovers beside a removed server that has a newer log', async () => {
  const setup = {
    servers: 5,
    workers: 0,
    storageClass: 'replicated-failover',
    standbys: 1,
    hasOtherVolumes: false,
  } as const;
  const steps = [
    { action: 'advice', on: 'all', choice: 8, seconds: 5 },
    { action: 'cut', on: 2, choice: 0, seconds: 0 },
    { action: 'leave', on: 'primary', choice: 1, seconds: 50 },
    { action: 'damageStore', on: 'serving', choice: 6, seconds: 0 },
  ] as const;
  const { failure, counts } = await simulate({ seed: 1_486_613_151, setup, steps });
  expect(failure).toBeUndefined();
  expect(counts.get('recoveries')).toBe(1);
});

it('returns to the earlier claim if a recovery uses a backup from before its restore', async () => {
  const setup = { servers: 3, workers: 0, storageClass: 'local-path', standbys: 1, hasOtherVolumes: false } as const;
  const steps = [
    { action: 'damageStore', on: 'primary', choice: 2, seconds: 0 },
    { action: 'losePool', on: 'primary', choice: 7, seconds: 0 },
    { action: 'restoreClaim', on: 'standby', choice: 10, seconds: 15 },
    { action: 'damageStore', on: 'serving', choice: 6, seconds: 0 },
  ] as const;
  const { failure, counts } = await simulate({ seed: 1_486_614_185, setup, steps });
  expect(failure).toBeUndefined();
  expect(counts.get('recoveries from a backup')).toBe(1);
});

it(
  `keeps the four promises in ${SEQUENCES} sequences`,
  async () => {
    const totals = new Map<string, number>();
    for (let index = 0; index < SEQUENCES; index++) {
      const sequence = drawSequence(seed + index);
      const { failure, counts } = await simulate(sequence);
      if (failure !== undefined) throw new Error(await explain(sequence, failure));
      for (const [event, count] of counts) totals.set(event, (totals.get(event) ?? 0) + count);
    }
    expect(EVENTS.filter((event) => (totals.get(event) ?? 0) < MIN_EVENTS)).toEqual([]);
  },
  30 * 60_000,
);
