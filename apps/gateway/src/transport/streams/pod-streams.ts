import { createHash, randomBytes } from 'node:crypto';
import { type IncomingMessage } from 'node:http';
import { type Duplex, pipeline } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { createWebSocketStream, type WebSocket } from 'ws';
import { execUserPrefix } from '#pods';
import { type Logger } from '#telemetry';
import { targetContainer, targetPod } from '../../api/subresources/pod-target';
import { isTrue, type RequestInfo } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { LOGGER } from '../../core/tokens';
import { type AgentAddress, NodeConnection, refusalOf } from '../../extensions/proxy/node-connection';
import { Reader } from '../../storage/registry/reader';
import { acceptWebSocket } from './accept-web-socket';
import {
  agentProtocol,
  handshakeHeaders,
  negotiate,
  switchingProtocols,
  tunnelProtocol,
  type Upgrade,
} from './negotiate';
import { serveSpdyCommand } from './spdy-command';
import { serveWebSocketCommand } from './websocket-command';
import { portsOf, serveWebSocketPortForward } from './websocket-port-forward';

/** RFC 6455, section 1.3. */
const websocketGuid = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const agentPaths = { exec: 'exec', attach: 'attach', portforward: 'portForward' } as const;
/** The client's parameters, and their names at the kubelet. */
const switches = { stdin: 'input', stdout: 'output', stderr: 'error', tty: 'tty' } as const;

type StreamedSubresource = keyof typeof agentPaths;

export function isStreamed(subresource: string): subresource is StreamedSubresource {
  return Object.hasOwn(agentPaths, subresource);
}

/**
 * Serves `exec`, `attach` and `portforward`. It connects to the agent first, then completes the client's handshake, and
 * then forwards data. Frames of protocols that the agents speak are not parsed.
 */
@Injectable()
export class PodStreams {
  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
    private readonly nodes: NodeConnection,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Rejects with `ApiError` if it fails before the handshake is complete. */
  async connect(
    upgrade: Upgrade,
    info: RequestInfo,
    subresource: StreamedSubresource,
    query: URLSearchParams,
    groups: readonly string[],
  ): Promise<void> {
    // Checked before the protocol, so that clients that retry with an older protocol show the original error.
    const pod = await targetPod(this.table, this.reader, info);
    const isCommand = subresource !== 'portforward';
    const container = isCommand ? `/${targetContainer(pod, query.get('container') ?? '')}` : '';
    const agent = this.nodes.agentOf(pod);
    const path = `/${agentPaths[subresource]}/${info.namespace}/${info.name}${container}${isCommand ? `?${agentQuery(query, subresource, groups)}` : ''}`;
    const { transport, protocol } = negotiate(upgrade.incoming, subresource);
    if (agent.isKubelet) {
      if (protocol === tunnelProtocol) return this.tunnelToKubelet(upgrade, agent, path);
      const ports = !isCommand && transport === 'websocket' ? `?port=${portsOf(query).join()}` : '';
      return this.passOnToKubelet(upgrade, agent, path + ports);
    }
    if (transport === 'websocket') {
      const spoken = isCommand ? /^v[45][.]channel/ : /^SPDY/;
      if (spoken.test(protocol)) return this.passOn(upgrade, protocol, agent, path);
      if (!isCommand) {
        const ports = portsOf(query);
        const open = (port: number): Promise<Duplex> => this.nodes.tunnel(agent, pod, port, 'pod');
        return serveWebSocketPortForward(await acceptWebSocket(upgrade, protocol), ports, protocol, open);
      }
      const socket = await this.agentSocket(upgrade.client, agent, path, agentProtocol);
      return serveWebSocketCommand(await acceptWebSocket(upgrade, protocol), socket, protocol);
    }
    const socket = await this.agentSocket(upgrade.client, agent, path, isCommand ? agentProtocol : tunnelProtocol);
    const { client, head } = upgrade;
    client.write(switchingProtocols({ Upgrade: 'SPDY/3.1', 'X-Stream-Protocol-Version': protocol }));
    if (head.length > 0) client.unshift(head);
    if (isCommand) return this.spdyCommand(client, socket, streamNames(query, protocol), protocol);
    // The agent interprets the frames of forwarded ports.
    this.joined(path, client, createWebSocketStream(socket));
  }

  /**
   * Opens a WebSocket to the agent that closes with the client's connection, even if the client's handshake turns out
   * to be invalid.
   */
  private async agentSocket(client: Duplex, agent: AgentAddress, path: string, protocol: string) {
    const socket = await this.nodes.webSocket(agent, path, protocol);
    if (client.destroyed) socket.terminate();
    else client.once('close', () => socket.terminate());
    return socket;
  }

  /**
   * Forwards raw bytes. `v4` has the same frames as the agent's protocol, except for the one that closes a single
   * channel.
   */
  private async passOn({ incoming, client, head }: Upgrade, protocol: string, agent: AgentAddress, path: string) {
    const response = await this.nodes.upgrade(agent, path, {
      'sec-websocket-version': '13',
      'sec-websocket-key': randomBytes(16).toString('base64'),
      'sec-websocket-protocol': protocol === tunnelProtocol ? tunnelProtocol : agentProtocol,
    });
    if (!response.switched) throw await refusalOf(response.response);
    const key = acceptKey(incoming);
    client.write(
      switchingProtocols({ Upgrade: 'websocket', 'Sec-WebSocket-Accept': key, 'Sec-WebSocket-Protocol': protocol }),
    );
    if (response.head.length > 0) client.write(response.head);
    if (head.length > 0) response.socket.write(head);
    this.joined(path, client, response.socket);
  }

  /**
   * Lets the client negotiate the protocol with the kubelet's container runtime. If the runtime lacks `v5.channel.k8s.io`, kubectl
   * tries again with SPDY.
   */
  private async passOnToKubelet({ incoming, client, head }: Upgrade, agent: AgentAddress, path: string) {
    const response = await this.nodes.upgrade(agent, path, handshakeHeaders(incoming));
    if (!response.switched) throw await refusalOf(response.response);
    client.write(switchingProtocols(handshakeHeaders(response.response)));
    if (response.head.length > 0) client.write(response.head);
    if (head.length > 0) response.socket.write(head);
    this.joined(path, client, response.socket);
  }

  /** Takes the SPDY frames of a port-forward out of their WebSocket messages, as kube-apiserver does. */
  private async tunnelToKubelet(upgrade: Upgrade, agent: AgentAddress, path: string) {
    const headers = { upgrade: 'SPDY/3.1', 'x-stream-protocol-version': 'portforward.k8s.io' };
    const response = await this.nodes.upgrade(agent, path, headers);
    if (!response.switched) throw await refusalOf(response.response);
    const { socket, head } = response;
    if (upgrade.client.destroyed) socket.destroy();
    else upgrade.client.once('close', () => socket.destroy());
    if (head.length > 0) socket.unshift(head);
    this.joined(path, createWebSocketStream(await acceptWebSocket(upgrade, tunnelProtocol)), socket);
  }

  /** Connects both ends. When one closes, the other is closed too. */
  private joined(path: string, client: Duplex, agent: Duplex): void {
    // `pipeline` adds more than the ten listeners after which Node warns of a leak.
    client.setMaxListeners(20);
    pipeline(client, agent, client, (error) => {
      if (error) this.logger.debug({ err: error, path }, 'stream ended');
      client.destroy();
      agent.destroy();
    });
  }

  private async spdyCommand(client: Duplex, agent: WebSocket, names: readonly string[], protocol: string) {
    try {
      await serveSpdyCommand(client, agent, names, protocol);
    } catch (error) {
      // After the handshake there is no way to report an error in this protocol.
      this.logger.debug({ err: error }, 'cannot start the command');
      client.destroy();
      agent.terminate();
    }
  }
}

/** The query for the agent. Clients may write booleans in several ways, a kubelet accepts only `1`. */
function agentQuery(query: URLSearchParams, subresource: StreamedSubresource, groups: readonly string[]): string {
  const asked = new URLSearchParams();
  if (subresource === 'exec') for (const word of query.getAll('command')) asked.append('command', word);
  for (const [name, atKubelet] of Object.entries(switches)) if (isTrue(query.get(name))) asked.set(atKubelet, '1');
  if (asked.get('command')?.startsWith(execUserPrefix) && groups.includes('system:masters'))
    asked.set('administrator', '1');
  return asked.toString();
}

/** The streams that a SPDY client opens for a command. The resize stream exists since v3. */
function streamNames(query: URLSearchParams, protocol: string): string[] {
  const has = (name: keyof typeof switches): boolean => isTrue(query.get(name));
  return [
    'error',
    ...(has('stdin') ? ['stdin'] : []),
    ...(has('stdout') ? ['stdout'] : []),
    ...(has('stderr') && !has('tty') ? ['stderr'] : []),
    ...(has('tty') && /^v[34][.]/.test(protocol) ? ['resize'] : []),
  ];
}

function acceptKey(incoming: IncomingMessage): string {
  return createHash('sha1')
    .update(`${incoming.headers['sec-websocket-key'] ?? ''}${websocketGuid}`)
    .digest('base64');
}
