import { newPersistentVolume, newReplicatedVolume } from '../new-volume';
import { type CopyStatus } from '../objects';
import { snapshotName } from '../snapshot-names';
import { decide, type Machine, schedulableNodes } from './decide';

// test/server/volumes/simulation.spec.ts checks that no decision loses data. These tests check which decision is made.

const now = Date.UTC(2026, 2, 1);
const automatic = { failoverMaxAge: '30s' };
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
}

/** The primary is `a`. */
function next({ machines = {}, copies = { b: copy(3) }, parameters, podNodes = ['a'], isPodWaiting = false }: Case) {
  const { spec } = newReplicatedVolume(newPersistentVolume('v', {}, parameters), { claim: 'x/y', primary: 'a' });
  const volume = {
    metadata: { name: 'v', resourceVersion: '7' },
    spec: { ...spec, standbys: Object.keys(copies) },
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
    machines: new Map([...'abc'].map((name) => [name, { ...healthy, ...machines[name] }])),
    podNodes,
    isPodWaiting,
    now,
  };
  return { ...decide([volume], situation).get('v')!, schedulable: schedulableNodes(volume, situation) };
}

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
    'fails over if the copy was young at the last heartbeat',
    { parameters: automatic, machines: { a: dead }, copies: { b: copy(69, true) } },
    failsOver('b'),
  ],
  [
    'does not fail over to an older copy',
    { parameters: automatic, machines: { a: dead }, copies: { b: copy(71, true) } },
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
    'follows the disks after the store was restored',
    { copies: { b: { generation: 3, primary: 'b' } } },
    { generation: 3, primary: 'b', fenced: ['a'] },
  ],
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
