import { type Cluster } from '#api/federation';
import { type OverridePolicy, type Overriders } from '../api/types';
import { overrideImage } from './image-name';
import { manifestFor } from './manifest';

const template = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: {
    namespace: 'shop',
    name: 'web',
    uid: '1',
    resourceVersion: '5',
    labels: { app: 'web' },
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}' },
  },
  spec: {
    replicas: 9,
    template: {
      spec: {
        containers: [
          { name: 'main', image: 'web:1', command: ['run', '-v'] },
          { name: 'proxy', image: 'p' },
        ],
      },
    },
  },
  status: { replicas: 9 },
};
const cluster: Cluster = { metadata: { name: 'east' }, spec: { syncMode: 'Push' } };

function policy(name: string, overriders: Overriders, more: Partial<OverridePolicy['spec']> = {}): OverridePolicy {
  return { metadata: { namespace: 'shop', name }, spec: { overrideRules: [{ overriders }], ...more } };
}

describe('manifestFor', () => {
  it('has no fields of the template that its cluster has set', () => {
    expect(manifestFor(template, cluster, 2, [])).toEqual({
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: {
        namespace: 'shop',
        name: 'web',
        labels: { app: 'web', 'karmada.io/managed': 'true' },
        annotations: {},
      },
      spec: { ...template.spec, replicas: 2 },
    });
  });

  const containers = '/spec/template/spec/containers';
  it.each<[string, Overriders, object]>([
    [
      'images',
      { imageOverrider: [{ component: 'Tag', operator: 'replace', value: '2' }] },
      { images: ['web:2', 'p:2'] },
    ],
    [
      'one image',
      {
        imageOverrider: [
          { predicate: { path: `${containers}/1/image` }, component: 'Registry', operator: 'add', value: 'r.io' },
        ],
      },
      { images: ['web:1', 'r.io/p'] },
    ],
    [
      'commands',
      { commandOverrider: [{ containerName: 'main', operator: 'remove', value: ['-v'] }] },
      { command: ['run'] },
    ],
    ['arguments', { argsOverrider: [{ containerName: 'main', operator: 'add', value: ['-q'] }] }, { args: ['-q'] }],
    [
      'labels',
      { labelsOverrider: [{ operator: 'add', value: { 'a/b': 'c' } }] },
      { labels: { app: 'web', 'a/b': 'c' } },
    ],
    [
      'only existing labels',
      { labelsOverrider: [{ operator: 'replace', value: { app: 'x', y: 'z' } }] },
      { labels: { app: 'x' } },
    ],
    ['annotations', { annotationsOverrider: [{ operator: 'add', value: { a: 'b' } }] }, { annotations: { a: 'b' } }],
    ['any field', { plaintext: [{ path: '/spec/replicas', operator: 'replace', value: 7 }] }, { replicas: 7 }],
  ])('overrides %s', (_, overriders, expected) => {
    const { metadata, spec } = manifestFor(template, cluster, 2, [policy('a', overriders)]) as typeof template;
    const [main] = spec.template.spec.containers;
    const { 'karmada.io/managed': managed, ...labels } = metadata.labels as Record<string, string>;
    expect(managed).toBe('true');
    const images = spec.template.spec.containers.map(({ image }) => image);
    expect({ ...main, ...spec, images, labels, annotations: metadata.annotations }).toMatchObject(expected);
  });

  it('changes documents inside of text fields', () => {
    const config = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: 'shop', name: 'c' },
      data: { 'a.yaml': 'x: 1\n', b: '{"x":1}' },
    };
    const operation = { subPath: '/x', operator: 'replace', value: 2 } as const;
    const overriders = {
      fieldOverrider: [
        { fieldPath: '/data/a.yaml', yaml: [operation] },
        { fieldPath: '/data/b', json: [operation] },
      ],
    };
    expect(manifestFor(config, cluster, undefined, [policy('a', overriders)])).toMatchObject({
      data: { 'a.yaml': 'x: 2\n', b: '{"x":2}' },
    });
  });

  it('applies more precise policies later, and only those for the cluster', () => {
    const tag = (value: string): Overriders => ({ imageOverrider: [{ component: 'Tag', operator: 'replace', value }] });
    const selector = { apiVersion: 'apps/v1', kind: 'Deployment' };
    const policies = [
      policy('a', tag('by-name'), { resourceSelectors: [{ ...selector, name: 'web' }] }),
      policy('b', tag('by-kind'), { resourceSelectors: [selector] }),
      policy('c', {}, { overrideRules: [{ targetCluster: { clusterNames: ['west'] }, overriders: tag('west') }] }),
    ];
    const { spec } = manifestFor(template, cluster, 1, policies) as typeof template;
    expect(spec.template.spec.containers[0]?.image).toBe('web:by-name');
  });

  it('names an override that does not fit', () => {
    const overriders = {
      imageOverrider: [{ predicate: { path: '/spec/x' }, component: 'Tag', operator: 'remove' } as const],
    };
    expect(() => manifestFor(template, cluster, 1, [policy('a', overriders)])).toThrow('there is no image at /spec/x');
  });
});

describe('overrideImage', () => {
  const digest = 'sha256:50d858e0985ecc7f60418aaf0cc5ab587f42c2570a884095a9e8ccacd0f6545c';
  it.each([
    ['r.io:5000/team/web:1', 'Registry', 'replace', 'x.io', 'x.io/team/web:1'],
    ['r.io/web:1', 'Registry', 'remove', undefined, 'web:1'],
    ['localhost/web', 'Repository', 'add', '-debug', 'localhost/web-debug'],
    ['team/web:1', 'Repository', 'replace', 'other', 'other:1'],
    ['web:1', 'Tag', 'add', '-slim', 'web:1-slim'],
    ['web:1', 'Tag', 'replace', digest, `web@${digest}`],
    [`web@${digest}`, 'Tag', 'remove', undefined, 'web'],
  ] as const)('%s: %s %s %s', (image, component, operator, value, expected) => {
    expect(overrideImage(image, { component, operator, value })).toBe(expected);
  });
});
