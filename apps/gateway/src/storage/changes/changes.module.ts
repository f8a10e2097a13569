import { Module } from '@nestjs/common';
import { resources } from '#api';
import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { CLOCK, STORE } from '../../core/core.module';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { ChangeLog } from './change-log';

/** The log of changes for the dashboard. */
@Module({
  imports: [ResourcesModule],
  providers: [
    {
      provide: ChangeLog,
      inject: [STORE, CLOCK, ResourceTable],
      useFactory: (store: KeyValueStore, clock: Clock, table: ResourceTable) =>
        new ChangeLog(store, clock, (key) => table.require(resources.leases).cache.get(key)),
    },
  ],
  exports: [ChangeLog],
})
export class ChangesModule {}
