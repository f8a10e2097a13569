import { type DynamicModule, Module, type ModuleMetadata } from '@nestjs/common';
import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { CacheFeed } from '../../core/cache/cache-feed';
import { ChangeLog } from '../changes/change-log';
import { ChangesModule } from '../changes/changes.module';
import { type GatewayConfig } from '../../config';
import { CLOCK, CONFIG, RANDOM, STORE } from '../../core/core.module';
import { LeasePool } from '../lease-pool';
import { ObjectStorage } from '../object-storage';
import { type Admission } from './admission-request';
import { ReaderModule } from './reader.module';
import { type ReservationsOf, Writer } from './writer';

export const ADMISSION = Symbol('Admission');
export const RESERVATIONS = Symbol('ReservationsOf');

/** Writes of objects. */
@Module({})
export class RegistryModule {
  /** @param imports modules that provide `ADMISSION` and `RESERVATIONS`, which themselves read objects */
  static with(...imports: NonNullable<ModuleMetadata['imports']>): DynamicModule {
    return {
      module: RegistryModule,
      global: true,
      imports: [ReaderModule, ChangesModule, ...imports],
      providers: [
        {
          provide: ObjectStorage,
          inject: [STORE, CacheFeed, CLOCK, ChangeLog, CONFIG],
          useFactory: (
            store: KeyValueStore,
            feed: CacheFeed,
            clock: Clock,
            changes: ChangeLog,
            { encryption }: GatewayConfig,
          ) => new ObjectStorage(store, feed, new LeasePool(store, clock), changes, encryption !== undefined),
        },
        {
          provide: Writer,
          inject: [ObjectStorage, ADMISSION, CLOCK, RANDOM, RESERVATIONS, CONFIG],
          useFactory: (
            storage: ObjectStorage,
            admission: Admission,
            clock: Clock,
            random: () => number,
            reservationsOf: ReservationsOf,
            { featureGates = new Set(), eventTtlMs }: GatewayConfig,
          ) => new Writer(storage, admission, clock, random, reservationsOf, featureGates, eventTtlMs),
        },
      ],
      exports: [Writer, ReaderModule],
    };
  }
}
