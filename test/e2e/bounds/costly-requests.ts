import { type RawRequest } from '../../tools/raw-api';

/** A request that takes much work or memory for its size. */
export interface CostlyRequest {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  /** A function, since the bodies are large. */
  readonly request?: () => RawRequest;
  /** Matches what `RawApi.outcome` resolves with. */
  readonly outcome: RegExp;
}

export const configMaps = '/api/v1/namespaces/default/configmaps';
const pods = '/api/v1/namespaces/default/pods';
const widgets = '/apis/example.com/v1/namespaces/default/widgets';
const reviews = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
const dryRun = '?dryRun=All&fieldManager=test';
/** A little less than the limit of values. */
const many = 99_000;
/** The limit of keys in one map. */
const wide = 25_000;

export const widgetDefinition = {
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
};

const times = <T>(count: number, item: (id: string) => T): T[] =>
  Array.from({ length: count }, (_, index) => item(`k${index.toString(36)}`));
const json = (value: unknown, type = 'application/json'): RawRequest => ({ body: JSON.stringify(value), type });
const yaml = (body: string): RawRequest => ({ body, type: 'application/yaml' });
const keys = (count: number): Record<string, string> => Object.fromEntries(times(count, (id) => [id, '']));
const widget = (name: string, spec: string): string =>
  `{"apiVersion":"example.com/v1","kind":"Widget","metadata":{"name":"${name}"},"spec":${spec}}`;
const pod = (variables: number, value = ''): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'wide' },
  spec: {
    schedulerName: 'none',
    containers: [{ name: 'a', image: 'a', env: times(variables, (name) => ({ name, value })) }],
  },
});

/** A ConfigMap whose message consists of the given bytes. */
function protobuf(message: Buffer): RawRequest {
  const length = [0, 7, 14].map((shift) => ((message.length >> shift) & 0x7f) | 0x80).concat(message.length >> 21);
  const body = Buffer.concat([Buffer.from('k8s\0'), Buffer.from([0x12, ...length]), message]);
  return { body, type: 'application/vnd.kubernetes.protobuf' };
}

const post = (name: string, path: string, request: () => RawRequest, outcome: RegExp): CostlyRequest => ({
  name,
  method: 'POST',
  path,
  request,
  outcome,
});
const patch = (name: string, path: string, type: string, value: () => unknown, outcome: RegExp): CostlyRequest => ({
  name,
  method: 'PATCH',
  path: path + dryRun,
  request: () => json(value(), `application/${type}`),
  outcome,
});
const get = (name: string, path: string, outcome: RegExp, accept = '*/*'): CostlyRequest => ({
  name,
  method: 'GET',
  path,
  request: () => ({ accept }),
  outcome,
});

/** Requests within the limits. Later ones use the objects of earlier ones. */
export const withinLimits: readonly CostlyRequest[] = [
  post('a long YAML list', reviews, () => yaml(`x: [${'1,'.repeat(many)}]`), /^201/),
  post('a wide YAML mapping', reviews, () => yaml(times(wide, (id) => `_${id}: a\n`).join('')), /^201/),
  post('YAML with an error in each character', reviews, () => yaml(`x: [${','.repeat(500_000)}]`), /^400/),
  post('a short YAML text of errors', reviews, () => yaml(`x: [${','.repeat(16_000)}]`), /^400/),
  post('a long YAML number', reviews, () => yaml(`x: ${'7'.repeat(3_000_000)}`), /^201/),
  post('a long JSON number', reviews, () => ({ body: `{"x":${'7'.repeat(3_000_000)}}` }), /^400/),
  post('duplicate JSON keys', reviews, () => ({ body: `{${'"x":1,'.repeat(wide - 1)}"x":1}` }), /^201/),
  post('a wide ConfigMap', configMaps + dryRun, () => json({ metadata: { name: 'b' }, data: keys(wide) }), /^201/),
  post('many labels', configMaps + dryRun, () => json({ metadata: { name: 'a', labels: keys(wide) } }), /^201/),
  post('a large string', configMaps, () => json({ metadata: { name: 'a' }, data: { a: 'x'.repeat(1e6) } }), /^201/),
  post('empty containers', pods, () => json({ spec: { containers: times(wide, () => ({})) } }), /^422/),
  post('a pod with many variables', pods, () => json(pod(20_000)), /^201/),
  post(
    'a long list in a custom resource',
    widgets,
    () => ({ body: widget('long', `[${'[],'.repeat(many)}1]`) }),
    /^201/,
  ),
  post(
    'a deep and wide custom resource',
    widgets,
    () => ({ body: widget('deep', `${'['.repeat(990)}${'1,'.repeat(98_000)}1${']'.repeat(990)}`) }),
    /^201/,
  ),
  get('a deep object, indented', `${widgets}/deep?pretty=true`, /^200/),
  get('a deep object in YAML', `${widgets}/deep`, /^200/, 'application/yaml'),
  get('a long list in YAML', widgets, /^200/, 'application/yaml'),
  get('a long Accept header', configMaps, /^(200|406)/, 'a/b;q=0.1,'.repeat(100_000)),
  get('a selector with many values', `${pods}?labelSelector=a+in+(${times(20_000, String).join()})`, /^200/),
  get('many parameters', `${pods}?${'a=b&'.repeat(200_000)}`, /^200/),
  patch('a small patch of a large object', `${widgets}/long`, 'merge-patch+json', () => ({ a: 1 }), /^200/),
  patch(
    'a strategic merge of long lists',
    `${pods}/wide`,
    'strategic-merge-patch+json',
    () => pod(20_000, 'b'),
    /^422/,
  ),
  patch('an apply of long lists', `${pods}/wide`, 'apply-patch+yaml', () => pod(20_000, 'b'), /^4(09|22)/),
  patch(
    'an apply that adds many finalizers',
    `${pods}/wide`,
    'apply-patch+yaml',
    () => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'wide', finalizers: times(20_000, (id) => `a.io/${id}`) },
    }),
    /^200/,
  ),
  patch(
    'an apply of a wide map',
    `${configMaps}/b`,
    'apply-patch+yaml',
    () => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'b' }, data: keys(wide) }),
    /^201/,
  ),
  patch(
    'insertions at the start of a long list',
    `${widgets}/deep`,
    'json-patch+json',
    () => times(1000, () => ({ op: 'add', path: `/spec${'/0'.repeat(990)}`, value: 1 })),
    /^200/,
  ),
];

const tooManyValues = /^413 .*limit is 100000 values/;

export const beyondLimits: readonly CostlyRequest[] = [
  post('too many values in JSON', reviews, () => ({ body: `{"x":[${'1,'.repeat(1.5e6)}1]}` }), tooManyValues),
  post('too many values in YAML', reviews, () => yaml(`x: [${'1,'.repeat(100_000)}]`), tooManyValues),
  post('too many fields in Protobuf', configMaps, () => protobuf(Buffer.alloc(3e6, '\x12\x00')), tooManyValues),
  post('too many keys', configMaps, () => json({ data: keys(wide + 1) }), /^413 .*limit is 25000 keys/),
  post('deep JSON', reviews, () => ({ body: '['.repeat(3e6) }), /^400 .*exceeded max depth/),
  post('deep YAML', reviews, () => yaml('['.repeat(3e6)), /^400 .*exceeded max depth of 500/),
  post(
    'many aliases of a long string',
    reviews,
    () => yaml(`a: &a ${'x'.repeat(1e6)}\nb: [${'*a,'.repeat(90)}]`),
    /^400 .*excessive aliasing/,
  ),
  get('too many requirements', `${pods}?labelSelector=${times(101, (id) => `a!=${id}`).join()}`, /^400 .*limit is 100/),
  patch(
    'copies that double a list',
    `${configMaps}/small`,
    'json-patch+json',
    () => [{ op: 'add', path: '/x', value: [1] }, ...times(40, () => ({ op: 'copy', from: '/x', path: '/x/-' }))],
    /^422/,
  ),
];
