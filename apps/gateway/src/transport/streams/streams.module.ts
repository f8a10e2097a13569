import { Module } from '@nestjs/common';
import { type Logger } from '#telemetry';
import { AdmissionChain } from '../../admission/admission';
import { AdmissionModule } from '../../admission/admission.module';
import { AggregationModule } from '../../extensions/aggregation/aggregation.module';
import { Aggregator } from '../../extensions/aggregation/aggregator';
import { ApiServer } from '../../api/api-server';
import { LOGGER } from '../../core/core.module';
import { NodeConnection } from '../../extensions/proxy/node-connection';
import { ProxyHandler } from '../../extensions/proxy/proxy-handler';
import { ProxyModule } from '../../extensions/proxy/proxy.module';
import { Reader } from '../../storage/registry/reader';
import { ResourceTable } from '../../core/resources/resource-table';
import { PodStreams } from './pod-streams';
import { UpgradeProxy } from './upgrade-proxy';

/** Requests that upgrade their connection: exec, attach, port-forward and proxies. */
@Module({
  imports: [AdmissionModule, AggregationModule, ProxyModule],
  providers: [
    {
      provide: PodStreams,
      inject: [ResourceTable, Reader, NodeConnection, LOGGER],
      useFactory: (table: ResourceTable, reader: Reader, nodes: NodeConnection, logger: Logger) =>
        new PodStreams(table, reader, nodes, logger),
    },
    {
      provide: UpgradeProxy,
      inject: [ApiServer, ResourceTable, PodStreams, ProxyHandler, Aggregator, AdmissionChain, LOGGER],
      useFactory: (
        api: ApiServer,
        table: ResourceTable,
        pods: PodStreams,
        proxy: ProxyHandler,
        aggregator: Aggregator,
        admission: AdmissionChain,
        logger: Logger,
      ) => new UpgradeProxy(api, table, pods, proxy, aggregator, admission, logger),
    },
  ],
  exports: [UpgradeProxy],
})
export class StreamsModule {}
