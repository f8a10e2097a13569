import http, { type ClientRequest, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { pipeline, type Duplex, type Readable } from 'node:stream';
import { type APIService } from '#api';
import { type DeepReadonly, internalError } from '#machinery';
import { type GatewayConfig } from '../../config';
import {
  type Backend,
  maximumHeaderBytes,
  secure,
  type TlsOptions,
  unreachable,
  unreachableReason,
} from '../proxy/backend';
import { type Backends } from '../proxy/backends';
import { ConnectionPool } from '../proxy/connection-pool';

export interface ServerRequest {
  readonly method: string;
  /** Encoded, with the query. */
  readonly path: string;
  /** With `content-length` or `transfer-encoding` if there is a body. */
  readonly headers: OutgoingHttpHeaders;
  readonly body?: Readable;
  readonly signal: AbortSignal;
}

/** Methods whose requests may be repeated. */
const repeatable = new Set(['GET', 'HEAD', 'OPTIONS']);

/** Sends requests to the extension API server behind an APIService, over TLS. Connections of reads are reused. */
export class ExtensionServer {
  private readonly connections = new ConnectionPool();

  constructor(
    /** With `spec.service`. */
    private readonly apiService: DeepReadonly<APIService>,
    private readonly backends: Pick<Backends, 'endpointsOf'>,
    private readonly frontProxy: GatewayConfig['frontProxy'],
  ) {}

  /** The ready endpoints of the Service, in random order. @throws ServiceUnavailable if there are none */
  endpoints(): readonly Backend[] {
    const { namespace = '', name = '', port = 443 } = this.apiService.spec?.service ?? {};
    return this.backends.endpointsOf(namespace, name, port);
  }

  /** Whether all ready endpoints are pods that run no program. @throws ServiceUnavailable if there are none */
  isSimulated(): boolean {
    return this.endpoints().every(({ isSimulated }) => isSimulated === true);
  }

  /**
   * Sends a request to an endpoint. Redirects are not followed. Resolves when the headers of the response arrive.
   * @throws ServiceUnavailable if the server cannot be reached, InternalError if `caBundle` is unreadable
   */
  async send(request: ServerRequest, endpoint = this.endpoints()[0]!): Promise<IncomingMessage> {
    const { method, body } = request;
    if (!repeatable.has(method) || body !== undefined) return responseTo(await this.openAlone(request, endpoint), body);
    const destination = { key: endpoint.authority, connect: (signal: AbortSignal) => this.connect(endpoint, signal) };
    try {
      return await this.connections.send(destination, optionsOf(request, endpoint));
    } catch (error) {
      throw unreachable(unreachableReason(error));
    }
  }

  /** Opens an encrypted connection for one request. */
  async connect(endpoint: Backend, signal: AbortSignal): Promise<Duplex> {
    const options = this.tlsOptions();
    return secure(await endpoint.connect(signal), options);
  }

  /** Closes idle connections, and the others when their requests end. */
  retire(): void {
    this.connections.retire();
  }

  /** Closes the connections that `send` reuses. */
  close(): void {
    this.connections.destroy();
  }

  private async openAlone(request: ServerRequest, endpoint: Backend): Promise<ClientRequest> {
    const socket = await this.connect(endpoint, request.signal);
    return http.request({
      ...optionsOf(request, endpoint),
      createConnection: () => socket,
      maxHeaderSize: maximumHeaderBytes,
    });
  }

  private tlsOptions(): TlsOptions {
    const { service, caBundle = '', insecureSkipTLSVerify = false } = this.apiService.spec ?? {};
    const ca = Buffer.from(caBundle, 'base64').toString('utf8');
    if (ca !== '' && !ca.includes('-----BEGIN CERTIFICATE-----')) {
      throw internalError('unable to load root certificates: unable to parse bytes as PEM block');
    }
    const pair = this.frontProxy?.keyPair();
    return {
      host: `${service?.name ?? ''}.${service?.namespace ?? ''}.svc`,
      rejectUnauthorized: !insecureSkipTLSVerify,
      ...(ca === '' ? {} : { ca }),
      ...(pair === undefined ? {} : { cert: pair.certificatePem, key: pair.keyPem }),
    };
  }
}

function optionsOf(
  { method, path, headers, signal }: ServerRequest,
  { authority }: Backend,
): http.RequestOptions & { signal: AbortSignal } {
  return { method, path, signal, headers: { ...headers, host: authority } };
}

function responseTo(outgoing: ClientRequest, body?: Readable): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    outgoing.once('response', resolve);
    outgoing.on('error', (error) => reject(unreachable(unreachableReason(error))));
    // Errors while sending show up as a missing or failed response.
    if (body === undefined) outgoing.end();
    else pipeline(body, outgoing, () => undefined);
  });
}
