import { type ObjectClient, type RawCall } from '#client';
import { ApiError, type KubernetesObject, type Status } from '#machinery';
import { apiError } from '#testing';
import { Simulation } from './simulation';

type Body = KubernetesObject & { readonly spec?: { readonly replicas?: number } };

const kinds: Record<string, string[]> = {
  v1: ['Namespace', 'ConfigMap', 'ResourceQuota'],
  'apps/v1': ['Deployment'],
  'admissionregistration.k8s.io/v1': ['ValidatingWebhookConfiguration'],
};
const clusterScoped = ['Namespace', 'ValidatingWebhookConfiguration'];

function discover(path: string): unknown {
  if (path === '/apis')
    return {
      groups: Object.keys(kinds)
        .slice(1)
        .map((groupVersion) => ({ versions: [{ groupVersion }] })),
    };
  const served = kinds[path.replace(/^\/apis?\//, '')] ?? [];
  return {
    resources: served.map((kind) => ({
      kind,
      name: `${kind.toLowerCase()}s`,
      namespaced: !clusterScoped.includes(kind),
    })),
  };
}

/** Applies objects to an API that stores whatever `refuse` has no error for. */
async function simulate(objects: Body[], refuse: (body: Body, path: string) => Error | false = () => false) {
  const stored: Body[] = [];
  const client = {
    create: (_: unknown, body: Body) => Promise.resolve(stored.push({ kind: 'Namespace', ...body })),
    raw({ method, path, body }: RawCall) {
      if (method === 'GET') return Promise.resolve(discover(path));
      const error = refuse(body as Body, path);
      if (error) return Promise.reject(error);
      if (!path.includes('dryRun=All')) stored.push(body as Body);
      return Promise.resolve(body);
    },
  } as unknown as ObjectClient;
  const done = (): Promise<void> => Promise.resolve();
  const simulation = new Simulation({ client, now: () => 0, advance: done, stop: done }, 'shop');
  await simulation.applyAll(objects.map((object) => ({ object, locate: () => ({ file: 'a.yaml', line: 1 }) })));
  return { ...simulation.applied, stored };
}

const object = (apiVersion: string, kind: string): Body => ({ apiVersion, kind, metadata: { name: 'web' } });
const deployment = (replicas = 1): Body => ({ ...object('apps/v1', 'Deployment'), spec: { replicas } });
const invalid = (field: string, message: string): ApiError => {
  const status: Status = { ...apiError(422, 'Invalid').status, details: { causes: [{ field, message }] } };
  return new ApiError(status);
};

it('creates the namespace first and workloads last, whatever their order in the files', async () => {
  const { stored, accepted } = await simulate([deployment(), object('v1', 'ConfigMap')]);
  expect(stored.map(({ kind }) => kind)).toEqual(['Namespace', 'ConfigMap', 'Deployment']);
  expect(accepted.map(({ ref }) => ref.namespace)).toEqual(['shop', 'shop']);
});

it('runs two replicas at most, unless a quota counts them', async () => {
  const replicas = async (...objects: Body[]) => (await simulate(objects)).stored.at(-1)?.spec?.replicas;
  expect(await replicas(deployment(50))).toBe(2);
  expect(await replicas(deployment(50), object('v1', 'ResourceQuota'))).toBe(50);
});

it('validates the number of replicas that the manifest has', async () => {
  const { accepted, rejections } = await simulate(
    [deployment(50)],
    ({ spec }) => spec?.replicas === 50 && invalid('spec.replicas', 'too many'),
  );
  expect(accepted).toEqual([]);
  expect(rejections).toMatchObject([{ field: ['spec', 'replicas'], message: 'spec.replicas: too many' }]);
});

it('parses indexes and keys with dots in the field of a rejection', async () => {
  const { rejections } = await simulate([deployment()], () =>
    invalid('spec.containers[0].limits[nvidia.com/gpu]', 'no'),
  );
  expect(rejections).toMatchObject([{ field: ['spec', 'containers', 0, 'limits', 'nvidia.com/gpu'] }]);
});

it('reports each unknown field, and applies the object without them', async () => {
  const error = apiError(400, 'BadRequest', 'strict decoding error: unknown field "spec.a", unknown field "b"');
  const { accepted, rejections } = await simulate([deployment()], (_, path) => path.includes('=Strict') && error);
  expect(rejections.map(({ field }) => field)).toEqual([['spec', 'a'], ['b']]);
  expect(accepted).toHaveLength(1);
});

it.each([
  ['extensions/v1beta1', 'Deployment', 'apiVersion', 'apps/v1'],
  ['apps/v1', 'Deploymnt', 'kind', 'Deployment'],
  ['admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguraton', 'kind', 'ValidatingWebhookConfiguration'],
])('rejects %s %s, and suggests another %s', async (apiVersion, kind, field, suggestion) => {
  const { rejections } = await simulate([object(apiVersion, kind)]);
  expect(rejections).toMatchObject([
    { field: [field], message: expect.stringContaining(`Did you mean "${suggestion}"?`) },
  ]);
});

it('leaves a custom resource without its CRD unchecked', async () => {
  const certificate = object('cert-manager.io/v1', 'Certificate');
  expect(await simulate([certificate])).toMatchObject({ unchecked: [{ object: certificate }], rejections: [] });
});

it('validates a webhook configuration without storing it', async () => {
  const { stored, withheld } = await simulate([
    object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration'),
  ]);
  expect(withheld).toHaveLength(1);
  expect(stored.map(({ kind }) => kind)).toEqual(['Namespace']);
});

it('does not blame a manifest for a failure of the simulation', async () => {
  await expect(simulate([deployment()], () => new Error('the bus is closed'))).rejects.toThrow('the bus is closed');
});
