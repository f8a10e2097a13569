import { type IncomingMessage, type Server, STATUS_CODES } from 'node:http';
import { connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { HttpAdapterHost } from '@nestjs/core';
import { dashboardTunnelPath } from '#servers-api/operations';
import { identifyCaller } from '../api/caller.guard';
import { OptionalServices } from '../processes/optional-services';

/** Half of the supervisor's connections stay free for its other work. */
const MAX_TUNNELS = 128;

/** Connects gateways to this server's dashboard, which listens on loopback. Upgrade requests pass neither Nest's routes nor its guards. */
@Injectable()
export class DashboardTunnels implements OnModuleInit {
  private open = 0;

  constructor(
    private readonly adapterHost: HttpAdapterHost,
    private readonly services: OptionalServices,
  ) {}

  onModuleInit(): void {
    const server = this.adapterHost.httpAdapter.getHttpServer() as Server;
    server.on('upgrade', (request, caller, head) => this.accept(request, caller, head));
  }

  private accept(request: IncomingMessage, caller: Duplex, head: Buffer): void {
    const refuse = (status: number, message: string): void =>
      void caller.end(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n${message}`, () =>
        caller.destroy(),
      );
    caller.on('error', () => caller.destroy());
    if (!identifyCaller(request).isAdministrator)
      return refuse(403, "this request needs an administrator's certificate");
    if (request.url !== dashboardTunnelPath) return refuse(404, `only ${dashboardTunnelPath} switches protocols`);
    if (this.open >= MAX_TUNNELS) return refuse(429, `${MAX_TUNNELS} connections to the dashboard are open`);
    const { url } = this.services.report().dashboard ?? {};
    if (url === undefined)
      return refuse(503, 'the dashboard no longer runs on this server; run nestor dashboard again');
    const [, host, port] = /^https:\/\/\[?(.*?)]?:(\d+)$/.exec(url) ?? [];
    const dashboard = connect({ host, port: Number(port), noDelay: true });
    const onError = ({ code }: NodeJS.ErrnoException): void =>
      refuse(503, `connecting to the dashboard failed: ${code}`);
    this.open++;
    caller.once('close', () => {
      this.open--;
      dashboard.destroy();
    });
    dashboard.once('error', onError).once('connect', () => {
      caller.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n');
      dashboard.off('error', onError).write(head);
      caller.pipe(dashboard);
      pipeline(dashboard, caller, () => caller.destroy());
    });
  }
}
