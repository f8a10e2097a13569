import { groupFacts, snapshotOfAge } from '../volume-move.fixture';
import { planRollback, type RollbackFacts } from './plan';

const [early, late] = [snapshotOfAge(7_200), snapshotOfAge(1_800)];
const history = { history: [early, late] };
const named = { named: { saved: late } };
const says = (text: string) => ({ lines: expect.arrayContaining([expect.stringContaining(text)]) });
const risks = (name: string) => ({ risks: [{ name }] });
const withPod = (hasController: boolean) => ({
  ...groupFacts('a', { a: named }),
  pods: [{ name: 'db-0', hasController }],
});

it.each<[string, RollbackFacts, string, object]>([
  [
    'stays on the primary',
    groupFacts('ab', { b: named, a: named }),
    'saved',
    { move: { to: 'a', snapshots: { data: late } } },
  ],
  ['keeps the present state', groupFacts('a', { a: named }), 'saved', says('before-rollback-2')],
  [
    'has a running release as a risk',
    { ...withPod(true), runningReleases: ['release 3'] },
    'saved',
    risks('running-release:shop/data'),
  ],
  ['finds a snapshot by its age', groupFacts('a', { a: history }), '1h', { move: { snapshots: { data: early } } }],
  ['moves to the node with a kept snapshot', groupFacts('ab', { b: { kept: [late] } }), late, { move: { to: 'b' } }],
  ['works without the primary', groupFacts('b', { b: { kept: [late] } }), late, { move: { to: 'b', isForced: true } }],
  [
    'returns a group to one moment',
    groupFacts('ab', { a: history, b: history }, { b: history }),
    late,
    { move: { to: 'b', snapshots: { data: late, wal: late } } },
  ],
  [
    'returns a group to its kept snapshots, whose times may differ',
    groupFacts('ab', { b: { kept: [early] } }, { b: { kept: [late] } }),
    early,
    { move: { to: 'b', snapshots: { data: early, wal: late } } },
  ],
  [
    'has a claim that stays as a risk',
    groupFacts('a', { a: named }, { a: {} }),
    'saved',
    risks('mixed-state:shop/wal'),
  ],
  ['names the pods that restart', withPod(true), 'saved', says('db-0')],
  ['refuses to delete a bare pod', withPod(false), 'saved', { reason: 'bare-pod' }],
  ['refuses an unknown snapshot', groupFacts('a', { a: history }), '3h', { reason: 'no-snapshot' }],
  ['refuses a snapshot on a dead node', groupFacts('a', { b: { kept: [late] } }), late, { reason: 'unreachable' }],
  [
    'refuses to leave a claim of the group behind',
    groupFacts('b', { b: named }, {}),
    'saved',
    { reason: 'unreachable' },
  ],
])('%s', (_, facts, snapshot, expected) => {
  expect(planRollback(facts, snapshot)).toMatchObject(expected);
});
