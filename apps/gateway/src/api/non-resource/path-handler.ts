import { Inject, Injectable } from '@nestjs/common';
import { type Clock } from '#machinery';
import { type KeyValueStore } from '#store';
import { ServiceAccountKeys } from '../../auth/authn/service-account-keys';
import { AUTHORIZER, type Authorizer } from '../../auth/authz/attributes';
import { type GatewayConfig } from '../../config';
import { GatewayStatus } from '../../core/gateway-status';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult, textResult } from '../../core/request/api-result';
import { type PathRoute } from '../../core/request/path-route';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK, CONFIG, STORE } from '../../core/tokens';
import { Aggregator } from '../../extensions/aggregation/aggregator';
import { PartsReader } from '../../extensions/problems/parts-reader';
import { partsRoute } from '../../extensions/problems/parts-route';
import { ProblemFinder } from '../../extensions/problems/problem-finder';
import { problemsRoute } from '../../extensions/problems/problems-route';
import { DashboardProxy } from '../../extensions/proxy/dashboard-proxy';
import { siteRoute } from '../../extensions/proxy/site-route';
import { ChangeLog } from '../../storage/changes/change-log';
import { changesRoute } from '../../storage/changes/changes-route';
import { SubscriberApi } from '../subscribers/subscriber-api';
import { busCredentialsRoute } from './bus-credentials';
import { healthChecks, healthRoute } from './health';
import { issuerRoute } from './issuer';
import { openApiRoute } from './openapi';
import { indexRoute } from './path-index';
import { discoveryRoute } from './paths';
import { versionRoute } from './version';

/** Tries the routes for paths that are not resources: discovery, OpenAPI, version, health, metrics, and Nestor's own. */
@Injectable()
export class PathHandler {
  private readonly routes: readonly PathRoute[];

  constructor(
    table: ResourceTable,
    aggregator: Aggregator,
    status: GatewayStatus,
    metrics: GatewayMetrics,
    changes: ChangeLog,
    tokenKeys: ServiceAccountKeys,
    dashboard: DashboardProxy,
    problems: ProblemFinder,
    subscribers: SubscriberApi,
    parts: PartsReader,
    @Inject(AUTHORIZER) authorizer: Authorizer,
    @Inject(CONFIG) config: GatewayConfig,
    @Inject(STORE) store: KeyValueStore,
    @Inject(CLOCK) clock: Clock,
  ) {
    const { serviceAccounts, tls, shared, bus, groupsOf = () => [] } = config;
    const keys = {
      issuer: serviceAccounts.issuer,
      jwksUri: serviceAccounts.jwksUri,
      readKeys: () => tokenKeys.all(),
      certificatePem: tls.certificatePem,
    };
    const checks = healthChecks({
      storeCheck: async () => {
        await store.range({ key: '/registry/', limit: 1, countOnly: true });
      },
      problems: () => status.problems(),
      isStopping: () => status.isStopping,
    });
    this.routes = [
      indexRoute(table, aggregator, checks),
      discoveryRoute(table, aggregator, () => status.address),
      openApiRoute(table, aggregator),
      versionRoute,
      healthRoute(checks),
      issuerRoute(keys, () => status.address),
      metrics.route(shared && (() => shared.renderMetrics())),
      changesRoute(changes),
      dashboard.route,
      problemsRoute(problems, authorizer, clock),
      partsRoute(parts, authorizer),
      siteRoute(table, authorizer),
      ...(bus === undefined
        ? []
        : [busCredentialsRoute({ ...bus, groupsOf, authorizer, table, roles: config.roles, clock })]),
      subscribers.route,
    ];
  }

  async handle(request: ApiRequest): Promise<ApiResult> {
    for (const route of this.routes) {
      const result = await route(request);
      if (result !== undefined) return result;
    }
    return textResult(404, '404 page not found\n');
  }
}
