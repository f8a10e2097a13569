import { Module } from '@nestjs/common';
import { type Clock } from '#machinery';
import { CacheFeed } from '../core/cache/cache-feed';
import { CLOCK, RANDOM } from '../core/core.module';
import { Freshness } from '../storage/registry/freshness';
import { Reader } from '../storage/registry/reader';
import { Writer } from '../storage/registry/writer';
import { Patcher } from './patcher';
import { ResourceHandlers } from './resource-handlers';

/** The generic handlers, which serve all stored objects. */
@Module({
  providers: [
    {
      provide: ResourceHandlers,
      inject: [CacheFeed, Freshness, Reader, Writer, CLOCK, RANDOM],
      useFactory: (
        feed: CacheFeed,
        freshness: Freshness,
        reader: Reader,
        writer: Writer,
        clock: Clock,
        random: () => number,
      ) => {
        const patcher = new Patcher(() => clock.now());
        return new ResourceHandlers({ feed, freshness, reader, writer, patcher, clock, random });
      },
    },
  ],
  exports: [ResourceHandlers],
})
export class HandlersModule {}
