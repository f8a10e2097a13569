import { newPersistentVolume, newReplicatedVolume } from '../new-volume';
import { type CopyStatus, type VolumeSpec } from '../objects';
import { snapshotName } from '../snapshot-names';
import { decide, type Machine, schedulableNodes } from './decide';

// protocol.spec.ts and test/standalone/simulation check that no decision loses data. These tests check which decision is made.

const now = Date.UTC(2026, 2, 1);
const automatic = { failoverMaxAge: '1m' };
const dead = { isReady: false, silentSince: now - 40_000 };
const copy = (ageSeconds: number, isCutOff = false): CopyStatus => ({
  generation: 1,
  primary: 'a',
  snapshot: snapshotName(1, now - ageSeconds * 1000),
  isCutOff,
});

interface Case {
  machines?: Record<string, Partial<Machine>>;
  copies?: Record<string, CopyStatus>;
  parameters?: Record<string, string>;
  podNodes?: string[];
  isPodWaiting?: boolean;
  spec?: Partial<VolumeSpec>;
  lineage?: string;
}

/** The primary is `a`. */
function next(given: Case) {
  const { machines = {}, copies = { b: copy(3) }, parameters, podNodes = ['a'], isPodWaiting = false, lineage } = given;
  const { spec } = newReplicatedVolume(newPersistentVolume('v', {}, parameters), { claim: 'x/y', primary: 'a' });
  const volume = {
    metadata: { name: 'v', resourceVersion: '7' },
    spec: { ...spec, standbys: Object.keys(copies), ...given.spec },
    status: { copies },
  };
  const healthy = {
    isReady: true,
    isGivenUp: false,
    isCordoned: false,
    isOutOfService: false,
    suitsPods: true,
    freeBytes: 1e9,
  };
  const situation = {
    machines: new Map('abc'.split('').map((name) => [name, { ...healthy, ...machines[name] }])),
    podNodes,
    isPodWaiting,
    now,
    lineage,
  };
  return { ...decide([volume], situation).get('v')!, schedulable: schedulableNodes(volume, situation) };
}

const begun = { id: 'm', to: 'b', isForced: true, cause: 'silence' } as const;
const loss = { node: 'c', generation: 1, after: '2026-02-28T23:59:10Z' };
const later = {
  generation: 2,
  primary: 'b',
  lineage: 'r',
  handovers: [{ generation: 1, from: 'a', snapshot: snapshotName(1, 0) }],
};
const recovered = (copies: Case['copies']): Case => ({
  lineage: 'r',
  spec: { lineage: 'r', awaitsPrimary: true },
  copies,
});
const stays = { move: undefined };
const failsOver = (to: string) => ({ move: { to, isForced: true } });

it.each<[string, Case, object]>([
  ['waits for a person by default', { machines: { a: dead }, copies: { b: copy(45, true) } }, stays],
  [
    'fails over to the youngest copy for the taint',
    { machines: { a: { ...dead, isOutOfService: true } }, copies: { b: copy(900), c: copy(800) } },
    failsOver('c'),
  ],
  ['does not fail over a working machine for the taint', { machines: { a: { isOutOfService: true } } }, stays],
  [
    'fails over to a copy that is at most as old as the limit',
    { parameters: automatic, machines: { a: dead }, copies: { b: copy(59, true) } },
    failsOver('b'),
  ],
  [
    'does not fail over to an older copy',
    { parameters: automatic, machines: { a: dead }, copies: { b: copy(61, true) } },
    stays,
  ],
  ['does not fail over while the standby reaches the primary', { parameters: automatic, machines: { a: dead } }, stays],
  [
    'does not fail over while the primary sends heartbeats',
    { parameters: automatic, copies: { b: copy(15, true) } },
    stays,
  ],
  ['leaves a running pod on a cordoned node', { machines: { a: { isCordoned: true } } }, stays],
  [
    'moves an unused volume off a cordoned node',
    { machines: { a: { isCordoned: true } }, podNodes: [] },
    { move: { to: 'b' } },
  ],
  ['follows a pod to a node without a copy', { podNodes: ['c'] }, { move: { to: 'c' }, standbys: ['b', 'c'] }],
  ['offers the standby to a pod that fits nowhere', { podNodes: [], isPodWaiting: true }, { schedulable: ['a', 'b'] }],
  [
    'offers no standby while the primary is dead',
    { podNodes: [], isPodWaiting: true, machines: { a: dead } },
    { schedulable: ['a'] },
  ],
  [
    'replaces a standby that stays cut off from a ready primary',
    { copies: { b: copy(400, true) } },
    { standbys: ['b', 'c'], retired: [] },
  ],
  [
    'waits for a heartbeat that is only late',
    { parameters: automatic, machines: { a: { ...dead, silentSince: now - 30_000 } }, copies: { b: copy(35, true) } },
    stays,
  ],
  [
    'waits less long for a short limit',
    {
      parameters: { failoverMaxAge: '30s' },
      machines: { a: { ...dead, silentSince: now - 11_000 } },
      copies: { b: copy(16, true) },
    },
    failsOver('b'),
  ],
  [
    'leaves a damaged copy to a person',
    {
      parameters: automatic,
      machines: { a: { ...dead, isOutOfService: true } },
      copies: { b: { ...copy(45, true), isDamaged: true } },
    },
    stays,
  ],
  [
    'calls off an automatic failover whose copy has become too old',
    {
      parameters: automatic,
      machines: { a: dead },
      spec: { move: begun },
      copies: { b: { ...copy(90, true), readyFor: 'm' } },
    },
    { generation: 1, move: undefined },
  ],
  [
    'records an automatic failover as a loss',
    {
      parameters: automatic,
      machines: { a: dead },
      spec: { move: begun },
      copies: { b: { ...copy(50, true), readyFor: 'm' } },
    },
    { generation: 2, generationId: 'm', losses: [{ node: 'a', generation: 1, after: '2026-02-28T23:59:10Z' }] },
  ],
  [
    'keeps a loss when an earlier snapshot with the same generation number is deleted',
    { spec: { losses: [loss], discarded: ['g1-20260228T230000.000Z'] } },
    { losses: [loss] },
  ],
  [
    'ends a loss when the snapshot with its writes is deleted',
    { spec: { losses: [loss], discarded: ['g1-20260228T235915.000Z'] } },
    { losses: [] },
  ],
  [
    'calls off a promotion if the copy is older than the person was told',
    {
      machines: { a: dead },
      spec: { move: { ...begun, cause: undefined, asOf: '2026-02-28T23:59:45Z' } },
      copies: { b: copy(50) },
    },
    stays,
  ],
  [
    'gives the next standby to an idle server after a failover',
    { machines: { b: dead }, copies: { b: { generation: 0, primary: 'b' } } },
    { standbys: ['b', 'c'] },
  ],
  [
    'drops the requests from before a recovery',
    { lineage: 'r', spec: { move: begun, retired: ['c'], deletedAt: '2026-01-01T00:00:00Z' } },
    { lineage: 'r', awaitsPrimary: true, move: undefined, retired: [], deletedAt: undefined },
  ],
  ['follows a descendant after a recovery', recovered({ b: later }), { generation: 2, primary: 'b', fenced: ['a'] }],
  [
    'does not follow a descendant that an earlier recovery has abandoned',
    recovered({ b: { ...later, isAbandoned: true } }),
    { generation: 1, primary: 'a', awaitsPrimary: true },
  ],
  [
    'remembers after which recovery the history was confirmed',
    { lineage: 'r', spec: { lineage: 'q', confirmedIn: 'p' } },
    { lineage: 'r', confirmedIn: 'q' },
  ],
  [
    'does not count a recovery after which the primary has not confirmed the history',
    { lineage: 'r', spec: { lineage: 'q', awaitsPrimary: true, confirmedIn: 'p' } },
    { lineage: 'r', confirmedIn: 'p' },
  ],
  [
    'ignores what a dropped server had reported',
    recovered({ b: { ...later, lineage: undefined } }),
    { generation: 1, awaitsPrimary: true },
  ],
  [
    'does not follow another branch',
    recovered({ b: { ...later, handovers: [{ ...later.handovers[0]!, from: 'c' }] } }),
    { generation: 1, primary: 'a' },
  ],
  [
    'stays with a primary that has its data',
    recovered({ a: { generation: 1, primary: 'a', isWritable: true, lineage: 'r' }, b: later }),
    { generation: 1, primary: 'a', awaitsPrimary: undefined },
  ],
  [
    'does not follow a descendant of the copy in use',
    { lineage: 'r', spec: { lineage: 'r' }, copies: { b: later } },
    { generation: 1 },
  ],
  ['takes a lost expansion from a disk', { copies: { b: { ...copy(3), bytes: 1e8 } } }, { bytes: 1e8 }],
  ['waits for a standby that reboots', { machines: { b: dead } }, { standbys: ['b'] }],
  [
    'keeps a lost standby until the next has caught up',
    { machines: { b: { ...dead, isGivenUp: true } } },
    { standbys: ['b', 'c'], retired: [] },
  ],
  [
    'then retires it',
    { machines: { b: { ...dead, isGivenUp: true } }, copies: { b: copy(400), c: copy(3) } },
    { standbys: ['c'], retired: ['b'] },
  ],
  [
    'does not retire a node that alone has a named snapshot',
    { spec: { standbys: ['c'] }, copies: { b: { ...copy(400), named: { x: snapshotName(1, 0) } }, c: copy(3) } },
    { retired: [] },
  ],
  [
    'chooses a standby on which the pod may run',
    { copies: {}, machines: { b: { suitsPods: false } } },
    { standbys: ['c'] },
  ],
  [
    'overbooks no pool',
    { copies: {}, parameters: { standbys: '2' }, machines: { b: { freeBytes: 1e6 } } },
    { standbys: ['c'] },
  ],
])('%s', (_, given, expected) => {
  expect(next(given)).toMatchObject(expected);
});

it.each([
  [{ replicas: '2' }, 'unknown parameter replicas'],
  [{ standbys: '3' }, 'from 1 to 2'],
  [{ failoverMaxAge: 'soon' }, 'must be a duration'],
])('rejects the parameters %j', (parameters, message) => {
  expect(() => next({ parameters })).toThrow(message);
});
