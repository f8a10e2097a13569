import { members, peer, record, recovery, server } from '../facts.fixture';
import { type LogPosition, type Peer } from '../store-facts';
import { planRecover, type RecoverFacts, type RecoverPlan, type RecoverRefusal } from './plan';

type Change = Partial<RecoverFacts>;

const log = { clusterId: 1n, lastTerm: 3, lastIndex: 100 };
const store = { ...log, memberId: members('a')[0]!.id, members: members('abcde'), revision: 90, undecidedEntries: 0 };
const base: RecoverFacts = { self: server('a'), store, peers: 'bcde'.split('').map((name) => peer(name)), records: {} };
const plan = (change: Change) => planRecover({ ...base, ...change });
const lineage = { recoveries: [] };
const survivor = (end: Partial<LogPosition>, fields?: Partial<Peer>): Change => ({
  peers: [peer('b', { lineage, store: { ...log, ...end }, ...fields }), ...base.peers.slice(1)],
});
const recovered = { ...server('a'), recoveries: [recovery('r')] };
const superseded = { self: { ...recovered, isSuperseded: true } };
const stoodDown = { lineage: { recoveries: [recovery('r')], needsRepair: true } };
const alone = { store: { ...store, members: members('a') }, peers: [] };
const fromBackup = { isFromBackup: true, store: 'corrupt' };

describe('planRecover', () => {
  it.each<[string, Change, string]>([
    ['as the only survivor', {}, ''],
    ['beside a survivor with the same log', survivor({}), ''],
    ['beside a longer log from an earlier term', survivor({ lastTerm: 2, lastIndex: 200 }), ''],
    ['after it has stood down', superseded, ''],
    ['from a backup', fromBackup, ''],
    ['and names a survivor that reports no term', survivor({ lastTerm: undefined }), 'b .* does not report'],
    ['and names a survivor whose log cannot be read', survivor({}, { store: undefined }), 'b .* cannot be read'],
    ['and names a survivor of another recovery', survivor({ clusterId: 2n }), 'b .* other side'],
    ['and names a learner with a newer log', survivor({ lastIndex: 101, isVoter: false }), 'b .* no voter'],
    ['and names a pool that cannot be read', { records: 'I/O error' }, 'I/O error'],
    [
      'from a backup, and names an intact store that has stood down',
      { ...fromBackup, ...survivor({}, stoodDown) },
      'store of b',
    ],
    [
      'from a backup, and names the intact store of a removed server',
      { ...fromBackup, ...survivor({ isVoter: false }) },
      'store of b',
    ],
  ])('recovers %s', (_, change, doubt) => {
    const unknown = doubt === '' ? [] : [expect.stringMatching(doubt)];
    expect(plan(change)).toMatchObject({ kind: 'recover', dropped: 'bcde'.split('').map(server), unknown });
  });

  it.each<[string, Change, RecoverRefusal['reason']]>([
    ['a server that has a leader', survivor({}, { isServing: true }), 'majority-responds'],
    [
      'a majority that is still starting',
      { peers: [peer('b', { lineage }), peer('c', { lineage })] },
      'majority-responds',
    ],
    ['a damaged store', { store: 'corrupt' }, 'store-damaged'],
    ['a removed member', { store: { ...store, members: members('bc') } }, 'no-voter'],
    ['a cluster of one', alone, 'only-server'],
    ['a longer log of the same term', survivor({ lastIndex: 101 }), 'newer-elsewhere'],
    ['a shorter log of a later term', survivor({ lastTerm: 4, lastIndex: 50 }), 'newer-elsewhere'],
    ['a later commit, without a term', survivor({ lastTerm: undefined, lastIndex: 101 }), 'newer-elsewhere'],
    [
      'a newer log of a server that has also stood down',
      { ...superseded, ...survivor({ lastTerm: 4 }, stoodDown) },
      'newer-elsewhere',
    ],
    ['a survivor of a later recovery', survivor({ clusterId: 2n }, { lineage: recovered }), 'newer-elsewhere'],
    ['a backup while its own store is intact', { isFromBackup: true }, 'store-intact'],
    ['a backup while another store is intact', { ...fromBackup, ...survivor({}) }, 'newer-elsewhere'],
  ])('refuses for %s', (_, change, reason) => {
    expect(plan(change)).toMatchObject({ kind: 'refusal', reason });
  });

  it('only starts the server if the recovery has taken effect', () => {
    expect(plan({ ...alone, self: recovered }).kind).toBe('already-recovered');
  });

  describe('beside a damaged server on which a volume has continued', () => {
    const moved = (from: string, primary: string) =>
      record({ generation: 2, primary, handovers: [{ generation: 1, from, snapshot: 'any' }] });
    const beside = (records: Peer['records']) => [peer('b', { lineage: { ...lineage, needsRepair: true }, records })];
    const change = { records: { one: record() }, peers: beside({ one: moved('a', 'b') }) };

    it('refuses a backup, and names that server', () => {
      const message = expect.stringContaining('outdated data of one; run nestor server recover --from-backup on b');
      expect(plan({ ...fromBackup, ...change })).toMatchObject({ reason: 'newer-elsewhere', message });
    });

    it('names the new primary rather than its standby', () => {
      const standby = { ...beside({ one: { ...moved('a', 'c'), hasLive: false } })[0]!, name: 'b' };
      const primary = { ...beside({ one: moved('a', 'c') })[0]!, name: 'c' };
      const refusal = plan({ ...fromBackup, ...change, peers: [standby, primary] });
      expect(refusal).toMatchObject({ message: expect.stringContaining('--from-backup on c') });
    });

    it('advises waiting for the primary first if only the standby responds', () => {
      const standby = beside({ one: { ...moved('a', 'c'), hasLive: false } })[0]!;
      const refusal = plan({ ...fromBackup, ...change, peers: [standby, peer('c')] });
      expect(refusal).toMatchObject({
        message: expect.stringMatching(/latest writes are on c.* wait.* Only if c .* on b instead/),
      });
    });

    it('warns of that refusal if it cannot read its own pool', () => {
      const { unknown } = plan({ ...fromBackup, ...change, records: 'a dry run does not mount it' }) as RecoverPlan;
      expect(unknown).toContainEqual(expect.stringMatching(/newer on b\. .* refuses/));
    });

    it('names the volume if only this server has an intact store', () => {
      expect((plan(change) as RecoverPlan).loses.join()).toContain('the writes to one since it moved to b');
    });

    it('names a server that does not report its copies', () => {
      const { unknown } = plan({ ...fromBackup, ...change, peers: beside(undefined) }) as RecoverPlan;
      expect(unknown).toContainEqual(expect.stringContaining('whether b has newer data of one'));
    });

    it('takes a backup if that server has an outdated volume too', () => {
      const records = { one: record(), two: moved('b', 'a') };
      const peers = beside({ one: moved('a', 'b'), two: record({ primary: 'b' }) });
      expect(plan({ ...fromBackup, records, peers }).kind).toBe('recover');
    });

    it('says which server to repair first', () => {
      const peers = [
        ...beside({ one: moved('c', 'b') }),
        { ...beside({ one: record({ primary: 'c' }) })[0]!, name: 'c' },
      ];
      const { notes } = plan({ ...fromBackup, peers }) as RecoverPlan;
      expect(notes!.filter((note) => note.includes('repair'))).toEqual([expect.stringContaining('repair b before c')]);
    });

    it('takes a backup if a recovery has abandoned the history of that server', () => {
      const records = { one: record({ recovery: 'r' }) };
      const { loses } = plan({ ...fromBackup, ...change, self: recovered, records }) as RecoverPlan;
      expect(loses.join()).not.toContain('moved to b');
    });

    it('refuses a backup on a server whose history a recovery has abandoned, of which only a peer knows', () => {
      const peers = [peer('b', { ...stoodDown, records: { one: record({ primary: 'b', recovery: 'r' }) } })];
      const message = expect.stringContaining('run nestor server recover --from-backup on b');
      expect(plan({ ...fromBackup, records: { one: moved('b', 'a') }, peers })).toMatchObject({ message });
    });
  });

  it.each([
    ['warns of a backup from before', -1000, [expect.stringContaining('because the backup is older')]],
    ['does not warn of a backup from after', 1000, []],
  ])('%s the last recovery', (_, offsetMs, unknown) => {
    const savedAt = new Date(Date.parse(recovery('r').time) + offsetMs).toISOString();
    expect(plan({ ...fromBackup, self: recovered, savedAt })).toMatchObject({ unknown });
  });

  it('says what happens to replicated volumes', () => {
    const records = { one: record(), two: record({ primary: 'b', hasLive: false }) };
    const { keeps, loses } = plan({ records }) as RecoverPlan;
    expect(keeps.join('\n')).toMatch(/data of one, of which this server is the primary\n.*standby copies of two/);
    expect(loses.at(-1)).toContain('kept aside in a snapshot');
  });
});
