import { type Resource } from '#api';
import { type DeepReadonly, hasReason, type KubernetesObject } from '#machinery';
import { type AdministratorOptions, asAdministrator } from '../client/administrator';
import { alignColumns } from '../terminal/columns';
import { UserError } from '../user-error';

interface ResourceList {
  readonly cpu?: string;
  readonly memory?: string;
}

interface ContainerRecommendation {
  readonly containerName: string;
  readonly requests: ResourceList;
  readonly target: ResourceList;
}

/** As the autoscaler serves it. */
interface Recommendation extends KubernetesObject {
  readonly targetRef: { readonly kind: string; readonly name: string };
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
  ...['NAMESPACE', 'WORKLOAD', 'CONTAINER', 'CPU REQUEST', 'RECOMMENDED'],
  ...['MEMORY REQUEST', 'RECOMMENDED', 'OBSERVED FOR'],
];
/** Kinds whose containers `kubectl set resources` can change. */
const changeable = ['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet', 'CronJob'];

/** Prints recommended requests for the containers of all workloads. Changes nothing. */
export async function advise(
  options: AdministratorOptions & { readonly namespace?: string; readonly output?: 'json' },
): Promise<void> {
  const { namespace, output } = options;
  const { items } = await asAdministrator(options, async (client) => {
    try {
      return await client.list(recommendations, namespace === undefined ? {} : { namespace });
    } catch (error) {
      if (hasReason(error, 'NotFound')) throw new UserError('the cluster does not run the autoscaler of Nestor');
      throw error;
    }
  });
  if (output === 'json') return console.log(JSON.stringify(items, undefined, 2));
  if (items.length === 0) {
    return console.log('No usage has been measured yet. Pods have metrics half a minute after they start.');
  }
  const rows = items.flatMap((item) =>
    item.containerRecommendations.map(({ containerName, requests, target }) => [
      item.metadata?.namespace ?? '',
      workload(item),
      containerName,
      requests.cpu ?? '<none>',
      target.cpu ?? '',
      requests.memory ?? '<none>',
      target.memory ?? '',
      duration(Date.parse(item.observed.to) - Date.parse(item.observed.from)),
    ]),
  );
  console.log(alignColumns([header, ...rows]));
  const example = items.find(({ targetRef }) => changeable.includes(targetRef.kind));
  if (example !== undefined) console.log(`\nNothing is changed. To apply one:\n  ${command(example)}`);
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
