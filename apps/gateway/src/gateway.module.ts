import { type DynamicModule, Module } from '@nestjs/common';
import { CoreModule, type CoreOptions } from './core/core.module';
import { CustomResourcesModule } from './extensions/custom-resources/custom-resources.module';
import { BootstrapModule } from './lifecycle/bootstrap/bootstrap.module';
import { Compactor } from './storage/compactor';
import { type EncryptionAtRest } from './storage/encryption';
import { EncryptionModule } from './storage/encryption/encryption.module';
import { BusRequestsModule } from './transport/bus/bus-requests.module';

/**
 * The API server. Constructors only connect providers; what needs cleaning up starts in a hook.
 *
 * | hook                        | start and stop                                                                            |
 * | --------------------------- | ----------------------------------------------------------------------------------------- |
 * | `onModuleInit`              | loads the caches, opens the audit log, creates the default objects                        |
 * | `onApplicationBootstrap`    | begins to serve clients and to reconcile objects                                          |
 * | `onModuleDestroy`           | `/readyz` fails, and load balancers have time to notice                                   |
 * | `beforeApplicationShutdown` | ends in this order: `default/kubernetes`, publishing, requests on the bus, HTTPS requests |
 * | `onApplicationShutdown`     | ends what requests need                                                                   |
 *
 * On shutdown, Nest calls the hooks of a module before the hooks of the modules that it imports. The imports `BootstrapModule` →
 * `EventsModule` → `BusRequestsModule` → `HttpModule` → `ApiModule` therefore set the order in which these stop.
 */
@Module({})
export class GatewayModule {
  static forRoot(core: CoreOptions, encryption: EncryptionAtRest | undefined): DynamicModule {
    // Only the gateway that has started the workers maintains the default objects, compacts the store and publishes events.
    const isWorker = core.config.shared?.isWorker === true;
    const loadUploads = async (): Promise<DynamicModule> =>
      (await import('./extensions/uploads/uploads.module.js')).UploadsModule.forRoot(isWorker);
    const loadServers = async (): Promise<DynamicModule> => ({
      module: (await import('./extensions/servers/servers.module.js')).ServersModule,
    });
    const loadReleases = async (): Promise<DynamicModule> => ({
      module: (await import('./extensions/releases/releases.module.js')).ReleasesModule,
    });
    return {
      module: GatewayModule,
      imports: [
        CoreModule.forRoot(core),
        isWorker ? BusRequestsModule : BootstrapModule,
        CustomResourcesModule,
        ...(core.config.uploads === undefined ? [] : [loadUploads()]),
        ...(core.config.supervisors === undefined ? [] : [loadServers()]),
        ...(core.config.servesReleases ? [loadReleases()] : []),
        ...(encryption === undefined ? [] : [EncryptionModule.with(encryption)]),
      ],
      providers: isWorker ? [] : [Compactor],
    };
  }
}
