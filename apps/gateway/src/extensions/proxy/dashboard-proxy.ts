import { type Duplex } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { badRequest, genericServerResponse } from '#machinery';
import { dashboardTunnelPath, operations } from '#servers-api/operations';
import { dashboardPath } from '../../auth/authz/team-authorizer';
import { type GatewayConfig } from '../../config';
import { type ApiRequest } from '../../core/request/api-request';
import { type PathRoute } from '../../core/request/path-route';
import { readServerUrls } from '../../core/server-urls';
import { CONFIG } from '../../core/tokens';
import { type Backend, dial, secure } from './backend';
import { forward, forwardUpgrade, type Passage } from './forward';

/**
 * Passes the requests of `nestor dashboard` on other machines to the supervisors of `nestor server`. A POST starts the dashboard, and names
 * its server. An upgrade with `?server=<address>` becomes a connection to the dashboard on that server.
 */
@Injectable()
export class DashboardProxy {
  constructor(@Inject(CONFIG) private readonly config: GatewayConfig) {}

  readonly route: PathRoute = async (request) => {
    if (request.path !== dashboardPath) return undefined;
    if (request.method !== 'POST') throw genericServerResponse(405);
    return forward(passageTo(`/${operations.dashboard.start.path}`, request), await findSupervisor(this.config, null));
  };

  /** Resolves when the connection ends. */
  async upgrade(request: ApiRequest, client: Duplex, head: Buffer): Promise<void> {
    const supervisor = await findSupervisor(this.config, request.query.get('server'));
    await forwardUpgrade(passageTo(dashboardTunnelPath, request), supervisor, client, head);
  }
}

/** @param address null selects this server */
export async function findSupervisor({ supervisors, agents }: GatewayConfig, address: string | null): Promise<Backend> {
  if (supervisors === undefined || agents === undefined) throw genericServerResponse(404);
  const urls = (await readServerUrls(supervisors.file, supervisors.own)).map((url) => new URL(url));
  const url = urls.find(({ hostname }) => address === null || hostname === address);
  if (url === undefined) throw badRequest(`the cluster has no server at ${address}`);
  const { certificatePem: cert, keyPem: key, caPem: ca } = agents();
  const { hostname: host, port } = url;
  const connect: Backend['connect'] = async (signal) =>
    secure(await dial(host, Number(port), signal), { host, ca, cert, key });
  return { scheme: 'https', authority: url.host, connect };
}

/** Supervisors take the gateway for an administrator, so the client must have no say in the URL. */
function passageTo(path: string, { method, wire, signal }: ApiRequest): Passage {
  if (wire === undefined) throw badRequest('requests for the dashboard need an HTTP connection');
  return { method, path, place: { prefix: '', hosts: [] }, wire: { ...wire, query: '' }, signal };
}
