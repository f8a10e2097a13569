import { isDerived, toManifest } from './object-rules';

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
