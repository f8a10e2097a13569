import { Controller, type DynamicModule, Inject, Module, type OnApplicationBootstrap } from '@nestjs/common';
import { createProblem, formatProblemLine, machineRef, type Problem } from '#diagnosis';
import { type Lineage, type LogEnd, operations, type ServerStatus } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { Operation } from '../../machine/api/operation';
import { FirewallService } from '../../machine/firewall/firewall.service';
import { LocalServer, LOGGER } from '../../machine/local-server';
import { MachineModule } from '../../machine/machine.module';
import { serverStatus } from '../../machine/processes/server-status';
import { readLogEnd, readOwnLineage } from './lineage';

@Controller()
class SupersededController implements OnApplicationBootstrap {
  private readonly problem: Problem;

  constructor(
    private readonly local: LocalServer,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    const { survivor, time } = local.self.recoveries!.at(-1)!;
    const { name } = local.self;
    const params = { recoveredOn: survivor.name, time, repairedServer: name };
    this.problem = createProblem('server-stood-down', machineRef(name), params);
  }

  onApplicationBootstrap(): void {
    this.logger.error(formatProblemLine(this.problem));
  }

  @Operation(operations.supervisor.status)
  status(): Promise<ServerStatus> {
    const membership = { status: () => ({ lines: [], problems: [this.problem] }) };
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
