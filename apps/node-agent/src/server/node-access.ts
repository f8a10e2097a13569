import { type IncomingMessage } from 'node:http';
import { type TLSSocket } from 'node:tls';
import { Inject, Injectable } from '@nestjs/common';
import { type UserInfo } from '#api';
import { ApiError, type DeepReadonly } from '#machinery';
import { identityOf } from '#pki';
import { DelegatedAccess } from '#serving/access';
import { type NodeConfig } from '../config';
import { CONFIG } from '../tokens';
import { HttpFailure } from './http-failure';

const verbs: Readonly<Record<string, string>> = {
  POST: 'create',
  GET: 'get',
  PUT: 'update',
  PATCH: 'patch',
  DELETE: 'delete',
};

/** The subresources of `nodes` by the first step of the path, as the kubelet has them (KEP-2862). One of them suffices. */
const subresources: Readonly<Record<string, readonly string[]>> = {
  checkpoint: ['checkpoint'],
  configz: ['configz', 'proxy'],
  flagz: ['configz'],
  healthz: ['healthz', 'proxy'],
  logs: ['log'],
  metrics: ['metrics'],
  pods: ['pods', 'proxy'],
  runningpods: ['pods', 'proxy'],
  stats: ['stats'],
  statusz: ['statusz'],
};

/**
 * Who may use the node's server: gateways do everything. The API decides about other clients, which have a certificate
 * of the cluster's CA or a bearer token.
 */
@Injectable()
export class NodeAccess {
  constructor(
    @Inject(CONFIG) private readonly config: Pick<NodeConfig, 'nodeName' | 'server'>,
    @Inject(DelegatedAccess) private readonly access: Pick<DelegatedAccess, 'authenticate' | 'isAllowed'>,
  ) {}

  /** Admits a request that only reads, or changes something, as its method says. Rejects with HttpFailure. */
  admit(request: IncomingMessage): Promise<void> {
    return this.check(request, verbs[request.method ?? ''] ?? '');
  }

  /**
   * Admits a stream. It runs commands or reaches ports of pods, so it requires `create`, like `pods/exec` in the API,
   * although WebSockets begin with GET.
   */
  admitStream(request: IncomingMessage): Promise<void> {
    return this.check(request, 'create');
  }

  private async check(request: IncomingMessage, verb: string): Promise<void> {
    const { server, nodeName } = this.config;
    const client = certificateUser(request.socket as TLSSocket);
    if (client !== undefined && (server?.allowedClients?.includes(client.username) ?? true)) return;
    const user = client ?? (await this.authenticate(request));
    const [, step = ''] = new URL(request.url ?? '/', 'http://node').pathname.split('/');
    const wanted = (Object.hasOwn(subresources, step) ? subresources[step] : undefined) ?? ['proxy'];
    const who = `user=${user.username ?? ''}, verb=${verb}, resource=nodes`;
    for (const subresource of wanted) {
      const resourceAttributes = { verb, version: 'v1', resource: 'nodes', subresource, name: nodeName };
      const isAllowed = await this.access.isAllowed(user, { resourceAttributes }).catch((error: unknown) => {
        if (error instanceof ApiError && error.code === 429) throw new HttpFailure(429, error.message);
        throw new HttpFailure(500, `Authorization error (${who}, subresource=${subresource})`);
      });
      if (isAllowed) return;
    }
    throw new HttpFailure(403, `Forbidden (${who}, subresource(s)=[${wanted.join(' ')}])`);
  }

  private async authenticate(request: IncomingMessage): Promise<DeepReadonly<UserInfo>> {
    try {
      return await this.access.authenticate(request);
    } catch (error) {
      throw error instanceof ApiError ? new HttpFailure(error.code, error.message) : error;
    }
  }
}

/** The user of a verified client certificate. */
export function certificateUser(socket: TLSSocket): { username: string; groups: string[] } | undefined {
  // A resumed session without a certificate counts as authorized, too.
  const certificate = socket.authorized ? socket.getPeerX509Certificate() : undefined;
  if (certificate === undefined) return undefined;
  const { commonName, organizations } = identityOf(certificate.raw);
  return commonName === '' ? undefined : { username: commonName, groups: [...organizations, 'system:authenticated'] };
}
