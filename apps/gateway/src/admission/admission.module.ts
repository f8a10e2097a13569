import { Module } from '@nestjs/common';
import { type Clock } from '#machinery';
import { type Authorizer } from '../auth/authz/attributes';
import { AUTHORIZER, AuthorizationModule } from '../auth/authz/authz.module';
import { RbacAuthorizer } from '../auth/authz/rbac-authorizer';
import { type GatewayConfig } from '../config';
import { CLOCK, CONFIG, RANDOM } from '../core/core.module';
import { ProxyModule } from '../extensions/proxy/proxy.module';
import { WebhookCaller } from '../extensions/proxy/webhook-caller';
import { Reader } from '../storage/registry/reader';
import { ReaderModule } from '../storage/registry/reader.module';
import { ADMISSION } from '../storage/registry/registry.module';
import { ResourceTable } from '../core/resources/resource-table';
import { AdmissionChain } from './admission';
import { admissionPlugins } from './plugins';
import { PolicyStatusController } from './policy-status/policy-status-controller';

@Module({
  imports: [AuthorizationModule, ProxyModule, ReaderModule],
  providers: [
    {
      provide: AdmissionChain,
      inject: [ResourceTable, RANDOM, RbacAuthorizer, AUTHORIZER, Reader, CLOCK, WebhookCaller, CONFIG],
      useFactory: (
        table: ResourceTable,
        random: () => number,
        rbac: RbacAuthorizer,
        authorizer: Authorizer,
        reader: Reader,
        clock: Clock,
        webhooks: WebhookCaller,
        config: GatewayConfig,
      ) => new AdmissionChain(admissionPlugins({ table, random, rbac, authorizer, reader, clock, webhooks, config })),
    },
    { provide: ADMISSION, useExisting: AdmissionChain },
    PolicyStatusController,
  ],
  exports: [AdmissionChain, ADMISSION],
})
export class AdmissionModule {}
