import { hash } from 'node:crypto';
import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { type AdmissionregistrationWebhookClientConfig as ClientConfig } from '#api';
import { type DeepReadonly, getOrCreate, goQuote } from '#machinery';
import { type Backend, dial, secure, unreachableReason } from './backend';
import { Backends } from './backends';
import { ConnectionPool, type Destination } from './connection-pool';
import { readBody } from './read-body';

/** A webhook that could not be called, or that answered something else than a review. */
export class WebhookError extends Error {
  override readonly name = 'WebhookError';
}

/** The webhook's pods are simulated, so they run no server. Callers continue as if there were no webhook. */
export class SimulatedWebhookError extends WebhookError {}

export interface CallLimits {
  readonly timeoutSeconds: number;
  /** Largest accepted response. */
  readonly maximumBytes: number;
}

/** Of the body of an error, as in client-go. */
const maximumShown = 2048;

type Endpoint = Pick<Backend, 'authority' | 'connect'>;

/** What all calls of a webhook have in common. */
interface Target {
  readonly url: URL;
  readonly serverName: string;
  /** PEM. Undefined for the system's CAs. */
  readonly ca: string | undefined;
  /** Equal for targets whose connections TLS verifies in the same way. */
  readonly trust: string;
}

/** Sends reviews to webhooks, by URL or by Service, over TLS. Connections are reused. */
@Injectable()
export class WebhookCaller implements OnApplicationShutdown {
  private readonly connections = new ConnectionPool();
  private readonly targets = new WeakMap<DeepReadonly<ClientConfig>, Target>();

  constructor(@Inject(Backends) private readonly backends: Pick<Backends, 'endpointsOf'>) {}

  /**
   * @param review the request as JSON
   * @returns the text of the response
   * @throws WebhookError with upstream's text
   */
  async post(
    config: DeepReadonly<ClientConfig>,
    review: string,
    { timeoutSeconds, maximumBytes }: CallLimits,
  ): Promise<string> {
    const target = getOrCreate(this.targets, config, () => targetOf(config));
    const url = new URL(target.url);
    url.searchParams.set('timeout', `${timeoutSeconds}s`);
    const body = Buffer.from(review);
    const headers = {
      host: url.host,
      'content-type': 'application/json',
      'content-length': body.length,
      accept: 'application/json, */*',
      'user-agent': 'kube-apiserver-admission',
    };
    // The timer of `AbortSignal.timeout` could not be cancelled, and would fire for each call.
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), timeoutSeconds * 1000).unref();
    try {
      const options = { method: 'POST', path: url.pathname + url.search, headers, signal: deadline.signal };
      const response = await this.connections.send(this.destinationOf(config, target), options, body);
      const text = (await readBody(response, maximumBytes)).toString('utf8');
      if (response.statusCode === 200) return text;
      throw new WebhookError(
        `an error on the server (${goQuote(text.slice(0, maximumShown).trim())}) has prevented the request from succeeding`,
      );
    } catch (error) {
      if (error instanceof WebhookError) throw error;
      const reason = deadline.signal.aborted ? 'context deadline exceeded' : unreachableReason(error);
      // Go keeps the port of the Service, also if it is the default one.
      const shown = config.url === undefined ? url.href.replace(/^https:\/\/[^/]*/, originOf(config)) : url.href;
      throw new WebhookError(`Post ${goQuote(shown)}: ${reason}`, { cause: error });
    } finally {
      clearTimeout(timer);
    }
  }

  onApplicationShutdown(): void {
    this.connections.destroy();
  }

  private destinationOf(config: DeepReadonly<ClientConfig>, { url, serverName, ca, trust }: Target): Destination {
    const endpoint: Endpoint =
      config.url === undefined
        ? this.endpointOf(config)
        : { authority: url.host, connect: (closing) => dial(serverName, Number(url.port || 443), closing) };
    const tls = { host: serverName, ...(ca === undefined ? {} : { ca }) };
    return {
      key: `${endpoint.authority} ${trust}`,
      connect: async (closing) => secure(await endpoint.connect(closing), tls),
    };
  }

  private endpointOf({ service }: DeepReadonly<ClientConfig>): Endpoint {
    const { namespace = '', name = '', port = 443 } = service ?? {};
    const [endpoint] = this.backends.endpointsOf(namespace, name, port);
    if (endpoint === undefined) throw new WebhookError(`no endpoints available for service ${goQuote(name)}`);
    if (endpoint.isSimulated === true)
      throw new SimulatedWebhookError(`the pods of service ${goQuote(name)} are simulated`);
    return endpoint;
  }
}

function targetOf(config: DeepReadonly<ClientConfig>): Target {
  const { path = '' } = config.service ?? {};
  const url = new URL(config.url ?? `${originOf(config)}${path.startsWith('/') ? '' : '/'}${path}`);
  // client-go cleans the path. envtest relies on that: its URLs have two slashes, which Go's servers would redirect.
  url.pathname = url.pathname.replace(/\/+/g, '/').replace(/\/$/, '');
  const serverName = url.hostname.replace(/^\[|\]$/g, '');
  const ca = Buffer.from(config.caBundle ?? '', 'base64').toString('utf8');
  return { url, serverName, ca: ca.trim() === '' ? undefined : ca, trust: `${serverName} ${hash('sha256', ca)}` };
}

/** Of a webhook behind a Service. */
function originOf({ service }: DeepReadonly<ClientConfig>): string {
  const { namespace = '', name = '', port = 443 } = service ?? {};
  return `https://${name}.${namespace}.svc:${port}`;
}
