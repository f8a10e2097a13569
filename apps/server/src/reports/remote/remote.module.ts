import { Module } from '@nestjs/common';
import { locationOptionsOf } from '../../backups/open-location';
import { DisksController, MachineFolders } from '../../machine/disks/disks.controller';
import { LocalServer } from '../../machine/local-server';
import { ActionsService } from './actions.service';
import { RemoteController } from './remote.controller';
import { ReportsService } from './reports.service';

function findFolders(local: LocalServer): MachineFolders {
  const { location } = locationOptionsOf(local);
  return {
    root: local.directory.root,
    node: local.self.name,
    backups: location.includes('://') ? undefined : location,
  };
}

@Module({
  controllers: [DisksController, RemoteController],
  providers: [
    ActionsService,
    ReportsService,
    { provide: MachineFolders, useFactory: findFolders, inject: [LocalServer] },
  ],
})
export class RemoteModule {}
