import { type Cluster } from '#api/federation';
import { type KubernetesObject } from '#machinery';
import { dependenciesOf } from '../controller/references';
import { aggregateStatus } from '../controller/workload';
import { manifestFor } from '../overrides/manifest';
import { rulesOf } from './kind-rules';

const object = (type: string, fields: object = {}): KubernetesObject => {
  const [apiVersion, kind] = type.split(' ');
  return { apiVersion, kind, metadata: { name: 'a', generation: 2 }, ...fields };
};
const bound = { metadata: { annotations: { 'pv.kubernetes.io/bound-by-controller': 'yes' } } };

it.each([
  ['v1 Service', { spec: { clusterIP: '10.96.0.9', clusterIPs: ['10.96.0.9'] } }, {}],
  ['v1 Service', { spec: { clusterIP: 'None', clusterIPs: ['None'] } }, { clusterIP: 'None', clusterIPs: ['None'] }],
  ['v1 PersistentVolumeClaim', { spec: { volumeName: 'chosen' } }, { volumeName: 'chosen' }],
  ['v1 PersistentVolumeClaim', { ...bound, spec: { volumeName: 'pvc-1' } }, {}],
  ['v1 PersistentVolume', { spec: { claimRef: { name: 'data', uid: '1' } } }, { claimRef: { name: 'data' } }],
  ['example.com/v1 Service', { spec: { clusterIP: 'x' } }, { clusterIP: 'x' }],
])('prunes a %s with %j', (type, fields, spec) => {
  const manifest = manifestFor(object(type, fields), { spec: {} } as Cluster, undefined, []);
  expect(manifest).toHaveProperty('spec', spec);
});

it("retains the member's replicas only for a Deployment with Karmada's label", () => {
  const labels = { 'resourcetemplate.karmada.io/retain-replicas': 'true' };
  const manifest = object('apps/v1 Deployment', { metadata: { labels }, spec: { replicas: 1 } });
  const rules = rulesOf(manifest);
  rules.retain?.(manifest, object('apps/v1 Deployment', { spec: { replicas: 7 } }));
  expect(manifest).toHaveProperty('spec.replicas', 7);
  expect([rules.retains?.(manifest), rules.retains?.(object('apps/v1 Deployment'))]).toEqual([true, false]);
});

const available = (status: string) => ({ observedGeneration: 2, conditions: [{ type: 'Available', status }] });
const ended = (type: string) => ({ startTime: '2026-01-01T00:00:00Z', conditions: [{ type, status: 'True' }] });

it.each<[string, readonly (object | undefined)[], object]>([
  ['v1 PersistentVolumeClaim', [{ phase: 'Bound' }, { phase: 'Bound' }], { phase: 'Bound' }],
  ['v1 PersistentVolumeClaim', [{ phase: 'Bound' }, undefined], { phase: 'Pending' }],
  ['v1 Pod', [{ phase: 'Succeeded' }, { phase: 'Running' }], { phase: 'Running' }],
  [
    'v1 Service',
    [{ loadBalancer: { ingress: [{ ip: 'a' }] } }, { loadBalancer: { ingress: [{ ip: 'a' }, { ip: 'b' }] } }],
    { loadBalancer: { ingress: [{ ip: 'a' }, { ip: 'b' }] } },
  ],
  ['apps/v1 Deployment', [available('True'), available('True')], available('True')],
  ['apps/v1 Deployment', [available('True'), available('False')], available('False')],
  ['apps/v1 Deployment', [available('True'), undefined], { conditions: [] }],
  [
    'batch/v1 Job',
    [ended('Complete'), ended('Failed')],
    { conditions: [{ type: 'FailureTarget' }, { type: 'Failed' }] },
  ],
  ['batch/v1 CronJob', [{ lastScheduleTime: '2026' }, { lastScheduleTime: '2025' }], { lastScheduleTime: '2026' }],
])('gives a %s a status from %j', (type, statuses, expected) => {
  const copies = new Map(
    statuses.flatMap((status, index) => (status ? [[`c${index}`, object(type, { status })] as const] : [])),
  );
  expect(
    aggregateStatus({ template: object(type), copies, isComplete: copies.size === statuses.length }),
  ).toMatchObject(expected);
});

it('finds the Secrets of an Ingress, and no placeholder claims of a StatefulSet', () => {
  const names = (type: string, spec: object) => dependenciesOf(object(type, { spec })).map(({ name }) => name);
  expect(names('networking.k8s.io/v1 Ingress', { tls: [{ secretName: 'tls' }, {}] })).toEqual(['tls']);
  const volumes = ['own', 'shared'].map((claimName) => ({ persistentVolumeClaim: { claimName } }));
  const spec = {
    template: { spec: { containers: [], volumes } },
    volumeClaimTemplates: [{ metadata: { name: 'own' } }],
  };
  expect(names('apps/v1 StatefulSet', spec)).toEqual(['shared']);
});
