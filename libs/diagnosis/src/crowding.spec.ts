import { type KubernetesObject } from '#machinery';
import { findCrowdedWorkloads, findCrowdingNotes } from './crowding';
import { diagnose } from './diagnose';
import { neededResources, type Snapshot } from './snapshot';

/** How a cluster differs from two ready replicas on node a, beside the empty node b. */
interface Variation {
  kind?: string;
  status?: object;
  template?: object;
  secondPod?: object;
  otherNode?: { metadata?: object; spec?: object; status?: object };
  claims?: { names: string[]; volume: object; mode?: string };
}

const conditions = [{ type: 'Ready', status: 'True' }];
const addressOf = (address: string) => ({ addresses: [{ type: 'InternalIP', address }] });

function snapshotOf({ kind = 'StatefulSet', status, template, secondPod, otherNode, claims }: Variation): Snapshot {
  const spec = { containers: [{ name: 'main', resources: { requests: { cpu: '1' } } }], ...template };
  const owner = { apiVersion: kind === 'Job' ? 'batch/v1' : 'apps/v1', kind, name: 'web', controller: true };
  const pods = [{}, secondPod].map((fields, index) => ({
    kind: 'Pod',
    metadata: { namespace: 'shop', name: `web-${index}`, ownerReferences: [owner] },
    spec: {
      ...spec,
      nodeName: 'a',
      volumes: claims && [{ persistentVolumeClaim: { claimName: claims.names[index] } }],
    },
    status: { phase: 'Running', conditions },
    ...fields,
  }));
  const nodes = Object.entries({ a: undefined, b: otherNode }).map(([name, node], index) => ({
    kind: 'Node',
    metadata: { name, labels: { name }, ...node?.metadata },
    spec: node?.spec,
    status: { conditions, allocatable: { cpu: '4' }, ...addressOf(`192.0.2.${index}`), ...node?.status },
  }));
  const storage = (claims?.names ?? []).flatMap((name) => [
    {
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'shop', name, uid: name },
      spec: { volumeName: name, accessModes: [claims?.mode ?? 'ReadWriteOnce'] },
    },
    {
      kind: 'PersistentVolume',
      metadata: { name },
      spec: { ...claims?.volume, claimRef: { namespace: 'shop', name, uid: name } },
    },
  ]);
  const controller = {
    ...owner,
    metadata: { namespace: 'shop', name: 'web', generation: 2 },
    spec: { replicas: 2, template: { spec } },
    status: { updatedReplicas: 2, observedGeneration: 2, ...status },
  };
  const objects = [controller, ...pods, ...nodes, ...storage].map((one) => ({ apiVersion: 'v1', ...one }));
  return { objects: objects as KubernetesObject[], listed: neededResources, now: 0 };
}

const local = {
  nodeAffinity: {
    required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'name', operator: 'In', values: ['a'] }] }] },
  },
};
const replicated = { ...local, csi: { driver: 'replicated.nestor.dev' } };
const withPool = { metadata: { annotations: { 'csi.volume.kubernetes.io/nodeid': '{"replicated.nestor.dev":"b"}' } } };
const tainted = { spec: { taints: [{ key: 'gpu', effect: 'NoSchedule' }] } };
const [own, shared] = [
  ['one', 'two'],
  ['one', 'one'],
];

it.each<[string, Variation]>([
  ['nothing that ties them', {}],
  ['a tolerated taint', { otherNode: tainted, template: { tolerations: [{ operator: 'Exists' }] } }],
  ['a replicated volume each', { claims: { names: own, volume: replicated }, otherNode: withPool }],
  ['a shared network volume', { claims: { names: shared, volume: {}, mode: 'ReadWriteMany' } }],
])('names replicas on one machine with %s', (_, variation) => {
  expect(findCrowdingNotes(snapshotOf(variation))).toMatchObject([
    { steps: [{ command: ['nestor', 'spread', 'statefulset/web', '-n', 'shop'] }] },
  ]);
});

it.each<[string, Variation]>([
  ['spread replicas', { secondPod: { spec: { nodeName: 'b', containers: [] } } }],
  ['nodes of one machine', { otherNode: { status: addressOf('192.0.2.0') } }],
  ['a node that is down', { otherNode: { status: { conditions: [] } } }],
  ['a node that is too small', { otherNode: { status: { allocatable: { cpu: '500m' } } } }],
  ['a cordon', { otherNode: { spec: { unschedulable: true } } }],
  ['a taint', { otherNode: tainted }],
  ['a selector', { template: { nodeSelector: { name: 'a' } } }],
  ['a node name', { template: { nodeName: 'a' } }],
  ['a host path', { template: { volumes: [{ hostPath: { path: '/data' } }] } }],
  [
    'pod affinity',
    { template: { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{}] } } } },
  ],
  ['local volumes', { claims: { names: own, volume: local } }],
  ['a shared ReadWriteOnce claim', { claims: { names: shared, volume: {} } }],
  ['a shared replicated volume', { claims: { names: shared, volume: replicated }, otherNode: withPool }],
  ['a node without a pool', { claims: { names: own, volume: replicated } }],
  ['a rollout', { status: { updatedReplicas: 1 } }],
  ['a change that the controller has not seen', { status: { observedGeneration: 1 } }],
  ['a pod that is not ready', { secondPod: { status: {} } }],
  ['a Job', { kind: 'Job' }],
])('finds nothing to spread with %s', (_, variation) => {
  expect(findCrowdedWorkloads(snapshotOf(variation))).toEqual([]);
});

it('lets a user who cannot read nodes spread replicas, but does not advise it', () => {
  const snapshot = { ...snapshotOf({}), listed: neededResources.filter(({ namespaced }) => namespaced) };
  expect(findCrowdedWorkloads(snapshot)).toHaveLength(1);
  expect(findCrowdingNotes(snapshot)).toEqual([]);
});

it('keeps the note out of the causes, which make commands fail', () => {
  expect(diagnose(snapshotOf({})).map(({ id }) => id)).not.toContain('replicas-share-machine');
});
