import { discoveryOf } from './discovery';
import { pathOf } from './resource-type';

const resource = (name: string, kind: string) => ({
  resource: name,
  responseKind: { kind },
  scope: 'Namespaced',
  singularResource: kind.toLowerCase(),
  verbs: ['list'],
  subresources: [{ subresource: 'scale' }],
});

describe('Discovery', () => {
  const discovery = discoveryOf([
    { items: [{ versions: [{ version: 'v1', resources: [resource('pods', 'Pod')] }] }] },
    {
      items: [
        {
          metadata: { name: 'example.com' },
          versions: [
            { version: 'v2', resources: [resource('cats', 'Cat')] },
            { version: 'v1', resources: [resource('cats', 'Cat'), resource('dogs', 'Dog')] },
          ],
        },
        { metadata: { name: 'metrics.k8s.io' }, versions: [{ version: 'v1beta1', freshness: 'Stale' }] },
      ],
    },
  ]);

  it('has each type once, in its preferred version', () => {
    expect(discovery.types.map(({ plural, version }) => `${plural} ${version}`)).toEqual([
      'pods v1',
      'cats v2',
      'dogs v1',
    ]);
    expect(discovery.find('example.com', 'cats')).toMatchObject({ kind: 'Cat', subresources: ['scale'] });
  });

  it('finds the type of an object in the version of the object', () => {
    const type = discovery.forObject({ apiVersion: 'example.com/v1', kind: 'Cat' });
    expect(type && pathOf(type, { namespace: 'a', name: 'b' })).toBe('/apis/example.com/v1/namespaces/a/cats/b');
    expect(discovery.forObject({ apiVersion: 'v1', kind: 'Pod' })?.version).toBe('v1');
    expect(discovery.forObject({ apiVersion: 'v1', kind: 'Cat' })).toBeUndefined();
  });

  it('names the groups whose server does not respond', () => {
    expect(discovery.unavailable).toEqual(['metrics.k8s.io/v1beta1']);
  });
});
