import { Module } from '@nestjs/common';
import { type KeyValueStore } from '#store';
import { CacheFeed } from '../../core/cache/cache-feed';
import { STORE } from '../../core/core.module';
import { ResourcesModule } from '../../core/resources/resources.module';
import { Freshness } from './freshness';
import { Reader } from './reader';

/** Reads of objects. It is separate from the writes, which need admission, which reads. */
@Module({
  imports: [ResourcesModule],
  providers: [
    {
      provide: Freshness,
      inject: [STORE, CacheFeed],
      useFactory: (store: KeyValueStore, feed: CacheFeed) => new Freshness(store, feed),
    },
    {
      provide: Reader,
      inject: [STORE, Freshness, CacheFeed],
      useFactory: (store: KeyValueStore, freshness: Freshness, feed: CacheFeed) =>
        new Reader(
          store,
          freshness,
          () => feed.revision,
          () => feed.compactedRevision,
        ),
    },
  ],
  exports: [Freshness, Reader, ResourcesModule],
})
export class ReaderModule {}
