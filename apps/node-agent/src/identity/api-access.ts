import { type ClosableObjectClient, type ObjectClient, createHttpClient } from '#client';
import { ApiError, type Clock } from '#machinery';
import { type KeyPair } from '#pki';

/** How a client authenticates. */
export type Credentials = { readonly token: string } | KeyPair;

/**
 * Creates a client with its own connection. Connections are not shared, because each is authenticated with the
 * credentials that it was opened with.
 */
export type Connect = (server: string, caPem: string, credentials: Credentials) => ClosableObjectClient;

export interface HttpConnectOptions {
  readonly clock: Clock;
  readonly random: () => number;
}

export function httpConnect({ clock, random }: HttpConnectOptions): Connect {
  return (server, ca, credentials) =>
    createHttpClient({
      server,
      ca,
      clock,
      random,
      connections: 1,
      isShortLived: true,
      userAgent: 'kubelet/v1.36.2',
      ...('token' in credentials
        ? { token: credentials.token }
        : { cert: credentials.certificatePem, key: credentials.keyPem }),
    });
}

/** Calls one of several API servers, beginning with the last one that responded. */
export class ApiAccess {
  private preferred = 0;

  constructor(
    /** Read for each call, since servers join and leave. */
    private readonly cluster: { readonly servers: readonly string[] },
    private readonly trusted: { readonly caPem: string },
    private readonly connect: Connect,
  ) {
    if (cluster.servers.length === 0) throw new Error('no API server is configured');
  }

  /**
   * Tries one server after the other until one responds. Rejects with its error response, or with the last failure if no
   * server responds.
   */
  async call<T>(credentials: Credentials, use: (client: ObjectClient) => Promise<T>): Promise<T> {
    const { servers } = this.cluster;
    let failure: unknown;
    for (let tried = 0; tried < servers.length; tried++) {
      const index = (this.preferred + tried) % servers.length;
      const client = this.connect(servers[index] ?? '', this.trusted.caPem, credentials);
      try {
        const result = await use(client);
        this.preferred = index;
        return result;
      } catch (error) {
        if (!isRetryable(error)) throw error;
        failure = error;
      } finally {
        await client.close();
      }
    }
    throw failure;
  }
}

/**
 * Whether the server is unreachable, overloaded or failing, so that another server, or a later attempt, may succeed.
 */
export function isRetryable(error: unknown): boolean {
  return !(error instanceof ApiError) || error.code >= 500 || error.code === 429;
}
