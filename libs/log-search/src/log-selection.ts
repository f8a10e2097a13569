import { resources } from '#api';
import { type ObjectClient } from '#client';
import { likelyName } from '#diagnosis';
import { ignoring } from '#machinery';
import { workloadOf } from '#pods';

/** The containers whose lines `nestor logs` prints. */
export interface LogSelection {
  readonly namespace: string;
  readonly allNamespaces: boolean;
  readonly selector?: string;
  readonly workload?: string;
  readonly pod?: string;
  readonly container?: string;
}

type Names = Pick<LogSelection, 'workload' | 'pod'>;

const { pods, deployments, statefulSets, daemonSets, replicaSets, replicationControllers, jobs, cronJobs } = resources;
const podOwners = [pods, deployments, statefulSets, daemonSets, replicaSets, replicationControllers, jobs, cronJobs];

/** Undefined unless the text is one of kubectl's names for a pod or a workload: `deploy/web`, `statefulsets.apps/db`. */
function parseName(text: string): Names | undefined {
  const [, type = '', name] = /^([\w.]+)\/([a-z0-9.-]+)$/.exec(text) ?? [];
  const resource = podOwners.find(({ plural, singular, shortNames, group }) =>
    [plural, singular, ...shortNames].some((known) => [known, `${known}.${group}`].includes(type.toLowerCase())),
  );
  if (resource === undefined) return undefined;
  return resource === pods ? { workload: undefined, pod: name } : { workload: `${resource.singular}/${name}` };
}

/** Separates a leading `deploy/web` from the query, and turns kubectl's names into the ones that the log service has. */
export function parseSearch(words: readonly string[], { workload, pod }: Names): Names & { query: string } {
  const leading = workload === undefined && pod === undefined ? parseName(words[0] ?? '') : undefined;
  if (leading !== undefined) return { ...leading, query: words.slice(1).join(' ') };
  return { workload, pod: parseName(pod ?? '')?.pod ?? pod, ...parseName(workload ?? ''), query: words.join(' ') };
}

/** For a selection without stored lines: says which name matches no pod either. Undefined if its pods have just been silent. */
export async function unmatchedName(client: ObjectClient, selection: LogSelection): Promise<string | undefined> {
  const { allNamespaces, workload, pod, container, selector } = selection;
  if ([workload, pod, container, selector].every((name) => name === undefined)) return undefined;
  const namespace = allNamespaces ? undefined : selection.namespace;
  const list = await ignoring(client.list(pods, { namespace, labelSelector: selector }), 'Forbidden');
  const items = list?.items ?? [];
  const place = namespace === undefined ? 'any namespace' : `namespace ${namespace}`;
  if (selector !== undefined && items.length === 0) return `no pod in ${place} matches the selector "${selector}"`;
  const workloads = items.map(workloadOf).flatMap(({ kind, name }) => [name, `${kind.toLowerCase()}/${name}`]);
  const containers = items.flatMap(({ spec }) => [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]);
  const checks = [
    ['workload', workload?.toLowerCase(), workloads],
    ['pod', pod, items.map(({ metadata }) => metadata?.name ?? '')],
    ['container', container, containers.map(({ name }) => name)],
  ] as const;
  for (const [noun, name, existing] of checks) {
    if (name === undefined || existing.includes(name)) continue;
    const suggestion = likelyName(name, existing);
    return `no ${noun} in ${place} matches "${name}"${suggestion === undefined ? '' : `; did you mean "${suggestion}"?`}`;
  }
  return undefined;
}
