import { revisionsOf } from './revisions';

const owner = { apiVersion: 'apps/v1', kind: 'X', name: 'web', uid: 'web', controller: true };
const workload = {
  metadata: {
    name: 'web',
    namespace: 'shop',
    uid: 'web',
    annotations: { 'deployment.kubernetes.io/revision': '10', b: '2' },
  },
  spec: { selector: { matchLabels: { app: 'web' } } },
};

describe('revisionsOf', () => {
  it('reads the revisions of a Deployment from its ReplicaSets', () => {
    const replicaSet = (revision: string, uid = 'web') => ({
      metadata: {
        ownerReferences: [{ ...owner, uid }],
        annotations: { 'deployment.kubernetes.io/revision': revision, 'kubernetes.io/change-cause': `r${revision}` },
      },
      spec: { template: { metadata: { labels: { app: 'web', 'pod-template-hash': revision } } } },
    });
    const items = [replicaSet('9'), replicaSet('10'), replicaSet('3', 'another')];
    const revisions = revisionsOf(workload, items);
    expect(revisions.map(({ number, cause, isCurrent }) => [number, cause, isCurrent])).toEqual([
      [10, 'r10', true],
      [9, 'r9', false],
    ]);
    expect(revisions[1]?.patch.body).toEqual([
      { op: 'replace', path: '/spec/template', value: { metadata: { labels: { app: 'web' } } } },
      {
        op: 'add',
        path: '/metadata/annotations',
        value: { 'deployment.kubernetes.io/revision': '10', 'kubernetes.io/change-cause': 'r9' },
      },
    ]);
  });

  it('reads the revisions of a StatefulSet from its ControllerRevisions', () => {
    const data = { spec: { template: { $patch: 'replace', spec: { containers: [] } } } };
    const items = [{ metadata: { ownerReferences: [owner] }, revision: 2, data }];
    const [revision] = revisionsOf(workload, items);
    expect(revision).toMatchObject({ number: 2, template: { spec: { containers: [] } }, patch: { body: data } });
    expect(revision?.template).not.toHaveProperty('$patch');
  });
});
