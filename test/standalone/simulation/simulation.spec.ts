import { expectAdviceWorks } from '../../tools/advice';
import { isLong, lengthFactor, seed } from '../../tools/run-settings';
import { afterEvents } from './advice';
import { explain, simulate } from './simulate';
import { drawSequence, type Step } from './steps';

const SEQUENCES = isLong ? 8_000 * lengthFactor : 1_000;
/**
 * The simulation must reach each situation in `EVENTS` at least this often, or it tests too little. The rarest one, a changed plan, occurs
 * in about 5 of 1,000 sequences, so by chance some runs have none. Such a run goes on, up to `MAX_SEQUENCES`.
 */
const MIN_EVENTS = isLong ? 16 * lengthFactor : 1;
const MAX_SEQUENCES = SEQUENCES + 3_000;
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
  'take-overs',
];

/** Promotes a standby, recovers the cluster on the former primary, and damages that server's store again. */
const abandonHistory: Step[] = [
  { action: 'damageStore', on: 'primary', choice: 3, seconds: 0 },
  { action: 'advice', on: 'others', choice: 9, seconds: 15 },
  { action: 'advice', on: 'all', choice: 3, seconds: 15 },
  { action: 'killServer', on: 'serving', choice: 0, seconds: 0 },
  { action: 'advice', on: 'serving', choice: 7, seconds: 0 },
  { action: 'powerOn', on: 'primary', choice: 6, seconds: 15 },
  { action: 'join', on: 'primary', choice: 7, seconds: 0 },
  { action: 'damageStore', on: 'primary', choice: 6, seconds: 0 },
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
  {
    name: 'continues from a failover that the other servers have made during a recovery',
    event: 'failovers',
    seed: 1_558_172_934,
    setup: { servers: 4, workers: 0, storageClass: 'replicated-failover', standbys: 1, hasOtherVolumes: false },
    steps: [
      { action: 'join', on: 'primary', choice: 9, seconds: 0 },
      { action: 'cut', on: 6, choice: 4, seconds: 0 },
      { action: 'recover', on: 1, choice: 2, seconds: 0, isAnsweredLate: true },
      { action: 'recover', on: 'all', choice: 0, seconds: 0 },
      { action: 'cut', on: 'primary', choice: 0, seconds: 50 },
    ],
  },
  {
    name: 'is green after a failover of a restored claim on which no pod has run',
    event: 'failovers',
    seed: 1_558_179_818,
    setup: { servers: 3, workers: 0, storageClass: 'replicated-failover', standbys: 1, hasOtherVolumes: false },
    steps: [
      { action: 'drain', on: 'serving', choice: 6, seconds: 5 },
      { action: 'restoreClaim', on: 'others', choice: 1, seconds: 15 },
      { action: 'pause', on: 'primary', choice: 1, seconds: 50 },
    ],
  },
  {
    name: 'does not return to a history that an earlier recovery has abandoned',
    event: 'promotions',
    seed: 160_813,
    setup: { servers: 2, workers: 0, storageClass: 'replicated', standbys: 1, hasOtherVolumes: false },
    steps: abandonHistory,
  },
  {
    name: 'keeps both histories if a backup is older than the recovery that has chosen one',
    event: 'recoveries from a backup',
    times: 2,
    seed: 161_761,
    setup: { servers: 2, workers: 0, storageClass: 'replicated', standbys: 1, hasOtherVolumes: false },
    steps: [
      ...abandonHistory,
      { action: 'damageStore', on: 2, choice: 5, seconds: 0 },
      { action: 'advice', on: 2, choice: 10, seconds: 0 },
    ],
  },
  {
    name: 'is green after two rollbacks to lost writes, between which no pod has run',
    event: 'rollbacks',
    times: 2,
    seed: 2_075_588_274,
    setup: { servers: 3, workers: 0, storageClass: 'replicated-failover', standbys: 1, hasOtherVolumes: false },
    steps: [
      { action: 'drain', on: 'serving', choice: 11, seconds: 0 },
      { action: 'cut', on: 'primary', choice: 3, seconds: 50 },
      { action: 'advice', on: 'primary', choice: 1, seconds: 0 },
      { action: 'cut', on: 'primary', choice: 2, seconds: 50 },
      { action: 'rollback', on: 'others', choice: 8, seconds: 0 },
    ],
  },
] as const)('$name', async ({ event, times = 1, ...sequence }) => {
  const { failure, counts } = await simulate(sequence);
  expect(failure).toBeUndefined();
  expect(counts.get(event)).toBe(times);
});

describe('the advice about volumes', () => {
  const failover = { storageClass: 'replicated-failover' } as const;
  const local = { storageClass: 'local-path' } as const;
  const withKeptWrites = () =>
    afterEvents(
      [
        ['cut', 'others', 90],
        ['advice', 'others'],
      ],
      failover,
    );

  it('continues from a standby when the primary is off', async () => {
    const user = await afterEvents([['powerOff', 'primary', 90]]);
    await expectAdviceWorks(user, 'volume-primary-lost', 'promote-standby');
  });

  it('returns to the only snapshot that is left', async () => {
    const events = [
      ['cut', 'standby', 50],
      ['taint', 'serving', 50],
      ['cut', 'others', 5],
      ['leave', 'all', 90],
      ['cut', 'others', 90],
    ] as const;
    const user = await afterEvents(events, { ...failover, seed: 187, servers: 4 });
    await expectAdviceWorks(user, 'volume-only-snapshot-left', 'roll-back-volume');
  });

  it('restores a claim whose copies were on other machines than the restored one', async () => {
    const user = await afterEvents([['restore', 'all', 90]]);
    await expectAdviceWorks(user, 'volume-no-copy-available', 'restore-claim');
  });

  it('asks only for more servers after a restore with --alone', async () => {
    const user = await afterEvents([['restore', 'all', 90, 1]]);
    expect(await user.readProblems()).toMatchObject([{ id: 'volume-needs-more-servers' }]);
  });

  it('restores a claim whose files are lost during its migration', async () => {
    const user = await afterEvents(
      [
        ['migrate', 'others', 0, 10],
        ['leave', 'primary', 90, 9],
        ['join', 'all', 90],
      ],
      { ...local, seed: 881_376 },
    );
    await expectAdviceWorks(user, 'volume-seeding-failing', 'restore-claim');
  });

  it('accepts the loss after a failover', async () => {
    const user = await afterEvents([['powerOff', 'primary', 400]], failover);
    await expectAdviceWorks(user, 'volume-writes-lost', 'accept-loss');
  });

  it('returns to the writes that a failover has left behind', async () => {
    const user = await withKeptWrites();
    await expectAdviceWorks(user, 'volume-writes-kept', 'roll-back-volume');
  });

  it('gives up the writes that a failover has left behind', async () => {
    const user = await withKeptWrites();
    await expectAdviceWorks(user, 'volume-writes-kept', 'delete-snapshot');
  });

  it('gives a claim its later data after the store has gone back in time', async () => {
    const events = [
      ['restoreClaim', 'primary'],
      ['damageStore', 'serving'],
      ['recoverFromBackup', 'others'],
    ] as const;
    const replicated = await afterEvents(events);
    await expectAdviceWorks(replicated, 'volume-without-claim', 'adopt-volume');
    const single = await afterEvents(events, { ...local, servers: 1 });
    await expectAdviceWorks(single, 'claim-superseded', 'adopt-volume');
  });

  it('deletes the data of a claim that was replaced on purpose', async () => {
    const user = await afterEvents(
      [
        ['migrate', 'primary'],
        ['restoreClaim', 'primary'],
      ],
      local,
    );
    await expectAdviceWorks(user, 'volume-without-claim', 'discard-volume');
  });
});

it(
  `keeps the four promises in ${SEQUENCES} sequences`,
  async () => {
    const totals = new Map<string, number>();
    const tooRare = () => EVENTS.filter((event) => (totals.get(event) ?? 0) < MIN_EVENTS);
    for (let index = 0; index < SEQUENCES || (index < MAX_SEQUENCES && tooRare().length > 0); index++) {
      const sequence = drawSequence(seed + index);
      const { failure, counts } = await simulate(sequence);
      if (failure !== undefined) throw new Error(await explain(sequence, failure));
      for (const [event, count] of counts) totals.set(event, (totals.get(event) ?? 0) + count);
    }
    expect(tooRare()).toEqual([]);
  },
  30 * 60_000,
);
