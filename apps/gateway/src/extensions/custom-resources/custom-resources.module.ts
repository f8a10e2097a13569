import { Inject, Module, type OnApplicationShutdown } from '@nestjs/common';
import { type Logger } from '#telemetry';
import { LOGGER } from '../../core/core.module';
import { ProxyModule } from '../proxy/proxy.module';
import { WebhookCaller } from '../proxy/webhook-caller';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { CustomResources } from './custom-resources';
import { DefinitionController } from './definition-controller';

@Module({
  imports: [ResourcesModule, ProxyModule],
  providers: [
    {
      provide: CustomResources,
      inject: [ResourceTable, WebhookCaller, LOGGER],
      useFactory: (table: ResourceTable, webhooks: WebhookCaller, logger: Logger) =>
        new CustomResources(table, webhooks, logger),
    },
    DefinitionController,
  ],
})
export class CustomResourcesModule implements OnApplicationShutdown {
  constructor(@Inject(CustomResources) private readonly resources: CustomResources) {}

  onApplicationShutdown(): void {
    this.resources.stop();
  }
}
