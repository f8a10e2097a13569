import { Module } from '@nestjs/common';
import { type GatewayConfig } from '../../config';
import { CONFIG, RANDOM } from '../../core/core.module';
import { Reader } from '../../storage/registry/reader';
import { ReaderModule } from '../../storage/registry/reader.module';
import { ResourceTable } from '../../core/resources/resource-table';
import { Backends } from './backends';
import { NodeConnection } from './node-connection';
import { ProxyHandler } from './proxy-handler';
import { WebhookCaller } from './webhook-caller';

/** Connections to nodes, pods, Services and webhooks. */
@Module({
  imports: [ReaderModule],
  providers: [
    {
      provide: NodeConnection,
      inject: [ResourceTable, CONFIG],
      useFactory: (table: ResourceTable, { agents }: GatewayConfig) => new NodeConnection(table, agents),
    },
    {
      provide: Backends,
      inject: [ResourceTable, Reader, NodeConnection, RANDOM],
      useFactory: (table: ResourceTable, reader: Reader, nodes: NodeConnection, random: () => number) =>
        new Backends(table, reader, nodes, random),
    },
    { provide: ProxyHandler, inject: [Backends], useFactory: (backends: Backends) => new ProxyHandler(backends) },
    { provide: WebhookCaller, inject: [Backends], useFactory: (backends: Backends) => new WebhookCaller(backends) },
  ],
  exports: [NodeConnection, Backends, ProxyHandler, WebhookCaller],
})
export class ProxyModule {}
