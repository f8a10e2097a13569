import { Module } from '@nestjs/common';
import { Supervisor } from '#controller';
import { type KeyValueStore } from '#store';
import { type HealthCheck } from '#telemetry';
import { AggregationModule } from '../../extensions/aggregation/aggregation.module';
import { Aggregator } from '../../extensions/aggregation/aggregator';
import { CacheFeed } from '../../core/cache/cache-feed';
import { STORE } from '../../core/core.module';
import { GatewayStatus } from '../../core/gateway-status';
import { type PathRoute } from '../../core/request/path-route';
import { ResourceTable } from '../../core/resources/resource-table';
import { ResourcesModule } from '../../core/resources/resources.module';
import { healthChecks, healthRoute } from './health';
import { openApiRoute } from './openapi';
import { indexRoute } from './path-index';
import { discoveryRoute } from './paths';
import { versionRoute } from './version';

/** The routes by which clients learn what the server can do, and whether it is healthy. */
export const DISCOVERY_ROUTES = Symbol('discovery routes');
const HEALTH_CHECKS = Symbol('health checks');

@Module({
  imports: [ResourcesModule, AggregationModule],
  providers: [
    {
      provide: HEALTH_CHECKS,
      inject: [STORE, CacheFeed, Supervisor, GatewayStatus],
      useFactory: (store: KeyValueStore, feed: CacheFeed, supervisor: Supervisor, status: GatewayStatus) =>
        healthChecks({
          storeCheck: async () => void (await store.range({ key: '/registry/', limit: 1, countOnly: true })),
          problems: () => [...feed.problems(), ...supervisor.problems()],
          isStopping: () => status.isStopping,
        }),
    },
    {
      provide: DISCOVERY_ROUTES,
      inject: [ResourceTable, Aggregator, GatewayStatus, HEALTH_CHECKS],
      useFactory: (
        table: ResourceTable,
        aggregator: Aggregator,
        status: GatewayStatus,
        checks: readonly HealthCheck[],
      ): readonly PathRoute[] => [
        indexRoute(table, aggregator, checks),
        discoveryRoute(table, aggregator, () => status.address),
        openApiRoute(table, aggregator),
        versionRoute({ gitCommit: '', buildDate: '1970-01-01T00:00:00Z' }),
        healthRoute(checks),
      ],
    },
  ],
  exports: [DISCOVERY_ROUTES],
})
export class DiscoveryModule {}
