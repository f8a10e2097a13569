import { type DynamicModule, Module } from '@nestjs/common';
import { type ObjectClient } from '#client';
import { type LeaderElector } from '#controller';
import { AdmissionModule } from './admission/admission.module';
import { AllocationModule } from './storage/allocation/allocation.module';
import { ApiModule } from './api/api.module';
import { type RunningAuditor } from './api/audit';
import { AuditModule } from './api/audit/audit.module';
import { BootstrapModule } from './lifecycle/bootstrap/bootstrap.module';
import { BusCredentialsModule } from './transport/bus/bus-credentials.module';
import { BusModule } from './transport/bus/bus.module';
import { BusRequestsModule } from './transport/bus/bus-requests.module';
import { type Core, CoreModule } from './core/core.module';
import { CustomResourcesModule } from './extensions/custom-resources/custom-resources.module';
import { type EncryptionAtRest } from './storage/encryption';
import { EncryptionModule } from './storage/encryption/encryption.module';
import { RegistryModule } from './storage/registry/registry.module';
import { LoopbackModule } from './core/request/loopback.module';
import { CompactionModule } from './storage/compaction.module';
import { SubresourcesModule } from './api/subresources/subresources.module';

export interface GatewayDependencies {
  readonly core: Core;
  readonly auditor: RunningAuditor | undefined;
  readonly encryption: EncryptionAtRest | undefined;
  readonly publisherElector: ((client: ObjectClient) => LeaderElector) | undefined;
}

/**
 * The API server. Modules are imported in the order of their folders (see .dependency-cruiser.cjs).
 *
 * | hook                        | start and stop                                                                            |
 * | --------------------------- | ----------------------------------------------------------------------------------------- |
 * | `onModuleInit`              | creates the default objects                                                               |
 * | `onApplicationBootstrap`    | begins to serve clients and to reconcile objects                                          |
 * | `onModuleDestroy`           | `/readyz` fails, and load balancers have time to notice                                   |
 * | `beforeApplicationShutdown` | ends in this order: `default/kubernetes`, publishing, requests on the bus, those on HTTPS |
 * | `onApplicationShutdown`     | ends what requests need                                                                   |
 *
 * On shutdown, Nest calls the hooks of a module before those of the modules that it imports. The imports `BootstrapModule` → `BusModule` →
 * `BusRequestsModule` → `ServerModule` therefore set the order in which these stop.
 */
@Module({})
export class GatewayModule {
  static forRoot({ core, auditor, encryption, publisherElector }: GatewayDependencies): DynamicModule {
    return {
      module: GatewayModule,
      imports: [
        CoreModule.forRoot(core),
        EncryptionModule.with(encryption),
        LoopbackModule,
        RegistryModule.with(AdmissionModule, AllocationModule),
        CustomResourcesModule,
        ApiModule.with(SubresourcesModule, BusCredentialsModule),
        AuditModule.with(auditor),
        // Only the gateway that has started the workers maintains the default objects, compacts the store and publishes events.
        ...(core.config.shared?.isWorker === true
          ? [BusRequestsModule]
          : [CompactionModule, BootstrapModule.with(BusModule.with(publisherElector))]),
      ],
    };
  }
}
