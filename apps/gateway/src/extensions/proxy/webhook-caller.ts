import { hash } from 'node:crypto';
import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { type AdmissionregistrationWebhookClientConfig as ClientConfig } from '#api';
import { type DeepReadonly, goQuote } from '#machinery';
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

/** Sends reviews to webhooks, by URL or by Service, over TLS. Connections are reused. */
@Injectable()
export class WebhookCaller implements OnApplicationShutdown {
  private readonly connections = new ConnectionPool();

  constructor(@Inject(Backends) private readonly backends: Pick<Backends, 'endpointsOf'>) {}

  /**
   * @param review the request as JSON
   * @returns the text of the response
   * @throws WebhookError with upstream's text
   */
  async post(
    { url, service, caBundle = '' }: DeepReadonly<ClientConfig>,
    review: string,
    { timeoutSeconds, maximumBytes }: CallLimits,
  ): Promise<string> {
    const { namespace = '', name = '', port = 443, path = '' } = service ?? {};
    const host = `${name}.${namespace}.svc`;
    const target = new URL(url ?? `https://${host}:${port}${path.startsWith('/') ? '' : '/'}${path}`);
    target.searchParams.set('timeout', `${timeoutSeconds}s`);
    const signal = AbortSignal.timeout(timeoutSeconds * 1000);
    const ca = Buffer.from(caBundle, 'base64').toString('utf8');
    const serverName = target.hostname.replace(/^\[|\]$/g, '');
    const headers = {
      host: target.host,
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(review),
      accept: 'application/json, */*',
      'user-agent': 'kube-apiserver-admission',
    };
    try {
      const endpoint: Endpoint =
        url === undefined
          ? this.endpointOf(namespace, name, port)
          : { authority: target.host, connect: (closing) => dial(serverName, Number(target.port || 443), closing) };
      const destination: Destination = {
        key: `${endpoint.authority} ${serverName} ${hash('sha256', ca)}`,
        connect: async (closing) =>
          secure(await endpoint.connect(closing), { host: serverName, ...(ca.trim() === '' ? {} : { ca }) }),
      };
      const options = { method: 'POST', path: target.pathname + target.search, headers, signal };
      const response = await this.connections.send(destination, options, review);
      const text = (await readBody(response, maximumBytes)).toString('utf8');
      if (response.statusCode === 200) return text;
      throw new WebhookError(
        `an error on the server (${goQuote(text.slice(0, maximumShown).trim())}) has prevented the request from succeeding`,
      );
    } catch (error) {
      if (error instanceof WebhookError) throw error;
      const reason = signal.aborted ? 'context deadline exceeded' : unreachableReason(error);
      // Go keeps the port of the Service, also if it is the default one.
      const shown =
        url === undefined ? String(target).replace(/^https:\/\/[^/]*/, `https://${host}:${port}`) : String(target);
      throw new WebhookError(`Post ${goQuote(shown)}: ${reason}`, { cause: error });
    }
  }

  onApplicationShutdown(): void {
    this.connections.destroy();
  }

  private endpointOf(namespace: string, name: string, port: number): Endpoint {
    const [endpoint] = this.backends.endpointsOf(namespace, name, port);
    if (endpoint === undefined) throw new WebhookError(`no endpoints available for service ${goQuote(name)}`);
    if (endpoint.isSimulated === true)
      throw new SimulatedWebhookError(`the pods of service ${goQuote(name)} are simulated`);
    return endpoint;
  }
}
