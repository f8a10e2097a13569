import { cluster, members, older, recovery, server } from '../facts.fixture';
import { planRemove, type RemoveFacts, type RemovePlan, type RemoveRefusal } from './plan';

const base: RemoveFacts = {
  self: server('a'),
  target: 'b',
  members: members('aBc'),
  localVolumes: [],
  cluster: cluster(),
};
const named = { monday: older };
const pools = [{ metadata: { name: 'b' }, status: { allocatableBytes: 0, unknownVolumes: ['stray'] } }];

describe('planRemove', () => {
  it.each<[string, Partial<RemoveFacts>, RemoveRefusal['reason']]>([
    ['an unknown name', { target: 'x' }, 'no-such-server'],
    [
      'a server that a recovery has dropped',
      { target: 'x', self: { ...server('a'), recoveries: [recovery('r', 'x')] } },
      'dropped',
    ],
    ['this machine', { target: server('a').address }, 'this-machine'],
    ['a running server', { target: 'c' }, 'running'],
    ['the loss of the quorum', { members: members('aBC') }, 'no-quorum'],
  ])('refuses %s', (_, change, reason) => {
    expect(planRemove({ ...base, ...change })).toMatchObject({ kind: 'refusal', reason });
  });

  it.each<[string, Partial<RemoveFacts>, string, string[]?]>([
    ['nothing for a standby whose primary works', {}, ''],
    [
      'its local volumes',
      {
        localVolumes: [
          { name: '1', node: 'b' },
          { name: '2', node: 'c' },
        ],
      },
      'local-volume',
    ],
    ['the last writes of a primary', { cluster: cluster({ primary: 'b', standbys: ['a'] }) }, 'only-copy', ['shop/db']],
    [
      'a primary without a standby, and advises no promotion',
      { cluster: cluster({ primary: 'b', standbys: [] }) },
      'only-copy',
    ],
    ['a former primary that has not returned', { cluster: cluster({ standbys: ['c'], fenced: ['b'] }) }, 'only-copy'],
    ['a standby whose primary has lost its data', { cluster: cluster({}, { a: { error: 'missing' } }) }, 'only-copy'],
    ['its snapshots', { cluster: cluster({}, { b: { kept: [older], named } }) }, 'kept-snapshot named-snapshot'],
    ['no named snapshot that the primary has', { cluster: cluster({}, { a: { named }, b: { named } }) }, ''],
    ['copies that the cluster does not know', { cluster: { ...cluster(), pools } }, 'unknown-copy'],
    ['a deleted claim', { cluster: cluster({ primary: 'b', standbys: ['a'], deletedAt: 'today' }) }, 'deleted-claim'],
  ])('names %s', (...[, change, kinds, claims = []]) => {
    const { strands, toPromote } = planRemove({ ...base, ...change }) as RemovePlan;
    expect([strands.map(({ kind }) => kind).join(' '), toPromote]).toEqual([kinds, claims]);
  });
});
