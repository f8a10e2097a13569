import { Module } from '@nestjs/common';
import { ServiceAllocator } from './allocation/service-allocator';
import { ServiceCidrController } from './allocation/service-cidr-controller';
import { ServiceRanges } from './allocation/service-ranges';
import { ChangeLog } from './changes/change-log';
import { LeasePool } from './lease-pool';
import { ObjectStorage } from './object-storage';
import { Freshness } from './registry/freshness';
import { Reader } from './registry/reader';
import { RESERVATIONS } from './registry/writer';

/** Reads and stores objects. `Writer` is a provider of `ApiModule`, because it needs admission, which itself reads objects. */
@Module({
  providers: [
    ChangeLog,
    Freshness,
    LeasePool,
    ObjectStorage,
    Reader,
    ServiceCidrController,
    ServiceRanges,
    { provide: RESERVATIONS, useClass: ServiceAllocator },
  ],
  exports: [ChangeLog, Freshness, ObjectStorage, Reader, RESERVATIONS],
})
export class StorageModule {}
