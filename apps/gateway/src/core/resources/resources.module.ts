import { Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { CacheFeed } from '../cache/cache-feed';
import { CLOCK, LOGGER, STORE } from '../core.module';
import { ResourceTable } from './resource-table';

/** The served resources and their caches, which are loaded before anything else is created. */
@Module({
  providers: [
    {
      provide: CacheFeed,
      inject: [STORE, CLOCK, LOGGER],
      useFactory: (store: KeyValueStore, clock: Clock, logger: Logger) => new CacheFeed(store, clock, logger),
    },
    {
      provide: ResourceTable,
      inject: [CacheFeed],
      useFactory: async (feed: CacheFeed) => {
        const table = new ResourceTable(feed);
        await feed.start();
        return table;
      },
    },
  ],
  exports: [CacheFeed, ResourceTable],
})
export class ResourcesModule implements OnApplicationShutdown {
  constructor(@Inject(CacheFeed) private readonly feed: CacheFeed) {}

  onApplicationShutdown(): void {
    this.feed.stop();
  }
}
