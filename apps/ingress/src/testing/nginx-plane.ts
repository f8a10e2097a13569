import { spawnSync } from 'node:child_process';
import { delay, systemClock } from '#machinery';
import { NginxDataPlane } from '../nginx/nginx-data-plane';
import { canServe } from '../nginx/plan';
import { command, type NginxProgram, readBuild, searchPath } from '../nginx/program';
import { DataPlane } from '../proxy/data-plane';
import { type FailedPorts, type RoutingTable } from '../table/routing-table';

const ports = [80, 443];
const program = installedNginx();

/** Whether an nginx is installed that the ingress can use. */
export const hasNginx = program !== undefined;

/** Applies each table completely, so that nginx responds to all requests that it can. */
export class SettledNginx extends NginxDataPlane {
  private isOver = false;

  constructor([config, dependencies]: ConstructorParameters<typeof DataPlane>, leaveMs = 0) {
    if (program === undefined) throw new Error('nginx is not installed');
    super(config, dependencies, { program, ports, settleMs: 0, leaveMs });
  }

  override stop(): Promise<void> {
    this.isOver = true;
    return super.stop();
  }

  override async apply(table: RoutingTable): Promise<FailedPorts> {
    const failed = await super.apply(table);
    while (!this.isOver && !this.isCurrent && ports.some((port) => canServe(port, table))) await delay(systemClock, 5);
    return failed;
  }
}

/** Both data planes, or only the built-in one without a suitable nginx. */
export const planes = [
  ['the built-in proxy', (...options: ConstructorParameters<typeof DataPlane>) => new DataPlane(...options)],
  ...(program === undefined
    ? []
    : [['nginx', (...options: ConstructorParameters<typeof DataPlane>) => new SettledNginx(options)] as const]),
] as const;

function installedNginx(): NginxProgram | undefined {
  const { stderr, error } = spawnSync(command, ['-V'], { encoding: 'utf8', env: { PATH: searchPath } });
  try {
    return error === undefined ? readBuild(stderr) : undefined;
  } catch {
    // For example, it is older than 1.22.
    return undefined;
  }
}
