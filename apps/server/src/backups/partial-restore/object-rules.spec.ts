import { isDerived, reasonToSkip, toManifest } from './object-rules';

it.each(['core/services', 'core/endpoints', 'discovery.k8s.io/endpointslices'])(
  "leaves out only the API server's own %s",
  (resource) => {
    const isLeftOut = (namespace: string, name: string) =>
      isDerived({ resource, object: { metadata: { namespace, name } } });
    expect(isLeftOut('default', 'kubernetes')).toBe(true);
    expect(isLeftOut('default', 'shop')).toBe(false);
    expect(isLeftOut('shop', 'kubernetes')).toBe(false);
  },
);

it("gives a copy of a team's namespace neither its public ports nor its domains", () => {
  const spec = { type: 'LoadBalancer', externalTrafficPolicy: 'Cluster', ports: [{ port: 5432 }] };
  const service = { resource: 'core/services', object: { metadata: { namespace: 'shop', name: 'db' }, spec } };
  const annotations = { 'nestor.dev/domains': 'shop.example.com' };
  const namespace = { resource: 'core/namespaces', object: { metadata: { name: 'shop', annotations } } };
  expect([service, namespace].map((saved) => toManifest(saved, 'shop'))).toEqual([service.object, namespace.object]);
  expect(toManifest(service, 'copy')).toHaveProperty('spec', { type: 'ClusterIP', ports: spec.ports });
  expect(toManifest(namespace, 'copy').metadata?.annotations).toEqual({});
});

it.each([
  ['Running', {}, true],
  ['Deployed', {}, false],
  ['Failed', { 'compose.nestor.dev/withdrawn': 'true' }, true],
])('skips the running Job of a release in the phase %s, with the annotations %j: %s', (phase, more, isSkipped) => {
  const release = { resource: 'compose.nestor.dev/releases', object: { metadata: { uid: 'r' }, status: { phase } } };
  const annotations = { 'compose.nestor.dev/started-by': 'r', ...more };
  const job = { resource: 'batch/jobs', object: { metadata: { annotations } } };
  expect(reasonToSkip(job, false, [release, job]) !== undefined).toBe(isSkipped);
});

it.each([
  [{ persistentVolumeClaimName: 'data' }, true],
  [{ volumeSnapshotContentName: 'imported' }, false],
])('skips a VolumeSnapshot with the source %j: %s', (source, isSkipped) => {
  const snapshot = { resource: 'snapshot.storage.k8s.io/volumesnapshots', object: { metadata: {}, spec: { source } } };
  expect(reasonToSkip(snapshot, false, []) !== undefined).toBe(isSkipped);
});
