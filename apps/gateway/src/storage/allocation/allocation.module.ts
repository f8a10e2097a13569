import { Module } from '@nestjs/common';
import { resources } from '#api';
import { type Clock } from '#machinery';
import { type GatewayConfig } from '../../config';
import { CLOCK, CONFIG, RANDOM } from '../../core/core.module';
import { RESERVATIONS } from '../registry/registry.module';
import { type ReservationsOf } from '../registry/writer';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { ServiceAllocator } from './service-allocator';
import { parseCidr } from './service-cidr';
import { ServiceCidrController } from './service-cidr-controller';
import { ServiceRanges } from './service-ranges';

/** Reserves cluster IPs and node ports for Services, and serves the ranges of cluster IPs. */
@Module({
  imports: [ResourcesModule],
  providers: [
    {
      provide: RESERVATIONS,
      inject: [ResourceTable, CONFIG, CLOCK, RANDOM],
      useFactory: (
        table: ResourceTable,
        { serviceCidrs, nodePortRange }: GatewayConfig,
        clock: Clock,
        random: () => number,
      ): ReservationsOf => {
        const services = table.require(resources.services);
        const addresses = table.require(resources.ipAddresses).cache;
        const ranges = new ServiceRanges(serviceCidrs.map(parseCidr), table.require(resources.serviceCIDRs));
        const allocator = new ServiceAllocator(ranges, nodePortRange, services.cache, addresses, clock, random);
        return (resource) => (resource === services ? allocator : undefined);
      },
    },
    ServiceCidrController,
  ],
  exports: [RESERVATIONS],
})
export class AllocationModule {}
