import { type IncomingMessage } from 'node:http';
import { type Duplex } from 'node:stream';
import { Inject, Injectable } from '@nestjs/common';
import { resources } from '#api';
import { genericServerResponse } from '#machinery';
import { type Logger } from '#telemetry';
import { AdmissionChain } from '../../admission/admission';
import { admitConnection } from '../../admission/connect';
import { ApiServer, statusOf } from '../../api/api-server';
import { attributesOf } from '../../auth/authz/attributes';
import { type ApiRequest } from '../../core/request/api-request';
import { infoOf } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { LOGGER } from '../../core/tokens';
import { dashboardPath } from '../../auth/authz/team-authorizer';
import { Aggregator } from '../../extensions/aggregation/aggregator';
import { DashboardProxy } from '../../extensions/proxy/dashboard-proxy';
import { ProxyHandler } from '../../extensions/proxy/proxy-handler';
import { isWebSocket, refusal, type Upgrade } from '../streams/negotiate';
import { isStreamed, PodStreams } from '../streams/pod-streams';
import { type HttpAdapter } from './http-adapter';
import { respondByWebSocket } from './websocket-response';

const switchingProtocols = 101;

/** Checks upgrade requests and passes them to their handlers. */
@Injectable()
export class UpgradeProxy {
  private readonly open = new Set<Duplex>();

  constructor(
    private readonly api: ApiServer,
    private readonly table: ResourceTable,
    private readonly pods: PodStreams,
    private readonly proxy: ProxyHandler,
    private readonly dashboard: DashboardProxy,
    private readonly aggregator: Aggregator,
    private readonly admission: AdmissionChain,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** Handles an upgrade request and its connection. Never throws. */
  handle(http: HttpAdapter, incoming: IncomingMessage, client: Duplex, head: Buffer): void {
    // An error closes the socket, and the other side notices that.
    client.on('error', () => client.destroy());
    const gone = new AbortController();
    this.open.add(client);
    const audit = http.follow(incoming, incoming.url ?? '/');
    // One listener, because SPDY adds several, and Node warns of more than ten.
    client.once('close', () => {
      gone.abort();
      this.open.delete(client);
      audit?.end(switchingProtocols);
    });
    http
      .toRequest(incoming, incoming.url ?? '/', gone, audit)
      .then((request) => this.connect(http, request, { incoming, client, head }))
      .then(() => audit?.start(switchingProtocols))
      .catch((error: unknown) => {
        audit?.fail(error);
        audit?.end(statusOf(error).code);
        this.refuse(client, error);
      });
  }

  /** Closes all streams. */
  stop(): void {
    for (const socket of this.open) socket.destroy();
  }

  private async connect(http: HttpAdapter, request: ApiRequest, upgrade: Upgrade): Promise<void> {
    const info = infoOf(request);
    const attributes = attributesOf(request.user, info, request.query);
    this.api.authorize(attributes, request.audit);
    if (request.path === dashboardPath) return this.dashboard.upgrade(request, upgrade.client, upgrade.head);
    const remote = this.aggregator.upgrade(request, upgrade.client, upgrade.head);
    if (remote !== undefined) return remote;
    const resource = this.table.find(info.group, info.version, info.resource);
    if (info.subresource === 'proxy' && resource?.hasSubresource('proxy')) {
      await admitConnection(this.admission, request, info, resource);
      return this.proxy.upgrade(request, info, resource, upgrade.client, upgrade.head);
    }
    if (resource?.definition === resources.pods && isStreamed(info.subresource)) {
      // WebSocket handshakes always use GET, but these requests create a process or a connection (KEP-4006).
      if (info.verb === 'get') this.api.authorize({ ...attributes, verb: 'create' });
      const { query } = await admitConnection(this.admission, request, info, resource);
      return this.pods.connect(upgrade, info, info.subresource, query, request.user.groups);
    }
    if (!isWebSocket(upgrade.incoming) || (info.subresource !== 'log' && info.verb !== 'watch'))
      throw genericServerResponse(404);
    await respondByWebSocket(upgrade, await this.api.handle(request), http.renderOptions(request));
  }

  private refuse(client: Duplex, error: unknown): void {
    const { code, body } = statusOf(error);
    if (code === 500) this.logger.warn({ err: error }, 'cannot open a stream');
    client.end(refusal(code, body as object));
  }
}
