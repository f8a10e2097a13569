import { allResources, formatGroupVersion, type Resource } from '#api';
import { type ObjectClient } from '#client';
import { type AdministratorOptions, asAdministrator } from '#cluster';
import {
  type DeepReadonly,
  formatKey,
  groupBy,
  hasReason,
  ignoring,
  keyOf,
  type KubernetesObject,
  UserError,
} from '#machinery';
import { alignColumns } from '#terminal';

interface ResourceList {
  readonly cpu?: string;
  readonly memory?: string;
}

interface ContainerRecommendation {
  readonly containerName: string;
  readonly requests: ResourceList;
  readonly target: ResourceList;
  /** Absent if the cluster runs an older version. */
  readonly usage?: ResourceList;
  readonly minAllowed?: ResourceList;
}

/** As the autoscaler serves it. */
interface Recommendation extends KubernetesObject {
  readonly targetRef: { readonly apiVersion: string; readonly kind: string; readonly name: string };
  readonly observed: { readonly from: string; readonly to: string };
  readonly containerRecommendations: readonly ContainerRecommendation[];
}

const recommendations: Resource<Recommendation> = {
  group: 'advice.nestor.dev',
  version: 'v1alpha1',
  kind: 'Recommendation',
  listKind: 'RecommendationList',
  plural: 'recommendations',
  singular: 'recommendation',
  shortNames: [],
  categories: [],
  namespaced: true,
  verbs: ['get', 'list'],
  subresources: [],
};

const header = [
  ...['NAMESPACE', 'WORKLOAD', 'CONTAINER', 'CPU REQUEST', 'USED', 'RECOMMENDED'],
  ...['MEMORY REQUEST', 'USED', 'RECOMMENDED', 'OBSERVED FOR'],
];
const floorMark = '(floor)';
/** Kinds whose containers `kubectl set resources` can change. */
const changeable = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'CronJob'];

/** Prints recommended requests for the containers of all workloads. Changes nothing. */
export async function advise(
  options: AdministratorOptions & { readonly namespace?: string; readonly output?: 'json' },
): Promise<void> {
  const { namespace, output } = options;
  const items = await asAdministrator(options, async (client) => {
    try {
      const all = await client.list(recommendations, { namespace });
      return await withoutDeleted(client, all.items, namespace);
    } catch (error) {
      if (hasReason(error, 'NotFound')) throw new UserError('the cluster does not run the autoscaler of Nestor');
      throw error;
    }
  });
  if (output === 'json') return console.log(JSON.stringify(items, undefined, 2));
  if (items.length === 0) {
    console.log('No usage has been measured yet. Pods have metrics half a minute after they start.');
    return console.log('Nodes without root and without a container engine measure none.');
  }
  const rows = items.flatMap((item) =>
    item.containerRecommendations.map((container) => [
      item.metadata?.namespace ?? '',
      workload(item),
      container.containerName,
      ...cellsOf(container, 'cpu'),
      ...cellsOf(container, 'memory'),
      duration(Date.parse(item.observed.to) - Date.parse(item.observed.from)),
    ]),
  );
  console.log(alignColumns([header, ...rows]));
  if (rows.flat().some((cell) => cell.endsWith(floorMark))) {
    console.log(`\n${floorMark}: the minimum that is ever recommended. The container uses less.`);
  }
  const example = items.find(({ targetRef }) => changeable.includes(targetRef.kind));
  if (example !== undefined) console.log(`\nNothing is changed. To apply one:\n  ${command(example)}`);
}

function cellsOf({ requests, usage, target, minAllowed }: ContainerRecommendation, name: keyof ResourceList): string[] {
  const recommended = target[name] === minAllowed?.[name] ? `${target[name]} ${floorMark}` : target[name];
  return [requests[name] ?? '<none>', usage?.[name] ?? '<unknown>', recommended ?? ''];
}

/** The autoscaler remembers workloads for days after their last pod, because they may be scaled up or run again. */
export async function withoutDeleted(
  client: Pick<ObjectClient, 'list'>,
  items: readonly DeepReadonly<Recommendation>[],
  namespace: string | undefined,
): Promise<DeepReadonly<Recommendation>[]> {
  const deleted = new Set<DeepReadonly<Recommendation>>();
  for (const [kind, ofKind] of groupBy(items, ({ targetRef }) => targetRef.kind)) {
    const resource = allResources.find(
      (each) => each.kind === kind && formatGroupVersion(each.group, each.version) === ofKind[0]?.targetRef.apiVersion,
    );
    // Other controllers, and kinds that the user may not list, count as existing.
    const list = resource?.namespaced
      ? await ignoring(client.list<KubernetesObject>(resource, { namespace }), 'Forbidden')
      : undefined;
    if (list === undefined) continue;
    const existing = new Set(list.items.filter(({ metadata }) => metadata?.deletionTimestamp === undefined).map(keyOf));
    for (const item of ofKind)
      if (!existing.has(formatKey(item.metadata?.namespace ?? '', item.targetRef.name))) deleted.add(item);
  }
  return items.filter((item) => !deleted.has(item));
}

function command(item: DeepReadonly<Recommendation>): string {
  const [{ containerName, target } = { containerName: '', target: {} as ResourceList }] = item.containerRecommendations;
  const requests = `cpu=${target.cpu},memory=${target.memory}`;
  return `kubectl set resources -n ${item.metadata?.namespace} ${workload(item)} -c ${containerName} --requests=${requests}`;
}

function workload({ targetRef: { kind, name } }: DeepReadonly<Recommendation>): string {
  return `${kind.toLowerCase()}/${name}`;
}

function duration(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (minutes < 120) return `${minutes}m`;
  return minutes < 48 * 60 ? `${Math.floor(minutes / 60)}h` : `${Math.floor(minutes / 1440)}d`;
}
