import { isDerived } from './object-rules';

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
