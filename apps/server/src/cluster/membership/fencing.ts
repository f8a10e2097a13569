import { Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type ServerAddress } from '#cluster';
import { createProblem, machineRef, type Problem } from '#diagnosis';
import { scaleTimeout } from '#machinery';
import { type Lineage } from '#servers-api/operations';
import { killComponents } from '../../machine/kill-components';
import { Lifetime } from '../../machine/lifetime';
import { LocalServer } from '../../machine/local-server';
import { type ModuleStatus } from '../../machine/module-status';
import { ServerList } from '../../machine/server-list';
import { ProcessGroup } from '../../machine/processes/process-group';
import { compareRecoveries, exchangeLineage, readOwnLineage, yieldToNewer } from './lineage';

const HEALTHY_MS = 30_000;
/** While a server is unreachable, it may have been recovered behind a partition that can end at any time. */
const DEGRADED_MS = scaleTimeout(2_000);

/** Exchanges lineages with the current and the former servers, and makes this server stand down if a recovery has left it out. */
@Injectable()
export class ServerFencing implements OnApplicationBootstrap {
  private responses: readonly (ServerAddress & Lineage)[] = [];

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly processes: ProcessGroup,
    private readonly lifetime: Lifetime,
  ) {}

  onApplicationBootstrap(): void {
    this.lifetime.repeat({ name: 'recovery-check', pauseMs: () => this.choosePause(), run: () => this.exchange() });
  }

  status(): ModuleStatus {
    const lines: string[] = [];
    const problems: Problem[] = [];
    const { self } = this.local;
    for (const { name, recoveries, needsRepair, isLegacy } of this.responses) {
      const order = compareRecoveries(recoveries, self.recoveries);
      if (needsRepair && !this.isCurrent(name)) {
        lines.push(`The former server ${name} has stood down; to rejoin, run nestor server repair on it`);
      } else if (order === 'diverged' && !this.isCurrent(name)) {
        // The last response of a server that has rejoined may still be from before its repair.
        problems.push(
          createProblem('server-diverged', machineRef(name), { machine: name, sourceAddress: self.address }),
        );
      } else if (isLegacy && order === 'older') {
        problems.push(createProblem('server-too-old', machineRef(name), {}));
      }
    }
    return { lines, problems };
  }

  /** @returns this server's lineage */
  async receive(other: Lineage): Promise<Lineage> {
    if (await yieldToNewer(this.local, other)) {
      const removals = this.processes.names().map((name) => this.processes.remove(name));
      killComponents(this.local.directory, process.pid);
      this.lifetime.end('restart');
      await Promise.all(removals);
    }
    return readOwnLineage(this.local);
  }

  private choosePause(): number {
    const responding = this.responses.filter(({ name }) => this.isCurrent(name)).length;
    return responding < this.servers.current().length - 1 ? DEGRADED_MS : HEALTHY_MS;
  }

  private async exchange(): Promise<void> {
    const current = this.servers.current();
    // Former servers cannot ask if they do not know the addresses of the current ones.
    const former = (this.local.self.recoveries ?? []).flatMap(({ dropped }) => dropped);
    const others = new Map([...former, ...current].map((server) => [server.address, server]));
    others.delete(this.local.self.address);
    const responses = [...others.values()].map(async (server) => {
      const other = await exchangeLineage(this.local, server.address, { signal: this.lifetime.signal });
      if (other instanceof Error) return [];
      await this.receive(other);
      return [{ ...server, ...other }];
    });
    this.responses = (await Promise.all(responses)).flat();
  }

  private isCurrent(name: string): boolean {
    return this.servers.current().some((server) => server.name === name);
  }
}
