import { type ObjectClient, type ObjectList, withQuery } from '#client';
import {
  type ContainerLog,
  inspectorAgent,
  type ListScope,
  type LogRequest,
  type NeededResource,
  neededResources,
  type Snapshot,
  type TlsCertificate,
  type Unread,
  wantedLogs,
} from '#diagnosis';
import { ApiError, type KubernetesObject, Semaphore, UserError } from '#machinery';
import { certificateOf, redact } from './redact';

const maximumLogs = 50;

/** Only GET requests are sent. Failures must be `ApiError`s. */
export type Client = Pick<ObjectClient, 'raw'>;

export interface GatherOptions {
  /** Default: the whole cluster. */
  readonly namespaces?: readonly string[];
  /** Where to read the kinds that the user may not list in the whole cluster. */
  readonly fallbackNamespaces?: readonly string[];
  /** Chooses the namespace whose logs matter most, once the objects are known. */
  readonly focus?: (snapshot: Snapshot) => string | undefined;
  /** Default 8. The client needs as many connections. */
  readonly parallelReads?: number;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

export type PodQuery = Parameters<NonNullable<Snapshot['wantPods']>>[0];

export interface Gathered extends Snapshot {
  readonly unread: readonly Unread[];
}

/** These kinds matter to objects in other namespaces, so they are read in the whole cluster if that is allowed. */
const sharedKinds = new Set(['Service', 'Gateway', 'NetworkPolicy']);
/** Helm's releases are large, and no pod refers to them. */
const fieldSelectors: Readonly<Record<string, string>> = { Secret: 'type!=helm.sh/release.v1' };
const podResource: NeededResource = { kind: 'Pod', apiVersion: 'v1', plural: 'pods', namespaced: true };
const pageSize = 1000;
const logQuery = { tailLines: 30, limitBytes: 32_768, timestamps: 'true' };
/** An inspection in an access log: a GET, or a TLS handshake with a port for plain HTTP. */
const ownRequest = new RegExp(String.raw`"${inspectorAgent}"|^127\.0\.0\.1 .*"\\x16\\x03`);
const timestamp = /^\d{4}-\d\d-\d\dT\S+(?: |$)/;

/**
 * Reads a snapshot. What is forbidden or fails is named in `unread`.
 * @throws ApiError if the credentials are rejected, or if listing pods fails for another reason than RBAC
 */
export async function gather(client: Client, options: GatherOptions): Promise<Gathered> {
  const reader = new SnapshotReader(client, options.parallelReads);
  await Promise.all(neededResources.map((resource) => reader.readResource(resource, options)));
  const { objects, listed, certificates, unread } = reader;
  const snapshot = { objects, listed, certificates, now: options.now };
  const requests = wantedLogs(snapshot, options.focus?.(snapshot)).slice(0, maximumLogs);
  const logs = await Promise.all(requests.map((request) => reader.readLog(request)));
  return { ...snapshot, logs, unread };
}

/** Reads only what `findCrowdedWorkloads` needs. @throws UserError if a list fails, except for forbidden nodes and volumes */
export async function gatherPlacement(client: Client, namespaces?: readonly string[]): Promise<Snapshot> {
  const kinds = ['Pod', 'Deployment', 'ReplicaSet', 'StatefulSet', 'Node', 'PersistentVolume', 'PersistentVolumeClaim'];
  const [reader, now] = [new SnapshotReader(client), Date.now()];
  const needed = neededResources.filter(({ kind }) => kinds.includes(kind));
  await Promise.all(needed.map((resource) => reader.readResource(resource, { namespaces, now })));
  const failure = reader.unread.find((one) => !one.isForbidden || !/^(nodes|persistentvolume)/.test(one.resource));
  if (failure !== undefined) throw new UserError(failure.message);
  return { objects: reader.objects, listed: reader.listed, now };
}

function parseLog(text: string): Pick<ContainerLog, 'lines' | 'times'> {
  const entries = text
    .split(/\r?\n/)
    .map((entry) => ({ line: entry.replace(timestamp, ''), time: Date.parse(timestamp.exec(entry)?.[0].trim() ?? '') }))
    .filter(({ line }) => line.trim() !== '' && !ownRequest.test(line));
  return { lines: entries.map(({ line }) => line), times: entries.map(({ time }) => time) };
}

export class SnapshotReader {
  readonly objects: KubernetesObject[] = [];
  readonly listed: ListScope[] = [];
  readonly certificates: TlsCertificate[] = [];
  readonly unread: Unread[] = [];
  private readonly slots: Semaphore;

  constructor(
    private readonly client: Client,
    parallelReads = 8,
  ) {
    this.slots = new Semaphore(parallelReads);
  }

  async readResource(resource: NeededResource, { namespaces, fallbackNamespaces = [] }: GatherOptions): Promise<void> {
    const isOwnScope = !resource.namespaced || namespaces === undefined;
    if (isOwnScope || sharedKinds.has(resource.kind)) {
      const error = await this.readList(resource);
      if (error === undefined) return;
      if (isOwnScope) this.noteUnread(resource.plural, undefined, error);
    }
    if (!resource.namespaced) return;
    for (const namespace of new Set(namespaces ?? fallbackNamespaces)) {
      const error = await this.readList(resource, namespace);
      if (error !== undefined) this.noteUnread(resource.plural, namespace, error);
    }
  }

  async readLog(request: LogRequest): Promise<ContainerLog> {
    const { namespace, pod, container, previous } = request;
    const query = { container, previous: previous ? 'true' : undefined, ...logQuery };
    try {
      const body = await this.get(withQuery(`/api/v1/namespaces/${namespace}/pods/${pod}/log`, query));
      return { ...request, ...parseLog(typeof body === 'string' ? body : '') };
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // 400 and 404: the container or the pod has been replaced since it was listed.
      if (error.code !== 400 && error.code !== 404) this.noteUnread('pods/log', namespace, error);
      return { ...request, lines: [] };
    }
  }

  /** Adds some pods to `objects`, but not their namespace to `listed`. */
  async readPods({ namespace, ...selectors }: PodQuery): Promise<void> {
    try {
      for (const pod of await this.readPages(podResource, namespace, selectors)) this.objects.push(pod);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      this.noteUnread('pods', namespace, error);
    }
  }

  /** @returns the error that prevents reading the list */
  private async readList(resource: NeededResource, namespace?: string): Promise<ApiError | undefined> {
    try {
      for (const object of await this.readPages(resource, namespace)) this.objects.push(object);
      this.listed.push({ kind: resource.kind, namespace });
      return undefined;
    } catch (error) {
      if (!(error instanceof ApiError) || error.code === 401) throw error;
      if (resource.kind === 'Pod' && error.code !== 403) throw error;
      // 404: the cluster does not serve the resource, as with the Gateway API.
      return error.code === 404 ? undefined : error;
    }
  }

  private async readPages(
    resource: NeededResource,
    namespace: string | undefined,
    selectors: Omit<PodQuery, 'namespace'> = {},
  ): Promise<KubernetesObject[]> {
    const root = resource.apiVersion === 'v1' ? '/api/v1' : `/apis/${resource.apiVersion}`;
    const scope = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
    const objects: KubernetesObject[] = [];
    let token: string | undefined;
    do {
      const query = { limit: pageSize, continue: token, fieldSelector: fieldSelectors[resource.kind], ...selectors };
      const page = (await this.get(
        withQuery(`${root}${scope}/${resource.plural}`, query),
      )) as ObjectList<KubernetesObject>;
      for (const item of page.items ?? []) {
        const certificate = resource.kind === 'Secret' ? certificateOf(item) : undefined;
        if (certificate !== undefined) this.certificates.push(certificate);
        objects.push(redact(resource, item));
      }
      token = page.metadata?.continue;
    } while (token);
    return objects;
  }

  private get(path: string): Promise<unknown> {
    return this.slots.run(() => this.client.raw({ method: 'GET', path }));
  }

  private noteUnread(resource: string, namespace: string | undefined, { code, message }: ApiError): void {
    if (this.unread.some((each) => each.resource === resource && each.namespace === namespace)) return;
    this.unread.push({ resource, namespace, isForbidden: code === 403, message });
  }
}
