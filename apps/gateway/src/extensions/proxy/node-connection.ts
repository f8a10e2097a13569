import { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { isIPv6 } from 'node:net';
import { type Duplex } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { Inject, Injectable } from '@nestjs/common';
import WebSocket from 'ws';
import { type Node, type Pod, resources } from '#api';
import { ApiError, type DeepReadonly, badRequest, goQuote, internalError, notFound, scaleTimeout } from '#machinery';
import { runsKubelet } from '#pods';
import { type GatewayConfig } from '../../config';
import { ResourceTable } from '../../core/resources/resource-table';
import { CONFIG } from '../../core/tokens';
import { dial, maximumHeaderBytes, secure } from './backend';

const connectMs = scaleTimeout(10_000);

/** Address of a node agent, from its Node object. */
export interface AgentAddress {
  readonly host: string;
  readonly port: number;
  /** Whether it is upstream's kubelet, which has no tunnel to pods, and leaves streams to its container runtime. */
  readonly isKubelet?: boolean;
}

/** Connects to node agents over mutual TLS. */
@Injectable()
export class NodeConnection {
  constructor(
    private readonly table: ResourceTable,
    @Inject(CONFIG) private readonly config: GatewayConfig,
  ) {}

  /** The agent of the pod's node. @throws BadRequest, NotFound */
  agentOf(pod: DeepReadonly<Pod>): AgentAddress {
    const nodeName = pod.spec?.nodeName ?? '';
    if (nodeName === '') throw badRequest(`pod ${pod.metadata?.name ?? ''} does not have a host assigned`);
    return this.agentOn(nodeName);
  }

  /** @throws NotFound */
  agentOn(nodeName: string): AgentAddress {
    const nodes = this.table.require(resources.nodes);
    const node: DeepReadonly<Node> | undefined = nodes.cache.get(nodes.key('', nodeName))?.object;
    if (node === undefined) throw notFound(nodes.groupResource, nodeName);
    const { addresses = [], daemonEndpoints } = node.status ?? {};
    // Upstream's order of preference, without DNS names, which agents do not have.
    const host = ['InternalIP', 'ExternalIP', 'Hostname']
      .map((type) => addresses.find((address) => address.type === type)?.address)
      .find((address) => address !== undefined);
    if (host === undefined) throw internalError(`no preferred addresses found; known addresses: []`);
    return { host, port: daemonEndpoints?.kubeletEndpoint?.Port ?? 10250, isKubelet: runsKubelet(node) };
  }

  /** Sends a GET request. Resolves when the headers of the response arrive. The caller must read or destroy the body. */
  get(agent: AgentAddress, path: string, signal: AbortSignal): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      const request = https.request({ ...this.options(agent), path, method: 'GET', signal });
      request.setTimeout(connectMs);
      request.once('timeout', () => request.destroy(new Error(`timeout waiting for ${agent.host}:${agent.port}`)));
      request.once('response', (response) => {
        request.setTimeout(0);
        resolve(response);
      });
      request.once('error', (error) => reject(unreachable(agent, path, error)));
      request.end();
    });
  }

  /** Sends an upgrade request. Resolves when the agent has switched protocols or rejected the request. */
  upgrade(
    agent: AgentAddress,
    path: string,
    headers: Readonly<Record<string, string>>,
  ): Promise<
    | { readonly switched: true; readonly response: IncomingMessage; readonly socket: Duplex; readonly head: Buffer }
    | { readonly switched: false; readonly response: IncomingMessage }
  > {
    return new Promise((resolve, reject) => {
      const request = https.request({
        ...this.options(agent),
        path,
        method: 'GET',
        headers: { connection: 'Upgrade', upgrade: 'websocket', ...headers },
      });
      request.setTimeout(connectMs);
      request.once('timeout', () => request.destroy(new Error(`timeout waiting for ${agent.host}:${agent.port}`)));
      request.once('upgrade', (response, socket, head) => {
        socket.setTimeout(0);
        resolve({ switched: true, response, socket, head });
      });
      request.once('response', (response) => resolve({ switched: false, response }));
      request.once('error', (error) => reject(unreachable(agent, path, error)));
      request.end();
    });
  }

  /**
   * Connects to a port of a pod through its node.
   * @param origin `pod` makes the connection come from the pod's loopback address, which only port-forward may do
   * @throws BadRequest with the agent's message, InternalError
   */
  async tunnel(agent: AgentAddress, pod: DeepReadonly<Pod>, port: number, origin?: 'pod'): Promise<Duplex> {
    const query = origin === undefined ? `port=${port}` : `port=${port}&origin=${origin}`;
    const { namespace = '', name = '' } = pod.metadata ?? {};
    const path = `/podTunnel/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}?${query}`;
    const response = await this.upgrade(agent, path, { upgrade: 'tcp' });
    if (!response.switched) throw await refusalOf(response.response);
    if (response.head.length > 0) response.socket.unshift(response.head);
    return response.socket;
  }

  /**
   * Opens a WebSocket to the agent. It is paused, so that no message is lost before the caller listens. @throws
   * BadRequest with the agent's message, InternalError
   */
  webSocket(agent: AgentAddress, path: string, protocol: string): Promise<WebSocket> {
    return new Promise((resolve, reject) => {
      const options = {
        ...this.options(agent),
        agent: undefined,
        handshakeTimeout: connectMs,
        perMessageDeflate: false,
        headers: { 'sec-websocket-protocol': protocol },
      };
      const socket = new WebSocket(`wss://${goHost(options)}${path}`, options);
      // `ws` refuses the slash in the name of the port-forward protocol, so the negotiation is hidden from it.
      socket.once('upgrade', ({ headers }) => delete headers['sec-websocket-protocol']);
      socket.once('open', () => {
        socket.pause();
        resolve(socket);
      });
      // Has no effect once the socket is open; the close event reports the end.
      socket.on('error', (error) => reject(unreachable(agent, path, error)));
      socket.once('unexpected-response', (_request, response: IncomingMessage) => {
        refusalOf(response).then(reject, reject);
      });
    });
  }

  /** Connects to the agent itself, for one request. */
  connect(agent: AgentAddress, signal: AbortSignal): Promise<Duplex> {
    const { host, cert, key, ca } = this.options(agent);
    return dial(host, agent.port, signal).then((socket) => secure(socket, { host: agent.host, cert, key, ca }));
  }

  /** Where to connect for an address that one of the cluster's own components has published. */
  resolveAlias(host: string): string {
    return host === this.config.loopbackAlias ? '127.0.0.1' : host;
  }

  private options(agent: AgentAddress) {
    if (this.config.agents === undefined) throw internalError('the gateway has no credentials for node agents');
    const { certificatePem, keyPem, caPem } = this.config.agents();
    return {
      checkServerIdentity: (_host: string, peer: PeerCertificate) => checkServerIdentity(agent.host, peer),
      ...{ host: this.resolveAlias(agent.host), port: agent.port, cert: certificatePem, key: keyPem, ca: caPem },
      ...{ agent: false, maxHeaderSize: maximumHeaderBytes },
    } as const;
  }
}

/** The agent's error response to an upgrade request. */
export async function refusalOf(response: IncomingMessage): Promise<ApiError> {
  return badRequest((await buffer(response)).toString('utf8').trim());
}

function goHost({ host, port }: AgentAddress): string {
  return `${isIPv6(host) ? `[${host}]` : host}:${port}`;
}

function unreachable(agent: AgentAddress, path: string, error: Error): Error {
  if (error instanceof ApiError) return error;
  return internalError(`error dialing backend: Get ${goQuote(`https://${goHost(agent)}${path}`)}: ${error.message}`);
}
