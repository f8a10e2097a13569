import { type Socket } from 'node:net';
import { type TLSSocket } from 'node:tls';
import {
  type Certificate,
  type ClientAuthentication,
  type ClientCa,
  type Listener,
  listenerKey,
} from '../table/routing-table';
import { mostSpecific } from './certificates';
import { type Deadlines } from './deadlines';
import { type ClientVerification, type Tunnel } from './exchange';
import { HostNames } from './host-names';
import { verificationOf } from './policies/client-certificates';
import { type StreamRoute } from './stream-routes';
import { PeekedSocket } from './streams/peeked-socket';
import { type TerminatorOptions, TlsTerminator } from './tls-terminator';

const protocols = ['h2', 'http/1.1'];
const nothing = Buffer.alloc(0);

interface ListenerOwner {
  /** The certificate for clients that send no server name (SNI), or one without a certificate. */
  readonly fallback: Certificate | undefined;
  readonly deadlines: Deadlines;
  /** The route for connections that do not carry HTTP. @param serverName undefined if the port is for any protocol */
  streamRoute(listener: LocalListener, serverName?: string): StreamRoute | undefined;
  forwardStream(route: StreamRoute, client: Tunnel): void;
  /** An exception has ended a connection. */
  onError(error: unknown): void;
  /** @param socket that carries HTTP, after the handshake if there is one */
  onConnection(socket: Socket | TLSSocket, listener: LocalListener, verification?: ClientVerification): void;
}

/** What clients are asked for in the handshake. */
type Demand = Pick<TerminatorOptions, 'caBundlePem' | 'clientCa'>;

/** Connections to one address and port. The socket that listens belongs to the port. */
export class LocalListener {
  /** As of `listenerKey`, to find its routes. */
  readonly key: string;
  readonly isTls: boolean;
  private listener: Listener;
  private certificates: readonly Certificate[] = [];
  /** By what clients have to present, and whether they carry HTTP. */
  private terminators = new Map<string, TlsTerminator>();
  private authentication: ReadonlyMap<string, ClientAuthentication> = new Map();
  private clientCas = new HostNames<{ readonly clientCa?: ClientCa }>();

  constructor(
    listener: Listener,
    private readonly owner: ListenerOwner,
  ) {
    this.key = listenerKey(listener);
    this.isTls = listener.certificates !== undefined;
    this.listener = listener;
    this.apply(listener);
  }

  get isForAnyProtocol(): boolean {
    return this.listener.connections !== undefined;
  }

  apply(listener: Listener): void {
    const { certificates, clientAuthentication = [], hosts } = listener;
    const { fallback } = this.owner;
    this.listener = listener;
    if (certificates === undefined) return;
    this.certificates = [...certificates, ...(fallback === undefined ? [] : [fallback])];
    this.authentication = new Map(clientAuthentication.flatMap((one) => one.hosts.map((host) => [host, one])));
    this.clientCas = new HostNames();
    for (const host of hosts) this.clientCas.set(host.name, host, host.matchesSubdomains === true);
    const demands: readonly Demand[] = [{}, ...clientAuthentication, ...hosts];
    const used = new Set(demands.flatMap((demand) => [keyOf(demand, true), keyOf(demand, false)]));
    for (const [key, terminator] of this.terminators) {
      if (used.has(key)) terminator.apply(this.certificates);
      else this.terminators.delete(key);
    }
  }

  accept(socket: Socket): void {
    this.contain(socket, () => this.classify(socket));
  }

  private classify(socket: Socket): void {
    const { streams, connections } = this.listener;
    if (connections !== undefined) {
      const route = this.owner.streamRoute(this);
      socket.on('error', () => socket.destroy());
      if (route === undefined) socket.destroy();
      else this.owner.forwardStream(route, { socket, received: nothing });
    } else if (streams === undefined && !this.isTls) this.owner.onConnection(socket, this);
    else
      new PeekedSocket(socket, this.owner.deadlines, (name, tunnel) =>
        this.contain(socket, () => this.acceptNamed(name, tunnel)),
      );
  }

  private contain(socket: Socket, step: () => void): void {
    try {
      step();
    } catch (error) {
      socket.destroy();
      this.owner.onError(error);
    }
  }

  private acceptNamed(name: string | undefined, tunnel: Tunnel): void {
    const route = name === undefined ? undefined : this.owner.streamRoute(this, name);
    if (route !== undefined && !route.terminatesTls) return this.owner.forwardStream(route, tunnel);
    const { socket, received } = tunnel;
    if (!this.isTls) return void socket.destroy();
    const caBundlePem = mostSpecific(this.authentication, name ?? '')?.caBundlePem;
    // What a Gateway demands comes first. Routes that need another CA then refuse the connection's requests.
    const demand =
      caBundlePem === undefined ? { clientCa: this.clientCas.find(name ?? '')?.clientCa } : { caBundlePem };
    this.terminator(demand, route === undefined).accept(name, socket, received);
  }

  private terminator(demand: Demand, isHttp: boolean): TlsTerminator {
    const key = keyOf(demand, isHttp);
    const known = this.terminators.get(key);
    if (known !== undefined) return known;
    const created = new TlsTerminator({
      ...(isHttp ? { protocols } : {}),
      ...demand,
      onConnection: (socket) =>
        this.contain(socket, () => {
          if (!isHttp) return this.forwardDecrypted(socket);
          this.owner.onConnection(socket, this, demand.clientCa && verificationOf(socket, demand.clientCa));
        }),
    });
    created.apply(this.certificates);
    this.terminators.set(key, created);
    return created;
  }

  private forwardDecrypted(socket: TLSSocket): void {
    const { servername } = socket as TLSSocket & { readonly servername?: string | false | null };
    // The table may have changed during the handshake.
    const route = typeof servername === 'string' ? this.owner.streamRoute(this, servername.toLowerCase()) : undefined;
    socket.on('error', () => socket.destroy());
    if (route?.terminatesTls === true) this.owner.forwardStream(route, { socket, received: nothing });
    else socket.destroy();
  }
}

function keyOf({ caBundlePem, clientCa }: Demand, isHttp: boolean): string {
  return `${isHttp} ${caBundlePem} ${clientCa?.id}`;
}
