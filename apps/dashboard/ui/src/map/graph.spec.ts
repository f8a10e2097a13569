import { buildGraph, type Contents } from './graph';
import { layOut } from './layout';

const object = (kind: string, name: string, spec: object = {}, metadata: object = {}) => ({
  kind,
  metadata: { name, ...metadata },
  spec,
});
const template = {
  metadata: { labels: { app: 'web' } },
  spec: { containers: [{ envFrom: [{ secretRef: { name: 'keys' } }] }] },
};
const contents: Contents = {
  'ingresses.networking.k8s.io': [object('Ingress', 'shop', { defaultBackend: { service: { name: 'front' } } })],
  services: [
    object('Service', 'front', { selector: { app: 'web' } }),
    object('Service', 'typo', { selector: { app: 'wbe' } }),
  ],
  'deployments.apps': [object('Deployment', 'web', { replicas: 2, template })],
  pods: [
    object('Pod', 'web-1', template.spec, {
      ...template.metadata,
      ownerReferences: [{ kind: 'ReplicaSet', controller: true }],
    }),
  ],
};

it('places what is connected in one group, in the order of a request', () => {
  const groups = layOut(buildGraph(contents));
  expect(groups.map(({ cells }) => [...cells].map(([{ name }, { column }]) => `${column} ${name}`))).toEqual([
    ['0 shop', '1 front', '2 web', '3 keys'],
    ['0 typo'],
  ]);
});

it('calls an object missing only if its kind can be listed', () => {
  const missing = (known: Contents) => buildGraph(known).flatMap(({ name, isMissing }) => (isMissing ? name : []));
  expect(missing(contents)).toEqual([]);
  expect(missing({ ...contents, secrets: [] })).toEqual(['keys']);
});

it('shows a pod on a node that is not ready as unknown', () => {
  const status = { conditions: [{ type: 'Ready', status: 'False' }], containerStatuses: [{ ready: true }] };
  const pod = { ...object('Pod', 'web', { containers: [{}] }), status };
  expect(buildGraph({ pods: [pod] })).toMatchObject([{ status: { text: 'Unknown' } }]);
});
