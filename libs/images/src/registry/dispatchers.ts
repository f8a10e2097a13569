import { type Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { createSecureContext } from 'node:tls';
import { type buildConnector, type Dispatcher } from 'undici';
import { isLoopback, proxyFor, systemCas } from '#client';
import { errorMessage, getOrCreate } from '#machinery';
import { type Endpoint } from './endpoints';
import { ContentError } from './registry-error';
import { hostCertificates, type HostCertificates } from './trust';

/** A request fails after this time without a byte from the server. */
const silenceMs = 30_000;

/** The network between a node and its registries. */
export interface RegistryNetwork {
  /** Has the proxy, and the places of the system's CAs. Default: empty. */
  readonly env?: NodeJS.ProcessEnv;
  /** PEM certificates of CAs to trust for all hosts, besides the system's. */
  readonly extraCa?: string;
  /** Directories in the layout of Docker's `certs.d`. */
  readonly certDirectories?: readonly string[];
  /** Connects to the machine's loopback interface, for a process in a network namespace of its own. */
  readonly connectToLoopback?: (ip: string, port: number) => Promise<Socket>;
}

/** How to reach a URL. */
export interface Route {
  readonly dispatcher: Dispatcher;
  readonly proxy: URL | undefined;
}

interface Trust extends HostCertificates {
  readonly usesTls: boolean;
  readonly skipTlsVerify: boolean;
  /** Replaces the system's CAs. */
  readonly ca: string | undefined;
}

/** HTTP clients for registries and other outside servers: one for each combination of proxy and certificates that is configured. */
export class Dispatchers {
  private readonly dispatchers = new Map<string, Promise<Dispatcher>>();

  constructor(private readonly network: RegistryNetwork) {}

  /** @param endpoint undefined for another host, to which the endpoint's TLS settings do not apply */
  async routeTo(url: URL, endpoint: Partial<Endpoint> | undefined): Promise<Route> {
    const { env = {}, certDirectories = [] } = this.network;
    let proxy: URL | undefined;
    try {
      proxy = proxyFor(url, env);
    } catch (error) {
      throw new ContentError(errorMessage(error));
    }
    const isHttps = url.protocol === 'https:';
    const trust: Trust = {
      ...(await hostCertificates(endpoint?.name ?? url.host, isHttps ? certDirectories : [])),
      usesTls: isHttps || proxy?.protocol === 'https:',
      skipTlsVerify: endpoint?.skipTlsVerify ?? false,
      ca: endpoint?.ca,
    };
    const key = JSON.stringify([proxy, trust]);
    const create = (): Promise<Dispatcher> =>
      this.create(proxy, trust).catch((error: unknown) => {
        this.dispatchers.delete(key);
        throw error;
      });
    return { dispatcher: await getOrCreate(this.dispatchers, key, create), proxy };
  }

  async close(): Promise<void> {
    const created = await Promise.allSettled(this.dispatchers.values());
    this.dispatchers.clear();
    await Promise.all(created.flatMap((result) => (result.status === 'fulfilled' ? [result.value.destroy()] : [])));
  }

  private async create(proxy: URL | undefined, trust: Trust): Promise<Dispatcher> {
    // Loaded on first use, because nodes that never pull do not need it.
    const { Agent, Pool, ProxyAgent, buildConnector } = await import('undici');
    // One context for all connections: parsing the CAs takes much longer than a handshake.
    const secureContext = trust.usesTls
      ? createSecureContext({ ca: await this.casOf(trust), ...trust.client })
      : undefined;
    const limits = { headersTimeout: silenceMs, bodyTimeout: silenceMs, connections: 8 };
    const requestTls = { timeout: silenceMs, secureContext, rejectUnauthorized: !trust.skipTlsVerify };
    if (proxy === undefined) return new Agent({ ...limits, connect: this.throughLoopback(buildConnector(requestTls)) });
    const toProxy = this.throughLoopback(buildConnector({ timeout: silenceMs, secureContext }));
    // undici would send the proxy's address as the server name, which Node deprecates. Without one it sends only host names.
    const connect: buildConnector.connector = (options, callback) =>
      toProxy({ ...options, servername: undefined }, callback);
    const { username, password } = proxy;
    const login = Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64');
    return new ProxyAgent({
      ...limits,
      uri: proxy.origin,
      ...(username === '' ? {} : { token: `Basic ${login}` }),
      requestTls,
      // Most proxies allow CONNECT only for HTTPS.
      proxyTunnel: false,
      clientFactory: (origin) => new Pool(origin, { headersTimeout: silenceMs, connect }),
      factory: (origin, options) =>
        new Pool(origin, new URL(origin).origin === proxy.origin ? { ...limits, connect } : options),
    });
  }

  private async casOf({ ca, cas }: Trust): Promise<string[]> {
    const { env = {}, extraCa } = this.network;
    return ca === undefined ? [...(await systemCas(env)), ...cas, ...(extraCa === undefined ? [] : [extraCa])] : [ca];
  }

  private throughLoopback(direct: buildConnector.connector): buildConnector.connector {
    const { connectToLoopback } = this.network;
    if (connectToLoopback === undefined) return direct;
    return (options, callback) => {
      const { hostname, protocol } = options;
      if (!isLoopback(hostname) && hostname !== '::1') return direct(options, callback);
      const port = Number(options.port) || (protocol === 'https:' ? 443 : 80);
      connectToLoopback(hostname === 'localhost' ? '127.0.0.1' : hostname, port).then(
        (socket) =>
          protocol === 'https:' ? direct({ ...options, httpSocket: socket }, callback) : callback(null, socket),
        (error: Error) => callback(error, null),
      );
    };
  }
}
