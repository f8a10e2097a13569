import { type APIGroupList, type APIResourceList, type Resource } from '#api';
import { busCredentialsPath, type SubscriberGrant } from '#bus';
import { createBusKey } from '#pki';
import { eventually } from '../../../tools/eventually';
import { type InterfaceRecord } from '../record';
import { type Checkout } from './checkout';
import { type RequestApi, TIMEOUT_MS } from './cluster';

/** Records the resources, subresources and other paths that a running gateway lists. */
export async function recordDiscovery(request: RequestApi, record: InterfaceRecord): Promise<void> {
  const read = async <Body>(path: string): Promise<Body> =>
    JSON.parse(await eventually(() => request(path), TIMEOUT_MS)) as Body;
  // The autoscaler registers these extension APIs after the cluster is ready.
  for (const group of ['metrics.k8s.io', 'advice.nestor.dev', 'monitoring.nestor.dev']) await read(`/apis/${group}`);

  const { groups } = await read<APIGroupList>('/apis');
  const versions = groups.flatMap((group) => group.versions.map(({ groupVersion }) => `/apis/${groupVersion}`));
  for (const path of ['/api/v1', ...versions]) {
    const { groupVersion, resources } = await read<APIResourceList>(path);
    for (const resource of resources)
      record.add(`resource ${groupVersion} ${resource.name}`, ...resource.verbs, ...describeNames(resource));
  }
  const { paths } = await read<{ paths: string[] }>('/');
  for (const path of paths) record.add(`route gateway ${path}`);
}

/** Records the subjects of the public bus. Versions before 0.4.0 have none. */
export async function recordSubjects(checkout: Checkout, request: RequestApi, record: InterfaceRecord): Promise<void> {
  if (!checkout.sources.has('libs/bus/src/subscribers.ts')) return;
  const { publicKey } = await createBusKey();
  const { subjects } = JSON.parse(await request(busCredentialsPath, { publicKey })) as SubscriberGrant;
  for (const subject of subjects) record.add(`subject ${subject}`);
}

/** Records the custom resources that only servers, the ingress or a federation install. */
export function recordCustomResources(checkout: Checkout, record: InterfaceRecord): void {
  for (const path of checkout.findFiles(/^export const \w+(: | = \w*)resource</im)) {
    for (const resource of Object.values(checkout.load(path)).filter(isResource))
      record.add(`resource ${resource.group}/${resource.version} ${resource.plural}`, ...describeNames(resource));
  }
}

function isResource(value: unknown): value is Resource<unknown> {
  return typeof value === 'object' && value !== null && 'plural' in value && 'group' in value;
}

interface ResourceNames {
  readonly kind: string;
  readonly namespaced: boolean;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

function describeNames({ kind, namespaced, shortNames = [], categories = [] }: ResourceNames): string[] {
  return [
    kind,
    namespaced ? 'namespaced' : 'cluster-scoped',
    ...shortNames.map((name) => `alias ${name}`),
    ...categories.map((name) => `category ${name}`),
  ];
}
