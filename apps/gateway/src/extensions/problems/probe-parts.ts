import { hostname } from 'node:os';
import { type Node, resources } from '#api';
import {
  type ExpectedService,
  type PartsReport,
  type ProbedReplica,
  type ReplicaState,
  replicaStatePath,
} from '#bus/usage';
import { readOptional } from '#host';
import { type DeepReadonly, errorMessage, isConditionTrue, isObject, readAtMost, tryParseJson } from '#machinery';
import { type GatewayConfig } from '../../config';
import { type ResourceTable } from '../../core/resources/resource-table';
import { readServerUrls } from '../../core/server-urls';
import { type NodeConnection } from '../proxy/node-connection';
import { type CheckContext, listOwnAlarms, parseAddress, readSignsOfLife } from './check-parts';
import { probeBroker, probeGateway, probeStoreMember, RESPONSE_MS } from './probes';
import { findSilentComponents, listExpectedComponents } from './silent-components';

export interface ProbeContext extends CheckContext {
  readonly config: Pick<GatewayConfig, 'bus' | 'supervisors'>;
  readonly table: ResourceTable;
  readonly agents: NodeConnection;
  readonly ownState: ReplicaState;
}

/** Each probe costs a TLS handshake. Nodes that are not Ready come first, so the loss of any other node shows when its Lease expires. */
const MAX_PROBED_NODES = 12;
const MAX_STATE_BYTES = 64 << 10;

/** Probes the store's members, the brokers, the gateways and the node agents, all at once. It needs neither the store nor the bus. */
export async function probeParts(context: ProbeContext): Promise<PartsReport> {
  const { parts, ownState, now } = context;
  const { endpoints = [], tls } = parts.storeMembers?.() ?? {};
  const addresses = await findAddresses(context, endpoints);
  const probeAll = (urls: readonly string[], probe: (url: URL) => Promise<ReplicaState | undefined>) => {
    const parsed = urls.map(parseAddress);
    return Promise.all(parsed.map((url) => attempt(addresses.nameOf(url, parsed), () => probe(url))));
  };
  const readMember = async (url: URL): Promise<ReplicaState> => {
    const { header, leader, version: api, errors } = await probeStoreMember(url, tls);
    const isLeading = leader !== undefined && leader === header?.member_id;
    const revision = Number(header?.revision) || undefined;
    return { time: now(), version: api && `API ${api}`, isLeading, revision, problems: errors };
  };
  const readBroker = async (url: URL): Promise<ReplicaState> => {
    const { server_id: brokerId, version: release } = await probeBroker(url);
    return { time: now(), version: release && `NATS ${release}`, brokerId };
  };
  const readGateway = async (url: URL): Promise<ReplicaState | undefined> => {
    const { status, text } = await probeGateway(url, tls, replicaStatePath);
    return status === 200 ? parseState(text) : undefined;
  };
  const nodes = listNodes(context.table);
  const otherNodes = nodes.slice(MAX_PROBED_NODES);
  const [storeMembers, brokers, gateways, nodeAgents] = await Promise.all([
    probeAll(addresses.storeMembers, readMember),
    probeAll(addresses.brokers, readBroker),
    probeAll(addresses.gateways, readGateway),
    Promise.all(nodes.slice(0, MAX_PROBED_NODES).map((node) => probeNodeAgent(context, node))),
  ]);
  // Without the store or the bus no component can renew its Lease, and that says nothing about the component.
  const hasOutage =
    !storeMembers.some(({ state }) => state?.isLeading) || brokers.every(({ error }) => error !== undefined);
  const { time, version, revision } = ownState;
  const ownStore = { name: '', state: { time, version, revision, problems: listOwnAlarms(context) } };
  return {
    storeMembers: storeMembers.length > 0 ? storeMembers : [ownStore],
    brokers,
    gateways: gateways.length > 0 ? gateways : [{ name: parts.listOwnServices ? '' : hostname(), state: ownState }],
    nodeAgents,
    otherNodes: { ready: otherNodes.filter(isReady).length, total: otherNodes.length },
    expectedServices: await listExpectedServices(context, addresses.serverCount, hasOutage),
    ownServices: parts.listOwnServices?.(),
  };
}

/** A gateway on a server knows its own addresses. The other servers use the same ports. */
async function findAddresses({ config, parts }: ProbeContext, endpoints: readonly string[]) {
  const { brokers = [], gateways = [] } = parts;
  const { file, gateway } = config.bus?.cluster ?? {};
  if (file === undefined || gateway === undefined) {
    const nameOf = (url: URL, all: readonly URL[]): string =>
      all.filter((other) => other.hostname === url.hostname).length === 1 ? url.hostname : url.host;
    return { storeMembers: endpoints, brokers, gateways, nameOf, serverCount: 1 };
  }
  const servers = JSON.parse((await readOptional(file)) ?? '[]') as readonly { name: string; address: string }[];
  const onAllServers = async ([own]: readonly string[]) => (own === undefined ? [] : readServerUrls(file, own));
  const nameOf = ({ hostname: host }: URL): string =>
    servers.find(({ address }) => address === host)?.name ?? config.supervisors?.name ?? host;
  return {
    storeMembers: await onAllServers(endpoints),
    brokers: await onAllServers(brokers),
    gateways: await onAllServers([gateway]),
    nameOf,
    serverCount: Math.max(1, servers.length),
  };
}

async function listExpectedServices(
  context: ProbeContext,
  serverCount: number,
  hasOutage: boolean,
): Promise<ExpectedService[]> {
  const { controllers, isCompose } = context.parts;
  if (controllers === undefined) return [];
  // From the watch cache, which also serves while the store is down.
  const signs = await readSignsOfLife(context, '0');
  const silent = hasOutage ? [] : findSilentComponents(controllers, signs);
  const expected = listExpectedComponents(controllers, signs).map(({ name, isOptional }) => ({
    name,
    replicas: isOptional ? 1 : serverCount,
    silence: silent.find((component) => component.name === name)?.reason,
  }));
  return isCompose ? [...expected, { name: 'load-balancer', replicas: 1 }] : expected;
}

function listNodes(table: ResourceTable): DeepReadonly<Node>[] {
  const { cache } = table.require(resources.nodes);
  const nodes: DeepReadonly<Node>[] = cache.range(cache.prefix).map(({ object }) => object);
  return [...nodes.filter((node) => !isReady(node)), ...nodes.filter(isReady)];
}

const isReady = ({ status }: DeepReadonly<Node>): boolean => isConditionTrue(status, 'Ready');

function probeNodeAgent({ agents, now }: ProbeContext, node: DeepReadonly<Node>): Promise<ProbedReplica> {
  const name = node.metadata?.name ?? '';
  return attempt(name, async () => {
    const signal = AbortSignal.timeout(RESPONSE_MS);
    const response = await agents.get(agents.agentOn(name), replicaStatePath, signal).catch((error: unknown) => {
      throw signal.aborted ? new Error(`timed out after ${RESPONSE_MS / 1000} s`) : error;
    });
    const body = await readAtMost(response, MAX_STATE_BYTES, () => new Error('its response is too large'));
    // A kubelet and older agents respond with 404.
    const state = response.statusCode === 200 ? parseState(String(body)) : undefined;
    const { message = '' } = node.status?.conditions?.find(({ type }) => type === 'Ready') ?? {};
    const problems = isReady(node) ? [] : [`NotReady: ${message}`];
    return { time: now(), ...state, problems };
  });
}

/** Keeps only fields of the right type, since any node can send what it likes. */
function parseState(text: string): ReplicaState | undefined {
  const value = tryParseJson(text);
  if (!isObject(value) || typeof value['time'] !== 'number') return undefined;
  const number = (key: string) => (typeof value[key] === 'number' ? value[key] : undefined);
  const string = (key: string) => (typeof value[key] === 'string' ? value[key].slice(0, 100) : undefined);
  const { time, isLeading, problems } = value;
  return {
    time,
    version: string('version'),
    isLeading: typeof isLeading === 'boolean' ? isLeading : undefined,
    revision: number('revision'),
    sent: number('sent'),
    received: number('received'),
    brokerId: string('brokerId'),
    problems: Array.isArray(problems) ? problems.filter((problem) => typeof problem === 'string') : [],
  };
}

async function attempt(name: string, probe: () => Promise<ReplicaState | undefined>): Promise<ProbedReplica> {
  try {
    return { name, state: await probe() };
  } catch (error) {
    return { name, error: errorMessage(error) };
  }
}
