import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { resources } from '#api';
import { HttpConnection } from '#client';
import { administratorAccess } from '#cluster';
import { ApiError, decodeJson, hasReason, type Status } from '#machinery';
import { kubeconfig } from '#pki';
import { type ClusterInMemory } from './in-memory-cluster';
import { type ServiceAccountRef } from './options';

/** Tests advance the clock, and a token must outlast that. */
const TOKEN_SECONDS = 10 * 365 * 86_400;
const REQUEST_CHANNELS = ['http.server.request.start', 'http.server.response.finish'];

/** The ways to reach a test cluster's API over HTTPS. */
export class ApiAccess {
  readonly server: string;
  readonly port: number;
  /** Of the administrator. */
  readonly kubeconfig: string;
  /** The administrator's options for TLS. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly key: string };
  /** Of the administrator. */
  readonly connection: HttpConnection;

  constructor(private readonly parts: ClusterInMemory) {
    const { pki, cluster } = parts;
    const { certificatePem: cert, keyPem: key } = pki.certificates.admin;
    this.server = cluster.server;
    this.port = Number(new URL(this.server).port);
    this.kubeconfig = kubeconfig(administratorAccess(pki, this.server));
    this.tls = { ca: pki.ca.certificatePem, cert, key };
    this.connection = new HttpConnection({ server: this.server, ...this.tls, userAgent: 'nestor-testing' });
    for (const channel of REQUEST_CHANNELS) subscribe(channel, this.onRequest);
  }

  /** A kubeconfig with a token, for the API server or a proxy in front of it. */
  kubeconfigWith(token: string, namespace: string | undefined, server = this.server): string {
    return kubeconfig({ server, caPem: this.tls.ca, credentials: { token }, namespace });
  }

  async tokenOf({ name, namespace = 'default' }: ServiceAccountRef): Promise<string> {
    const { client, quiescence } = this.parts;
    const spec = { expirationSeconds: TOKEN_SECONDS };
    const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec };
    // A new namespace gets its ServiceAccount `default` from a controller.
    await quiescence.settle();
    try {
      const { status } = await client.createSubresource<object, { status: { token: string } }>(
        resources.serviceAccounts,
        { namespace, name },
        'token',
        request,
      );
      return status.token;
    } catch (error) {
      if (!hasReason(error, 'NotFound')) throw error;
      throw new Error(`there is no ServiceAccount ${namespace}/${name}: apply it first`, { cause: error });
    }
  }

  /** Reads a response as it is, even if it looks like JSON. */
  async readText(path: string): Promise<string> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      get(this.server + path, { ...this.tls, agent: false }, resolve).on('error', reject);
    });
    const body = await text(response);
    if (response.statusCode !== 200) throw new ApiError(decodeJson(body) as unknown as Status);
    return body;
  }

  close(): Promise<void> {
    for (const channel of REQUEST_CHANNELS) unsubscribe(channel, this.onRequest);
    return this.connection.close();
  }

  private readonly onRequest = (message: unknown): void => {
    if ((message as { socket?: Socket }).socket?.localPort === this.port) this.parts.quiescence.requested();
  };
}
