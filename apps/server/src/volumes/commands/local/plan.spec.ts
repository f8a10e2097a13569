import { type LocalClaimFacts } from './collect';
import { planDeleteLocalSnapshot, planLocalRollback } from './plan';

const snapshot = (name: string, second = 0) => ({ name, time: `2030-01-02T09:30:0${second}.000Z` });
const wal = (second: number) => [{ claim: 'shop/wal', volume: 'pvc-wal', snapshots: [snapshot('one', second)] }];
const user = (claims: string[], isControlled = true) => {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'db', uid: 'db', controller: true };
  const metadata = { namespace: 'shop', name: 'db-0', ownerReferences: isControlled ? [owner] : [] };
  return [{ pod: { metadata }, claims }];
};
const withKept = (...numbers: number[]) => ({
  snapshots: [snapshot('one'), ...numbers.map((number) => snapshot(`before-rollback-${number}`))],
});
const facts = {
  claim: 'shop/data',
  volume: 'pvc-data',
  snapshots: [snapshot('one')],
  node: 'a',
  isReady: true,
  neighbours: [],
  users: [],
  runningReleases: [],
};

it.each<[string, Partial<LocalClaimFacts> & { runningReleases?: string[] }, object]>([
  ['keeps the present state under a new name', withKept(2), { kept: 'before-rollback-3', risks: [] }],
  [
    'returns the claims of the same moment together',
    { neighbours: wal(0), users: user(['shop/data', 'shop/wal']) },
    { group: [{ volume: 'pvc-data' }, { volume: 'pvc-wal' }], risks: [] },
  ],
  [
    'has a claim of the pod that stays as a risk',
    { neighbours: wal(1), users: user(['shop/data', 'shop/wal']) },
    { group: [{ volume: 'pvc-data' }], risks: [{ name: 'mixed-state:shop/wal' }] },
  ],
  [
    'has a running release as a risk',
    { runningReleases: ['release 3'] },
    { risks: [{ name: 'running-release:shop/data' }] },
  ],
  ['refuses to delete a bare pod', { users: user(['shop/data'], false) }, { reason: 'bare-pod' }],
  ['refuses an unknown snapshot', { snapshots: [] }, { reason: 'no-snapshot' }],
  ['refuses while the node is not ready', { isReady: false }, { reason: 'unreachable' }],
  ['refuses instead of deleting an earlier state', withKept(1, 2, 3, 4, 5), { reason: 'too-many' }],
])('%s', (_, change, expected) => {
  expect(planLocalRollback({ ...facts, ...change }, 'one')).toMatchObject(expected);
});

it('says that a replaced state has writes that the volume lacks, before it deletes it', () => {
  expect(planDeleteLocalSnapshot({ ...facts, ...withKept(1) }, 'before-rollback-1')).toMatchObject({
    deletes: [{ what: expect.stringContaining('writes that the volume lacks') }],
  });
});
