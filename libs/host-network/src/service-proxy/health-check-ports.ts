import { once } from 'node:events';
import http from 'node:http';
import { type HealthCheck } from '#network';
import { type Logger } from '#telemetry';

interface Open {
  readonly server: http.Server;
  check: HealthCheck;
}

/** Responds to the health checks of external load balancers, as kube-proxy does: 200 if the host has endpoints of the Service, else 503. */
export class HealthCheckPorts {
  /** By port. */
  private readonly open = new Map<number, Open>();
  private isStopped = false;

  constructor(
    private readonly logger: Logger,
    private readonly listenHost: string,
  ) {}

  /** Opens and closes ports to match `checks`. Resolves to those that another process uses; every call retries them. */
  async update(checks: readonly HealthCheck[]): Promise<string[]> {
    const wanted = new Map(checks.map((check) => [check.port, check]));
    for (const [port, { server }] of this.open) if (!wanted.has(port)) this.close(port, server);
    const taken: string[] = [];
    for (const [port, check] of wanted) {
      const known = this.open.get(port);
      if (known !== undefined) known.check = check;
      else if (!(await this.listen(check))) taken.push(`tcp/${port}`);
    }
    return taken;
  }

  stop(): void {
    this.isStopped = true;
    for (const [port, { server }] of this.open) this.close(port, server);
  }

  private close(port: number, server: http.Server): void {
    server.close();
    server.closeAllConnections();
    this.open.delete(port);
  }

  /** @returns false if the port is in use */
  private async listen(check: HealthCheck): Promise<boolean> {
    const server = http.createServer((_, response) => respond(response, one.check));
    const one: Open = { server, check };
    try {
      await once(server.listen({ host: this.listenHost, port: check.port, exclusive: true }), 'listening');
    } catch (error) {
      this.logger.warn({ err: error, port: check.port }, 'a health check port cannot be opened');
      return false;
    }
    server.on('error', (error) => this.logger.warn({ err: error, port: check.port }, 'a health check port has failed'));
    this.open.set(check.port, one);
    if (this.isStopped) this.close(check.port, server);
    return true;
  }
}

function respond(response: http.ServerResponse, { namespace, name, localEndpoints }: HealthCheck): void {
  response.writeHead(localEndpoints > 0 ? 200 : 503, {
    'content-type': 'application/json',
    'x-content-type-options': 'nosniff',
    'x-load-balancing-endpoint-weight': String(localEndpoints),
  });
  response.end(JSON.stringify({ service: { namespace, name }, localEndpoints, serviceProxyHealthy: true }, null, '\t'));
}
