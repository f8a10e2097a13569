import { Module } from '@nestjs/common';
import { StorageModule } from '../../storage/storage.module';
import { Backends } from './backends';
import { DashboardProxy } from './dashboard-proxy';
import { NodeConnection } from './node-connection';
import { ProxyHandler } from './proxy-handler';
import { WebhookCaller } from './webhook-caller';

/** Connections to nodes, pods, Services and webhooks. */
@Module({
  imports: [StorageModule],
  providers: [Backends, DashboardProxy, NodeConnection, ProxyHandler, WebhookCaller],
  exports: [Backends, DashboardProxy, NodeConnection, ProxyHandler, WebhookCaller],
})
export class ProxyModule {}
