import { type Readable } from 'node:stream';
import { Controller } from '@nestjs/common';
import { type Problem } from '#diagnosis';
import { type BackupList, type Caller, type ServerList, type VolumeList } from '#servers-api';
import { type ActionRequest, operations } from '#servers-api/operations';
import { Operation } from '../../machine/api/operation';
import { ActionsService } from './actions.service';
import { ReportsService } from './reports.service';
import { backupsOfNamespace, isOwnData } from './views';

/** Serves the requests of the servers' API, which a gateway has authorized. */
@Controller()
export class RemoteController {
  constructor(
    private readonly reports: ReportsService,
    private readonly actions: ActionsService,
  ) {}

  @Operation(operations.remote.servers)
  servers(): Promise<ServerList> {
    return this.reports.servers.get();
  }

  @Operation(operations.remote.problems)
  problems(): Promise<readonly Problem[]> {
    return this.reports.problems.get();
  }

  @Operation(operations.remote.backups)
  async backups(caller: Caller): Promise<BackupList> {
    const all = await this.reports.backups.get();
    return caller.namespace === '' ? all : backupsOfNamespace(all, await this.reports.readScope(caller));
  }

  @Operation(operations.remote.volumes)
  async volumes(caller: Caller): Promise<VolumeList> {
    const [all, scope] = await Promise.all([this.reports.volumes.get(), this.reports.readScope(caller)]);
    if (scope.namespace === '') return all;
    return {
      items: all.items.filter(({ claim }) => claim.startsWith(`${scope.namespace}/`)),
      unclaimed: all.unclaimed.filter((data) => isOwnData(data, scope)),
      retentionMs: all.retentionMs,
    };
  }

  @Operation(operations.remote.act)
  act(request: ActionRequest): Promise<Readable> {
    return this.actions.start(request);
  }
}
