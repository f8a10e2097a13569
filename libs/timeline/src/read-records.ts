import { type RawCall } from '#client';
import { ApiError, type DeepReadonly, type KubernetesObject, type LabelSelector, UserError } from '#machinery';
import { type Moment } from '#timeline/texts';
import { exactly, parseSecond } from './moments';
import { type EventRecord, type PodRecord, type Records, type RevisionRecord, type Workload } from './records';

interface Client {
  /** Rejects with `ApiError`. */
  raw(call: Pick<RawCall, 'method' | 'path' | 'body'>): Promise<unknown>;
}

interface Target {
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
}

interface Page<T> {
  readonly items: readonly T[];
  readonly metadata: { readonly continue?: string };
}

const kinds = ['Deployment', 'StatefulSet', 'DaemonSet'];
const PAGE_SIZE = 500;
/** For each list. A pod has about five events. */
const MAX_ITEMS = 10_000;

/**
 * Reads only in the workload's namespace, and stores nothing. Rejects with `UserError` for a target without a timeline, and with
 * `ApiError` if anything but the events cannot be read.
 * @param localNow used if the API server does not tell its time
 */
export async function readRecords(client: Client, target: Target, localNow: number): Promise<Records> {
  const { kind, name, namespace = '' } = target;
  if (!kinds.includes(kind))
    throw new UserError(`a ${kind} has no rollouts; name a Deployment, a StatefulSet or a DaemonSet`);
  for (const part of [namespace, name])
    if (!/^[a-z0-9][a-z0-9.-]*$/.test(part))
      throw new UserError(`"${part}" is not the name of a namespace or a workload`);
  const apps = `/apis/apps/v1/namespaces/${namespace}`;
  const core = `/api/v1/namespaces/${namespace}`;
  const workload = (await client.raw({ method: 'GET', path: `${apps}/${kind.toLowerCase()}s/${name}` })) as Workload;
  const labelSelector = formatSelector(workload.spec?.selector);
  const revisionsPath = `${apps}/${kind === 'Deployment' ? 'replicasets' : 'controllerrevisions'}`;
  // One after the other, so that no pod is newer than the events, and no record is newer than `now`.
  const revisions = await list<RevisionRecord>(client, revisionsPath, { labelSelector });
  const pods = await list<PodRecord>(client, `${core}/pods`, { labelSelector });
  if (pods.isTruncated || revisions.isTruncated)
    throw new UserError(`${name} has more than ${MAX_ITEMS} pods or revisions, which is too many for a timeline`);
  const events = await readEvents(client, `${core}/events`, kind, [workload, ...revisions.items, ...pods.items]);
  const now = (await readServerTime(client)) ?? exactly(localNow);
  return { workload, revisions: revisions.items, pods: pods.items, ...events, now };
}

async function readEvents(
  client: Client,
  path: string,
  kind: string,
  objects: readonly DeepReadonly<KubernetesObject>[],
): Promise<Pick<Records, 'events' | 'eventsError' | 'areEventsTruncated'>> {
  const uids = new Set(objects.map(({ metadata }) => metadata?.uid));
  const isWanted = ({ involvedObject }: EventRecord): boolean => uids.has(involvedObject.uid);
  const subjects = kind === 'Deployment' ? [kind, 'ReplicaSet', 'Pod'] : [kind, 'Pod'];
  try {
    const lists = await Promise.all(
      subjects.map((subject) => list(client, path, { fieldSelector: `involvedObject.kind=${subject}` }, isWanted)),
    );
    return { events: lists.flatMap(({ items }) => items), areEventsTruncated: lists.some((one) => one.isTruncated) };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    return { events: [], eventsError: error.message };
  }
}

async function list<T>(
  client: Client,
  path: string,
  selectors: Readonly<Record<string, string>>,
  isWanted: (item: T) => boolean = () => true,
): Promise<{ items: T[]; isTruncated: boolean }> {
  const items: T[] = [];
  const query = new URLSearchParams({ ...selectors, limit: String(PAGE_SIZE) });
  for (let pages = 0; pages < MAX_ITEMS / PAGE_SIZE; pages++) {
    const page = (await client.raw({ method: 'GET', path: `${path}?${query.toString()}` })) as Page<T>;
    items.push(...page.items.filter(isWanted));
    if (!page.metadata.continue) return { items, isTruncated: false };
    query.set('continue', page.metadata.continue);
  }
  return { items, isTruncated: true };
}

/** The reader's clock may be wrong. Every user may ask for a SelfSubjectReview, which is not stored, and has the API server's time. */
async function readServerTime(client: Client): Promise<Moment | undefined> {
  const apiVersion = 'authentication.k8s.io/v1';
  const body = { apiVersion, kind: 'SelfSubjectReview' };
  try {
    const review = await client.raw({ method: 'POST', path: `/apis/${apiVersion}/selfsubjectreviews`, body });
    return parseSecond((review as KubernetesObject).metadata?.creationTimestamp);
  } catch (error) {
    if (error instanceof ApiError && (error.code === 403 || error.code === 404)) return undefined;
    throw error;
  }
}

/** Only the labels: owner references decide what belongs to the workload. */
function formatSelector(selector: DeepReadonly<LabelSelector> | undefined): string {
  return Object.entries(selector?.matchLabels ?? {})
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
}
