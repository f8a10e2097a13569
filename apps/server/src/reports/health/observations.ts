import { type AcmeCertificate, acmeCertificates } from '#acme';
import { type APIService, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  asAdministrator,
  operateEach,
  readKnownServers,
  readServerIdentity,
  type ServerAddress,
  type ServerDirectory,
  serverPorts,
  storeAddressOf,
} from '#cluster';
import { createProblem, machineRef } from '#diagnosis';
import {
  errorMessage,
  findCondition,
  scaleTimeout,
  Semaphore,
  systemClock,
  unlessAborted,
  type DeepReadonly,
  ignoring,
} from '#machinery';
import { tryConnect } from '#host-network';
import { wireGuard } from '#network';
import { type ClusterVolume, operations, type ServerStatus } from '#servers-api/operations';
import { type MemberStatus } from '#store';
import { lineageOf, type ReplicatedVolume, type VolumePool } from '#volumes/replicated';
import { findDifferences } from '../../cluster/settings/differences';
import { readRollingRestart, type RollingRestart } from '../../cluster/upgrade/restart-notice';
import { readLocalServer } from '../../machine/local-server';
import { listClusterVolumes } from '../../volumes/objects/cluster-volumes';
import {
  listMalformedObjects,
  listPools,
  listReplicatedVolumes,
  type MalformedObject,
} from '../../volumes/objects/list-objects';
import { askServer } from '../../machine/supervisor-client';
import { ServerMembers } from '../../cluster/membership/members';
import { isAwaited } from '../../cluster/membership/awaited-machines';
import { restoredServerAnnotation } from '../../cluster/membership/protocol';
import { readClaimFacts } from '../../volumes/unclaimed/read-claim-facts';
import { type ClaimFacts } from '../../volumes/unclaimed/unclaimed-data';
import { confirmMissingVolumes, listMissingVolumes } from './missing-volumes';
import { readUnmarkedPorts, type UnmarkedPorts } from './port-problems';

/** Why something could not be read. */
interface Failure {
  readonly error: string;
}

export type ServerReport = ServerStatus | (ServerAddress & Failure);

export interface NodeReport extends ServerAddress {
  readonly ready: boolean;
  readonly isCordoned?: boolean;
  readonly message: string;
  /** The pressure conditions that are true, such as `DiskPressure`. */
  readonly pressure: readonly string[];
  /** Why the node's WireGuard tunnels do not all work. */
  readonly tunnelProblem?: string;
  readonly hostProblem?: string;
  /** The worker is ready, but connections to its agent get no response. */
  readonly isUnreachable?: boolean;
  /** Nestor's version on a worker. Absent for servers, and for workers that do not report it. */
  readonly version?: string;
  /** A recovery has dropped this server, and it has not rejoined. */
  readonly isFormerServer?: boolean;
  /** The node was a server before a restore, and no machine has joined under its name. */
  readonly isAwaited?: boolean;
  /** The same for a worker. */
  readonly isAwaitedWorker?: boolean;
}

/** What the servers, the store and the API say about a cluster. */
export interface Observations {
  /** The name of the server that has asked. */
  readonly self: string;
  /** Sorted by name. */
  readonly servers: readonly ServerReport[];
  /** The store members that respond, by the name of their server. */
  readonly members: ReadonlyMap<string, Pick<MemberStatus, 'leader' | 'size' | 'errors'>>;
  /** The addresses of members that do not vote yet. */
  readonly learners: readonly string[] | Failure;
  readonly api: ApiObjects | Failure;
  /** The ID of the latest `nestor server recover` in this server's files. Undefined if the cluster was never recovered. */
  readonly lineage?: string;
  /** The server of the first restore or recovery, if it is still in the cluster. */
  readonly restorer?: string;
  /** Read only while the machines differ, or one is silent. */
  readonly rollingRestart?: RollingRestart;
}

export interface ApiObjects {
  readonly nodes: readonly NodeReport[];
  readonly unavailableApis: readonly DeepReadonly<APIService>[];
  readonly volumes: readonly ClusterVolume[];
  /** The local volumes that their nodes have lost. */
  readonly missingVolumes?: readonly ClusterVolume[];
  readonly replicatedVolumes?: readonly ReplicatedVolume[];
  readonly pools?: readonly DeepReadonly<VolumePool>[];
  readonly claims?: ClaimFacts;
  readonly malformed?: readonly MalformedObject[];
  readonly certificates?: readonly DeepReadonly<AcmeCertificate>[];
  readonly unmarkedPorts?: readonly UnmarkedPorts[];
}

const RESPONSE_MS = scaleTimeout(10_000);
const LOCK_MS = scaleTimeout(5_000);
const WORKERS_MS = scaleTimeout(5_000);
/** Each list takes several round trips between the servers. One after the other, they would exceed `RESPONSE_MS` for distant servers. */
export const PARALLEL_READS = 4;
const PARALLEL_WORKERS = 32;
const MAX_CLOCK_DIFFERENCE_MS = 5_000;

/** Asks every server, store member and worker, and the API. It resolves within 20 s, whatever is down. */
export async function observeCluster(directory: ServerDirectory): Promise<Observations> {
  const self = readServerIdentity(directory);
  const known = readKnownServers(directory, self);
  const readMember = async (server: ServerAddress): Promise<[string, MemberStatus][]> => {
    const status = await attempt(() => operateEach(storeAddressOf(directory, [server]), ([one]) => one!.status()));
    return 'error' in status ? [] : [[server.name, status]];
  };
  const [servers, members, list, api] = await Promise.all([
    Promise.all(known.map((server) => readServer(directory, server, self.name))),
    Promise.all(known.map(readMember)),
    attempt(() => new ServerMembers(directory, () => known).list()),
    attempt(() => readApi(directory, known)),
  ]);
  const seen: Observations = {
    self: self.name,
    servers: servers.sort((a, b) => a.name.localeCompare(b.name)),
    lineage: lineageOf(self.recoveries?.at(-1)),
    restorer: known.find(({ name }) => name === self.recoveries?.[0]?.survivor.name)?.name,
    members: new Map(members.flat()),
    learners: 'error' in list ? list : list.filter(({ isLearner }) => isLearner).map(({ address }) => address),
    api: 'error' in api ? api : await addMachineReports(directory, api, known),
  };
  // A member that does not respond, or has no leader, would delay the status.
  const working = known.filter(({ name }) => seen.members.get(name)?.leader);
  if (working.length === 0 || !mayBeRestarting(seen)) return seen;
  const read = async () => readRollingRestart(await readLocalServer(directory.root), working);
  const rollingRestart = await attempt(read, LOCK_MS);
  return rollingRestart === undefined || 'error' in rollingRestart ? seen : { ...seen, rollingRestart };
}

/** The versions that run on the servers and workers that respond. */
export function listVersions({ servers, api }: Observations): { name: string; version: string }[] {
  return [...servers, ...('error' in api ? [] : api.nodes)].flatMap((machine) =>
    'version' in machine && machine.version ? { name: machine.name, version: machine.version } : [],
  );
}

function mayBeRestarting(seen: Observations): boolean {
  if (seen.servers.some((server) => 'error' in server)) return true;
  const { problems } = findDifferences(seen.servers.filter((server) => 'sections' in server));
  return problems.length > 0 || new Set(listVersions(seen).map(({ version }) => version)).size > 1;
}

/** Turns an error of `read`, or a wait beyond the limit, into a `Failure`. */
export function attempt<T>(read: () => Promise<T>, limitMs = RESPONSE_MS): Promise<T | Failure> {
  const signal = AbortSignal.timeout(limitMs);
  return unlessAborted(signal, read).catch((error: unknown) => ({
    error: signal.aborted ? `timed out after ${limitMs / 1000} s` : errorMessage(error),
  }));
}

async function readServer(directory: ServerDirectory, server: ServerAddress, reference: string): Promise<ServerReport> {
  const start = systemClock.now();
  try {
    const options = { timeoutMs: RESPONSE_MS };
    const status = await askServer(directory, server.address, operations.supervisor.status, {}, options);
    const differenceMs = Math.max(start - status.time, status.time - systemClock.now());
    if (differenceMs <= MAX_CLOCK_DIFFERENCE_MS) return status;
    const params = { seconds: Math.round(differenceMs / 1000), reference };
    const problem = createProblem('clock-differs', machineRef(server.name), params);
    const clock = { lines: [], causes: [problem], problems: [problem.summary] };
    return { ...status, sections: { ...status.sections, clock }, problems: [...status.problems, problem.summary] };
  } catch (error) {
    return { ...server, error: errorMessage(error) };
  }
}

async function readApi(directory: ServerDirectory, servers: readonly ServerAddress[]): Promise<ApiObjects> {
  const [
    { nodeList, claims, volumes, missingVolumes },
    apiList,
    replicatedVolumes,
    pools,
    malformed,
    certificates,
    unmarkedPorts,
  ] = await asAdministrator({ dataDir: directory.root, connections: PARALLEL_READS }, (client) =>
    Promise.all([
      readNodesAndVolumes(client, directory),
      client.list(resources.apiServices),
      listReplicatedVolumes(client),
      listPools(client),
      listMalformedObjects(client),
      ignoring(client.list(acmeCertificates), 'NotFound'),
      readUnmarkedPorts(client),
    ]),
  );
  const { recoveries = [] } = readServerIdentity(directory);
  const nodes = nodeList.items.map((node): NodeReport => {
    const { metadata, spec, status } = node;
    const ready = findCondition(status, 'Ready');
    const host = findCondition(status, 'HostFailure');
    const tunnels = findCondition(status, wireGuard.condition);
    const name = metadata?.name ?? '';
    const wasServer = metadata?.annotations?.[restoredServerAnnotation] !== undefined;
    const isAwaitedServer = wasServer && isAwaited(node, servers);
    const wasDropped = recoveries.some(
      ({ time, dropped }) => (metadata?.creationTimestamp ?? '') < time && dropped.some((one) => one.name === name),
    );
    return {
      name,
      isAwaited: isAwaitedServer,
      ...(!wasServer && isAwaited(node, servers) && { isAwaitedWorker: true }),
      isCordoned: spec?.unschedulable,
      isFormerServer: wasDropped && !servers.some((server) => server.name === name),
      address: status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '',
      ready: ready?.status === 'True',
      message: isAwaitedServer
        ? 'it was a server before the restore'
        : (ready?.message ?? 'it has not reported its status'),
      ...(host?.status === 'True' && { hostProblem: host.message }),
      ...(tunnels?.status === 'False' && { tunnelProblem: tunnels.message }),
      pressure: (status?.conditions ?? [])
        .filter((condition) => condition.type.endsWith('Pressure') && condition.status === 'True')
        .map(({ type }) => type),
    };
  });
  const unavailableApis = apiList.items.filter(({ status }) => findCondition(status, 'Available')?.status === 'False');
  return {
    nodes,
    unavailableApis,
    volumes,
    missingVolumes,
    replicatedVolumes,
    pools,
    malformed,
    claims,
    certificates: certificates?.items,
    unmarkedPorts,
  };
}

/** Asks the workers for their versions, and asks each node whether the volumes that seem to be missing there really are. */
async function addMachineReports(
  directory: ServerDirectory,
  api: ApiObjects,
  servers: readonly ServerAddress[],
): Promise<ApiObjects> {
  const slots = new Semaphore(PARALLEL_WORKERS);
  const deadline = AbortSignal.timeout(WORKERS_MS);
  const listDirectories = async (node: string): Promise<readonly string[] | undefined> => {
    if (deadline.aborted) return undefined;
    const { address = '' } = api.nodes.find(({ name }) => name === node) ?? {};
    const worker = servers.some(({ name }) => name === node) ? undefined : node;
    const options = { worker, signal: AbortSignal.any([deadline]) };
    const disk = await attempt(
      () => askServer(directory, address, operations.restore.volumes, {}, options),
      WORKERS_MS,
    );
    return 'error' in disk ? undefined : disk.volumes;
  };
  const [nodes, missingVolumes] = await Promise.all([
    addWorkerVersions(directory, api.nodes, servers),
    confirmMissingVolumes(api.missingVolumes ?? [], (node) => slots.run(() => listDirectories(node))),
  ]);
  return { ...api, nodes, missingVolumes };
}

async function readNodesAndVolumes(client: ObjectClient, directory: ServerDirectory) {
  const [{ nodeList, claims }, volumes] = await Promise.all([
    readNodesAndClaims(client),
    listClusterVolumes({ directory }),
  ]);
  return { nodeList, claims, volumes, missingVolumes: await listMissingVolumes(client, volumes, claims) };
}

async function readNodesAndClaims(client: ObjectClient) {
  const nodeList = await client.list(resources.nodes);
  return { nodeList, claims: await readClaimFacts(client, nodeList.items) };
}

function addWorkerVersions(
  directory: ServerDirectory,
  nodes: readonly NodeReport[],
  servers: readonly ServerAddress[],
): Promise<NodeReport[]> {
  const slots = new Semaphore(PARALLEL_WORKERS);
  const signal = AbortSignal.timeout(WORKERS_MS);
  const addVersion = async (node: NodeReport): Promise<NodeReport> => {
    if (!node.ready || signal.aborted || servers.some(({ name }) => name === node.name)) return node;
    const agent = tryConnect(node.address, serverPorts.nodeAgent, WORKERS_MS);
    const options = { worker: node.name, signal: AbortSignal.any([signal]) };
    return askServer(directory, node.address, operations.worker.status, {}, options)
      .then(({ version }) => ({ ...node, version: /^[\w.+-]{1,64}$/.exec(version)?.[0] }))
      // Workers of older versions, and workers without `--backups`, do not serve this request.
      .catch(async () => ({ ...node, isUnreachable: (await agent) === 'silent' }));
  };
  return Promise.all(nodes.map((node) => slots.run(() => addVersion(node))));
}
