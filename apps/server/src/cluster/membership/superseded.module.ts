import { Controller, type DynamicModule, Inject, Module, type OnApplicationBootstrap } from '@nestjs/common';
import { type Lineage, type LogEnd, operations, type ServerStatus } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { Operation } from '../../machine/api/operation';
import { FirewallService } from '../../machine/firewall/firewall.service';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { MachineModule } from '../../machine/machine.module';
import { serverStatus } from '../../machine/processes/server-status';
import { readLogEnd, readOwnLineage } from './lineage';

const nextStep = 'run nestor server repair on it, to rejoin with its volumes';

@Controller()
class SupersededController implements OnApplicationBootstrap {
  private readonly problem: string;

  constructor(
    private readonly local: LocalServer,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    const { survivor, time } = local.self.recoveries!.at(-1)!;
    this.problem = `this server has stood down, because the cluster was recovered on ${survivor.name} at ${time}`;
  }

  onApplicationBootstrap(): void {
    this.logger.error(`${this.problem}. Next: ${nextStep}`);
  }

  @Operation(operations.supervisor.status)
  status(): Promise<ServerStatus> {
    const membership = { status: () => ({ lines: [], problems: [this.problem], nextStep }) };
    return serverStatus(this.local, Promise.resolve([]), { membership });
  }

  @Operation(operations.membership.logEnd)
  logEnd(): Promise<LogEnd> {
    return readLogEnd(this.local);
  }

  @Operation(operations.membership.lineage)
  lineage(): Lineage {
    return readOwnLineage(this.local);
  }
}

/** Replaces `ServerModule` on a server that a recovery has left out. It has no processes, no virtual address and no backups. */
@Module({ controllers: [SupersededController], providers: [FirewallService] })
export class SupersededModule {
  static forRoot(local: LocalServer, logger: Logger): DynamicModule {
    return { module: SupersededModule, imports: [MachineModule.forRoot(local, logger)] };
  }
}
