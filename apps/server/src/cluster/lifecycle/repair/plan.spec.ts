import { members, peer, record, recovery, server } from '../facts.fixture';
import { planRepair, type RepairFacts, type RepairRefusal, type ReplaceStorePlan } from './plan';

type Change = Partial<RepairFacts>;

const serving = (...ids: string[]): Change => ({
  peers: [peer('b', { isServing: true, lineage: { recoveries: ids.map((id) => recovery(id)) } })],
});
const [own] = members('a');
const base: RepairFacts = {
  self: server('a'),
  known: [server('b'), server('c')],
  store: { memberId: own!.id },
  peers: serving().peers!,
  members: members('abc'),
  records: { pv: record() },
};
const plan = (change: Change) => planRepair({ ...base, ...change });
const unreachable = { peers: [peer('b'), peer('c')], members: undefined };
const diverged = {
  self: { ...server('a'), recoveries: [recovery('own')] },
  ...serving('other'),
  members: members('b'),
};
const restart = { memberId: own!.id };

describe('planRepair', () => {
  it.each<[string, Change, object]>([
    ['changes nothing in an intact server', {}, { isMoving: false, restart: undefined }],
    ['restarts a store whose files were put back', { isMarkedDamaged: true }, { isMoving: false, restart }],
    ['moves to a new address', { address: '10.0.1.1' }, { isMoving: true, restart, awaitsOthers: false }],
    [
      'awaits the others if they have moved',
      { ...unreachable, moves: new Map([['b', '10.0.1.2']]) },
      { restart, awaitsOthers: true },
    ],
  ])('keeps the store, and %s', (_, change, expected) => {
    expect(plan(change)).toMatchObject({ kind: 'keep-store', ...expected });
  });

  it.each<[string, Change, boolean]>([
    ['that is damaged', { store: 'corrupt' }, false],
    ['of a removed member', { members: members('bc') }, false],
    ['that a recovery has left out', { ...serving('r'), members: members('b') }, true],
    ['that is intact, with --from', { hasFrom: true }, true],
    ['of a separate recovery, with --from', { ...diverged, hasFrom: true }, true],
  ])('replaces a store %s, and says what becomes of its changes and volumes', (_, change, givesUpChanges) => {
    const { kind, keeps, loses } = plan(change) as ReplaceStorePlan;
    expect(kind).toBe('replace-store');
    expect(keeps.at(-1)).toMatch(/copies of pv.*stays in use.*kept aside/);
    expect(loses).toEqual(givesUpChanges ? [expect.stringContaining('given up')] : []);
  });

  it.each<[string, Change, RepairRefusal['reason']]>([
    ['the address of another server', { address: server('b').address }, 'address-taken'],
    [
      'a namesake at another address',
      { store: 'corrupt', members: [{ ...own!, address: '10.0.1.1' }, ...members('bc')] },
      'name-taken',
    ],
    ['an intact store without a majority', unreachable, 'no-majority'],
    ['a damaged store without a majority', { ...unreachable, store: 'corrupt' }, 'no-majority'],
    ['a separate recovery, without --from', { ...diverged, members: undefined }, 'no-majority'],
    ['the loss of the quorum', { hasFrom: true, members: members('abC') }, 'no-quorum'],
  ])('refuses for %s', (_, change, reason) => {
    expect(plan(change)).toMatchObject({ kind: 'refusal', reason });
  });
});
