import { type DynamicModule, Module, type ModuleMetadata } from '@nestjs/common';
import { AggregationModule } from '../extensions/aggregation/aggregation.module';
import { Aggregator } from '../extensions/aggregation/aggregator';
import { type Authorizer } from '../auth/authz/attributes';
import { AUTHORIZER, AuthorizationModule } from '../auth/authz/authz.module';
import { ChangeLog } from '../storage/changes/change-log';
import { ChangesModule } from '../storage/changes/changes.module';
import { changesRoute } from '../storage/changes/changes-route';
import { type GatewayConfig } from '../config';
import { CONFIG } from '../core/core.module';
import { GatewayStatus } from '../core/gateway-status';
import { GatewayMetrics } from '../core/metrics/gateway-metrics';
import { MetricsModule } from '../core/metrics/metrics.module';
import { type PathRoute } from '../core/request/path-route';
import { ResourceTable } from '../core/resources/resource-table';
import { ApiServer } from './api-server';
import { DISCOVERY_ROUTES, DiscoveryModule } from './non-resource/discovery.module';
import { HandlersModule } from './handlers.module';
import { issuerRoute } from './non-resource/issuer';
import { PathHandler } from './non-resource/paths';
import { ResourceHandlers } from './resource-handlers';
import { type SubresourceHandler } from './subresource-handler';

export const SUBRESOURCES = Symbol('subresource handlers');
/** Routes that imported modules provide. */
export const MORE_ROUTES = Symbol('more routes');

/** The API server, which handles authenticated requests of all transports. */
@Module({})
export class ApiModule {
  /** @param imports modules that provide `SUBRESOURCES` and `MORE_ROUTES` */
  static with(...imports: NonNullable<ModuleMetadata['imports']>): DynamicModule {
    return {
      module: ApiModule,
      global: true,
      imports: [
        ...[AggregationModule, AuthorizationModule, ChangesModule, DiscoveryModule, HandlersModule, MetricsModule],
        ...imports,
      ],
      providers: [
        {
          provide: PathHandler,
          inject: [DISCOVERY_ROUTES, CONFIG, GatewayStatus, GatewayMetrics, ChangeLog, MORE_ROUTES],
          useFactory: (
            discovery: readonly PathRoute[],
            { serviceAccounts: { issuer, keyPem, verificationKeyPems = [] }, shared, tls }: GatewayConfig,
            status: GatewayStatus,
            metrics: GatewayMetrics,
            changes: ChangeLog,
            more: readonly PathRoute[],
          ) =>
            new PathHandler([
              ...discovery,
              issuerRoute(
                { issuer, keyPems: [keyPem, ...verificationKeyPems], certificatePem: tls.certificatePem },
                () => status.address,
              ),
              metrics.route(shared && (() => shared.renderMetrics())),
              changesRoute(changes),
              ...more,
            ]),
        },
        {
          provide: ApiServer,
          inject: [ResourceTable, AUTHORIZER, ResourceHandlers, SUBRESOURCES, PathHandler, Aggregator],
          useFactory: (
            table: ResourceTable,
            authorizer: Authorizer,
            handlers: ResourceHandlers,
            subresources: ReadonlyMap<string, SubresourceHandler>,
            paths: PathHandler,
            aggregator: Aggregator,
          ) => new ApiServer(table, authorizer, handlers, subresources, paths, aggregator),
        },
      ],
      exports: [ApiServer],
    };
  }
}
