import { type Readable } from 'node:stream';
import { Body, Controller } from '@nestjs/common';
import { type Action, type BackupList, type Caller, type ServerList, type VolumeList } from '#servers-api';
import { Operation } from '../../machine/api/operation';
import { ActionsService } from './actions.service';
import { ReportsService } from './reports.service';
import { backupsOfNamespace, isOwnData } from './views';

/** Serves the requests of the servers' API, which a gateway has authorized and validated. */
@Controller('remote')
export class RemoteController {
  constructor(
    private readonly reports: ReportsService,
    private readonly actions: ActionsService,
  ) {}

  @Operation('servers')
  servers(): Promise<ServerList> {
    return this.reports.servers.get();
  }

  @Operation('backups')
  async backups(@Body() caller: Caller): Promise<BackupList> {
    const all = await this.reports.backups.get();
    return caller.namespace === '' ? all : backupsOfNamespace(all, await this.reports.readScope(caller));
  }

  @Operation('volumes')
  async volumes(@Body() caller: Caller): Promise<VolumeList> {
    const [all, scope] = await Promise.all([this.reports.volumes.get(), this.reports.readScope(caller)]);
    if (scope.namespace === '') return all;
    return {
      items: all.items.filter(({ claim }) => claim.startsWith(`${scope.namespace}/`)),
      unclaimed: all.unclaimed.filter((data) => isOwnData(data, scope)),
    };
  }

  @Operation('act')
  act(@Body() request: Action & Caller): Promise<Readable> {
    return this.actions.start(request);
  }
}
