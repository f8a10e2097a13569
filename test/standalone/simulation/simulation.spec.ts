import { isLong, lengthFactor, seed } from '../../tools/run-settings';
import { explain, simulate } from './simulate';
import { drawSequence } from './steps';

const SEQUENCES = isLong ? 8_000 * lengthFactor : 1_000;
/** How often each of `EVENTS` must occur. The rarest averages 15 in 1,000 sequences, and varies widely between seeds. */
const MIN_EVENTS = isLong ? 80 * lengthFactor : 2;
const EVENTS = [
  'adoptions',
  'changed plans',
  'departures',
  'failovers',
  'late confirmations',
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

it.each([
  {
    name: 'restores a claim whose server has left in the middle of its migration',
    event: 'departures',
    seed: 881_376,
    setup: { servers: 3, workers: 0, storageClass: 'local-path', standbys: 1, hasOtherVolumes: false },
    steps: [
      { action: 'migrate', on: 'others', choice: 10, seconds: 0 },
      { action: 'leave', on: 'primary', choice: 9, seconds: 0 },
    ],
  },
  {
    name: 'recovers beside a removed server that has a newer log',
    event: 'recoveries',
    seed: 1_486_613_151,
    setup: { servers: 5, workers: 0, storageClass: 'replicated-failover', standbys: 1, hasOtherVolumes: false },
    steps: [
      { action: 'advice', on: 'all', choice: 8, seconds: 5 },
      { action: 'cut', on: 2, choice: 0, seconds: 0 },
      { action: 'leave', on: 'primary', choice: 1, seconds: 50 },
      { action: 'damageStore', on: 'serving', choice: 6, seconds: 0 },
    ],
  },
  {
    name: 'returns to the earlier claim if a recovery uses a backup from before its restore',
    event: 'recoveries from a backup',
    seed: 1_486_614_185,
    setup: { servers: 3, workers: 0, storageClass: 'local-path', standbys: 1, hasOtherVolumes: false },
    steps: [
      { action: 'damageStore', on: 'primary', choice: 2, seconds: 0 },
      { action: 'losePool', on: 'primary', choice: 7, seconds: 0 },
      { action: 'restoreClaim', on: 'standby', choice: 10, seconds: 15 },
      { action: 'damageStore', on: 'serving', choice: 6, seconds: 0 },
    ],
  },
  {
    name: 'deletes no snapshot that a leaving server has got after its plan',
    event: 'changed plans',
    seed: 1,
    setup: { servers: 1, workers: 0, storageClass: 'replicated', standbys: 1, hasOtherVolumes: false },
    steps: [
      { action: 'leave', on: 'primary', choice: 3, seconds: 5, isAnsweredLate: true },
      { action: 'snapshot', on: 'primary', choice: 0, seconds: 15 },
    ],
  },
] as const)('$name', async ({ event, ...sequence }) => {
  const { failure, counts } = await simulate(sequence);
  expect(failure).toBeUndefined();
  expect(counts.get(event)).toBe(1);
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
