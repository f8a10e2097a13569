import { Inject, Injectable } from '@nestjs/common';
import ipaddr from 'ipaddr.js';
import { type EndpointSlice, type Node, type Pod, type Service, resources } from '#api';
import { ApiError, badRequest, type DeepReadonly, goQuote, joinHostPort, serviceUnavailable } from '#machinery';
import { serviceNameLabel } from '#network';
import { type RequestInfo } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { RANDOM } from '../../core/tokens';
import { Reader } from '../../storage/registry/reader';
import { type Backend, dial, secure, unreachable } from './backend';
import { NodeConnection } from './node-connection';
import { parseProxyName, type ProxyName } from './proxy-name';

const defaultKubeletPort = 10250;

/**
 * Address ranges that the proxy must not connect to: the gateway's host itself, its link, and addresses of no single
 * host.
 */
const forbiddenRanges = new Set(['unspecified', 'loopback', 'linkLocal', 'multicast', 'broadcast']);

interface Endpoint {
  readonly ip: string;
  readonly port: number;
  /** Absent for endpoints that are not pods. */
  readonly pod?: DeepReadonly<Pod>;
}

/** Finds the backend of requests to pods, Services and nodes, by the rules of upstream's `ResourceLocation`. */
@Injectable()
export class Backends {
  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
    private readonly nodes: NodeConnection,
    @Inject(RANDOM) private readonly random: () => number,
  ) {}

  /** @throws BadRequest, NotFound, ServiceUnavailable */
  async find(info: RequestInfo, resource: ServedResource): Promise<Backend> {
    const { plural, kind } = resource.definition;
    const name = parseProxyName(info.name);
    if (name === undefined) throw badRequest(`invalid ${kind.toLowerCase()} request ${goQuote(info.name)}`);
    switch (plural) {
      case 'pods':
        return this.pod(info.namespace, name);
      case 'services':
        return this.service(info.namespace, name);
      default:
        return this.node(name);
    }
  }

  private async pod(namespace: string, { name, scheme, port }: ProxyName): Promise<Backend> {
    const pod = (await this.reader.get(this.table.require(resources.pods), namespace, name, ''))
      .object as DeepReadonly<Pod>;
    const ports = (pod.spec?.containers ?? []).map((container) => container.ports?.[0]?.containerPort);
    const first = port === '' ? ports.find((number) => number !== undefined) : undefined;
    const ip = pod.status?.podIP ?? '';
    assertProxyable(ip);
    return this.toPod(pod, ip, scheme || 'http', first ?? portNumber(port, scheme));
  }

  private async service(namespace: string, { name, scheme, port }: ProxyName): Promise<Backend> {
    const service = (await this.reader.get(this.table.require(resources.services), namespace, name, ''))
      .object as DeepReadonly<Service>;
    const candidates = this.endpoints(namespace, name, portName(service, port));
    const chosen = candidates[Math.floor(this.random() * candidates.length)];
    if (chosen === undefined) throw serviceUnavailable(`no endpoints available for service ${goQuote(name)}`);
    assertProxyable(chosen.ip);
    return this.toEndpoint(namespace, chosen, scheme || 'http');
  }

  /**
   * Connections without TLS to the ready endpoints of a Service port, in random order. Reads from the caches.
   * @throws ServiceUnavailable if there are none
   */
  endpointsOf(namespace: string, name: string, port: number): readonly Backend[] {
    const services = this.table.require(resources.services);
    const service: DeepReadonly<Service> | undefined = services.cache.get(services.key(namespace, name))?.object;
    if (service === undefined) throw serviceUnavailable(`service ${goQuote(name)} not found`);
    // The name of such a Service may lead anywhere, also to the gateway's own host.
    if (service.spec?.type === 'ExternalName') throw serviceUnavailable('unsupported service type "ExternalName"');
    const found = this.endpoints(namespace, name, portName(service, String(port))).filter(({ ip }) => isProxyable(ip));
    if (found.length === 0) throw serviceUnavailable(`no endpoints available for service ${goQuote(name)}`);
    return found
      .map((endpoint) => ({ endpoint, order: this.random() }))
      .sort((a, b) => a.order - b.order)
      .map(({ endpoint }) => this.toEndpoint(namespace, endpoint, 'http'));
  }

  private toEndpoint(namespace: string, { ip, port, pod }: Endpoint, scheme: Backend['scheme']): Backend {
    if (pod !== undefined) return this.toPod(pod, ip, scheme, port);
    // The endpoints of tenants must not lead to loopback.
    return plainBackend(namespace === 'kube-system' ? this.nodes.resolveAlias(ip) : ip, port, scheme);
  }

  /** Ready endpoints with the named port. The address of a deleted pod is left out, since it may be another pod's now. */
  private endpoints(namespace: string, service: string, port: string): Endpoint[] {
    const slices = this.table.require(resources.endpointSlices);
    const pods = this.table.require(resources.pods);
    const found: Endpoint[] = [];
    for (const { object } of slices.cache.range(slices.keyPrefix(namespace))) {
      const slice = object as DeepReadonly<EndpointSlice>;
      if (slice.metadata?.labels?.[serviceNameLabel] !== service) continue;
      const number = slice.ports?.find((candidate) => (candidate.name ?? '') === port)?.port;
      if (number === undefined) continue;
      for (const { addresses, conditions, targetRef } of slice.endpoints ?? []) {
        const [ip] = addresses;
        if (ip === undefined || conditions?.ready === false) continue;
        if (targetRef?.kind !== 'Pod') {
          found.push({ ip, port: number });
          continue;
        }
        const pod = pods.cache.get(pods.key(namespace, targetRef.name ?? ''))?.object;
        if (pod !== undefined) found.push({ ip, port: number, pod });
      }
    }
    return found;
  }

  private node({ name, scheme, port }: ProxyName): Backend {
    const agent = this.nodes.agentOn(name);
    // 10250 is an alias of the agent's port, since clients hard-code it.
    if (port === '' || [agent.port, defaultKubeletPort].includes(Number(port))) {
      const authority = `${agent.host}:${agent.port}`;
      return { scheme: 'https', authority, connect: (signal) => this.nodes.connect(agent, signal) };
    }
    assertProxyable(agent.host);
    return plainBackend(agent.host, portNumber(port, scheme), scheme || 'http');
  }

  /**
   * Connects through the agent of the pod's node, since the gateway may have no route to pod addresses. Pods in the
   * host's network namespace are addressed like their node, and the pods of a kubelet directly.
   */
  private toPod(pod: DeepReadonly<Pod>, ip: string, scheme: Backend['scheme'], port: number): Backend {
    if (pod.spec?.hostNetwork === true) return plainBackend(ip, port, scheme);
    const open: Backend['connect'] = async (signal) => {
      const agent = this.nodes.agentOf(pod);
      if (agent.isKubelet) return dial(ip, port, signal);
      try {
        return await this.nodes.tunnel(agent, pod, port);
      } catch (error) {
        throw error instanceof ApiError && error.code === 400 ? unreachable(error.message) : error;
      }
    };
    return { ...backend(ip, port, scheme, open), isSimulated: this.isSimulated(pod) };
  }

  private isSimulated({ spec }: DeepReadonly<Pod>): boolean {
    const nodes = this.table.require(resources.nodes);
    const node: DeepReadonly<Node> | undefined = nodes.cache.get(nodes.key('', spec?.nodeName ?? ''))?.object;
    return node?.status?.nodeInfo?.containerRuntimeVersion.startsWith('fake:') ?? false;
  }
}

function plainBackend(host: string, port: number, scheme: Backend['scheme']): Backend {
  return backend(host, port, scheme, (signal) => dial(host, port, signal));
}

function backend(host: string, port: number, scheme: Backend['scheme'], open: Backend['connect']): Backend {
  const authority = joinHostPort(host, port);
  if (scheme === 'http') return { scheme, authority, connect: open };
  // Like upstream's, the proxy does not verify backend certificates.
  const connect: Backend['connect'] = async (signal) => secure(await open(signal), { rejectUnauthorized: false });
  return { scheme, authority, connect };
}

/** Name of the Service port in its endpoints. @throws ServiceUnavailable */
function portName({ spec, metadata }: DeepReadonly<Service>, port: string): string {
  if (!/^\d+$/.test(port)) return port;
  const found = spec?.ports?.find((candidate) => candidate.port === Number(port));
  if (found !== undefined) return found.name ?? '';
  throw serviceUnavailable(`no service port ${Number(port)} found for service ${goQuote(metadata?.name ?? '')}`);
}

/** @throws ServiceUnavailable for an invalid port, as a failed connection would */
function portNumber(port: string, scheme: ProxyName['scheme']): number {
  if (port === '') return scheme === 'https' ? 443 : 80;
  const number = Number(port);
  if (!/^\d+$/.test(port)) throw unreachable(`dial tcp: lookup tcp/${port}: unknown port`);
  if (number > 65_535) throw unreachable(`dial tcp: address ${port}: invalid port`);
  return number;
}

/** @throws BadRequest */
function assertProxyable(ip: string): void {
  if (!isProxyable(ip)) throw badRequest('address not allowed');
}

export function isProxyable(ip: string): boolean {
  // Converts IPv4-mapped addresses, which would hide the range.
  return ipaddr.isValid(ip) && !forbiddenRanges.has(ipaddr.process(ip).range());
}
