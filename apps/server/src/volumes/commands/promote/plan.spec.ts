import { type GroupFacts } from '../volume-move';
import { groupFacts, snapshotOfAge } from '../volume-move.fixture';
import { planPromote } from './plan';

const [young, old] = [{ snapshot: snapshotOfAge(20) }, { snapshot: snapshotOfAge(300) }];
const damaged = { ...young, isDamaged: true };
const takes = (to: string, time: string) => ({ move: { to, isForced: true, asOf: `2026-03-01T${time}Z` } });

it.each<[string, GroupFacts, object, string?]>([
  ['refuses while the primary works', groupFacts('ab', { b: young }), { reason: 'primary-works' }],
  ['refuses without a ready copy', groupFacts('c', { b: young }), { reason: 'no-copy' }],
  ['refuses a copy from another branch', groupFacts('b', { b: { ...young, primary: 'c' } }), { reason: 'no-copy' }],
  ['takes the youngest copy', groupFacts('bc', { b: old, c: young }), takes('c', '11:59:40')],
  ['takes the copy of --to', groupFacts('bc', { b: old, c: young }), takes('b', '11:55:00'), 'b'],
  ['takes a node that has the whole group', groupFacts('bc', { b: old, c: young }, { b: old }), takes('b', '11:55:00')],
  [
    'promises less than a current copy may have',
    groupFacts('b', { b: { ...old, isCurrent: true } }),
    takes('b', '11:59:45'),
  ],
  ['prefers an intact copy to a younger one', groupFacts('bc', { b: old, c: damaged }), takes('b', '11:55:00')],
  [
    'takes the last copy although it is damaged, which is a risk',
    groupFacts('c', { c: damaged }),
    { move: { to: 'c' }, risks: [{ name: 'damaged-copy:shop/data' }] },
  ],
])('%s', (...[, facts, expected, to]) => {
  expect(planPromote(facts, to)).toMatchObject(expected);
});
