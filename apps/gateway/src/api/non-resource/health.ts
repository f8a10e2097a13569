import { Registry } from 'prom-client';
import { type HealthCheck, healthResponse, metricsIn } from '#telemetry';
import { type PathRoute } from '../../core/request/path-route';
import { textResult } from '../../core/request/api-result';

const everywhere = ['healthz', 'livez', 'readyz'] as const;
const always = (): void => undefined;

/** Upstream's post-start hooks, in its order. Here their work is done before the server listens. */
const hooks = [
  'start-apiserver-admission-initializer',
  'generic-apiserver-start-informers',
  'priority-and-fairness-config-consumer',
  'priority-and-fairness-filter',
  'storage-object-count-tracker-hook',
  'start-apiextensions-informers',
  'start-apiextensions-controllers',
  'crd-informer-synced',
  'start-system-namespaces-controller',
  'peer-endpoint-reconciler-controller',
  'start-cluster-authentication-info-controller',
  'start-kube-apiserver-identity-lease-controller',
  'start-kube-apiserver-identity-lease-garbage-collector',
  'storage-readiness',
  'start-legacy-token-tracking-controller',
  'start-service-ip-repair-controllers',
  'rbac/bootstrap-roles',
  'scheduling/bootstrap-system-priority-classes',
  'priority-and-fairness-config-producer',
  'bootstrap-controller',
  'start-kubernetes-service-cidr-controller',
  'aggregator-reload-proxy-client-cert',
  'start-kube-aggregator-informers',
  'apiservice-status-local-available-controller',
  'apiservice-status-remote-available-controller',
  'apiservice-registration-controller',
  'apiservice-wait-for-first-sync',
  'apiservice-discovery-controller',
  'kube-apiserver-autoregistration',
];

export interface HealthSources {
  /** Rejects if the store cannot be read. */
  readonly storeCheck: () => Promise<void>;
  /** Why the watch caches are outdated, or their events are not published. */
  readonly problems: () => readonly string[];
  readonly isStopping: () => boolean;
}

/** The health checks, in the order in which `?verbose` prints them. */
export function healthChecks({ storeCheck, problems, isStopping }: HealthSources): HealthCheck[] {
  const plain = (name: string, on: HealthCheck['on'] = everywhere): HealthCheck => ({ name, on, check: always });
  return [
    plain('ping'),
    plain('log'),
    plain('loopback-serving-certificate', ['healthz', 'livez']),
    { name: 'etcd', on: everywhere, check: storeCheck },
    { name: 'etcd-readiness', on: ['readyz'], check: storeCheck },
    {
      name: 'informer-sync',
      on: ['readyz'],
      check: () => {
        const [problem] = problems();
        if (problem !== undefined) throw new Error(problem);
      },
    },
    ...hooks.map((name) => plain(`poststarthook/${name}`)),
    plain('autoregister-completion'),
    plain('poststarthook/apiservice-openapi-controller'),
    plain('poststarthook/apiservice-openapiv3-controller'),
    {
      name: 'shutdown',
      on: ['readyz'],
      check: () => {
        if (isStopping()) throw new Error('process is shutting down');
      },
    },
  ];
}

/**
 * Serves `/healthz`, `/livez` and `/readyz`, each check as a path below them, and the parameters `verbose` and
 * `exclude`. `/metrics/slis` has the results of the checks that have run (KEP-3466).
 */
export function healthRoute(checks: readonly HealthCheck[]): PathRoute {
  const registry = new Registry();
  const { counter, gauge } = metricsIn(registry);
  const latest = gauge('kubernetes_healthcheck', 'Result of the last run of a health check: 1 if it passed.', [
    'name',
    'type',
  ]);
  const runs = counter('kubernetes_healthchecks_total', 'Runs of a health check, by result.', [
    'name',
    'status',
    'type',
  ]);
  const help = 'Start of the process, in seconds since the epoch.';
  gauge('process_start_time_seconds', help).set(performance.timeOrigin / 1000);
  const counted = (type: string): HealthCheck[] =>
    checks.map((one) => ({
      ...one,
      async check() {
        let status = 'error';
        try {
          await one.check();
          status = 'success';
        } finally {
          latest.set({ name: one.name, type }, status === 'success' ? 1 : 0);
          runs.inc({ name: one.name, status, type });
        }
      },
    }));
  const byEndpoint = new Map(everywhere.map((type) => [type as string, counted(type)]));

  return async ({ path, query }) => {
    if (path === '/metrics/slis') {
      const headers = { 'content-type': registry.contentType };
      return { type: 'raw', status: 200, headers, body: Buffer.from(await registry.metrics()) };
    }
    const response = await healthResponse(byEndpoint.get(path.split('/')[1] ?? '') ?? [], path, query);
    return response === undefined ? undefined : textResult(response.status, response.text);
  };
}
