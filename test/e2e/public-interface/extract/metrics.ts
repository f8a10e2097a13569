import { type Registry as MetricRegistry } from 'prom-client';
import { type AnyKindMetrics } from '../../../../apps/autoscaler/src/objects/family';
import { type AuditMetrics } from '../../../../apps/gateway/src/api/audit/metrics';
import { type Family } from '../../../../apps/node-agent/src/instrumentation/exposition';
import { type ProbeMetrics } from '../../../../apps/node-agent/src/probes/probe-metrics';
import { type InterfaceRecord } from '../record';
import { type Checkout } from './checkout';
import { type RequestApi } from './cluster';
import { constructWith, createStub, type Declarer } from './stub';

interface DeclaredMetric {
  readonly name: string;
  readonly type: string;
  readonly labelNames?: readonly string[];
}

/** The classes and functions that declare metrics, but do not run in `nestor up --runtime fake`. */
const DECLARERS = {
  'apps/dashboard': ['SessionStreams'],
  'apps/dns': ['DnsMetrics'],
  'apps/gateway': ['WorkerPool'],
  'apps/ingress': ['AccessLog', 'Proxy'],
  'apps/load-balancer': ['LoadBalancer'],
  'apps/logs': ['LogMetrics'],
  'apps/scheduler': ['ShareReporter'],
  'apps/store': ['createStoreServerMetrics'],
  'libs/controller': ['ReconcileTimeouts'],
  'libs/host-network': ['createProxyMetrics'],
  'libs/operator': ['Leadership', 'MonitoredConnection'],
  'libs/store': ['createMemberMetrics', 'createPeerMetrics'],
};

/** A scrape shows the labels only of metrics that have samples, so this also collects the declarations. */
export class MetricCollector {
  /** prom-client sets a metric's type after registering it, so these are read at the end. */
  private readonly metrics: DeclaredMetric[] = [];

  /** From now on, notes each metric that the checkout's code registers in this process. */
  constructor(private readonly checkout: Checkout) {
    const { metrics } = this;
    const { Registry } = checkout.require('prom-client') as {
      Registry: { prototype: { registerMetric: (metric: DeclaredMetric) => void } };
    };
    const { registerMetric } = Registry.prototype;
    Registry.prototype.registerMetric = function (metric) {
      metrics.push(metric);
      registerMetric.call(this, metric);
    };
  }

  async scrape(request: RequestApi, node: string): Promise<void> {
    const ofNode = ['', '/cadvisor', '/resource'].map((path) => `/api/v1/nodes/${node}/proxy/metrics${path}`);
    for (const path of ['/metrics', '/metrics/slis', ...ofNode]) this.addExposition(await request(path));
  }

  collectDeclarations(): void {
    const { checkout, metrics } = this;
    const stub = createStub({
      // These two values reach libraries that refuse a stub.
      quotaBytes: 1,
      forwardedHeadersFrom: undefined,
      getSingleMetric: () => undefined,
      registerMetric: (metric: DeclaredMetric) => metrics.push(metric),
    });
    for (const [folder, names] of Object.entries(DECLARERS))
      for (const name of names) constructWith(stub, checkout.loadDeclaration<Declarer>(folder, name));
    const audit = checkout.loadDeclaration<Declarer<AuditMetrics>>('apps/gateway', 'AuditMetrics');
    constructWith(stub, audit).addTo(stub as MetricRegistry);
    this.collectPodMetrics();
    this.collectObjectMetrics();
  }

  /** Simulated pods have no probes, disks, interfaces or measured volumes, so a scrape lacks these metrics. */
  private collectPodMetrics(): void {
    const load = <Value>(name: string): Value => this.checkout.loadDeclaration('apps/node-agent', name);
    const stub = createStub();
    const probes = constructWith(stub, load<Declarer<ProbeMetrics>>('ProbeMetrics'));
    probes.add({ podUid: '1', namespace: 'default', pod: 'web', container: 'web', type: 'Readiness' }, 'success', 1);
    const measured = ['cadvisorMetrics', 'resourceMetrics', 'nodeStateMetrics'].flatMap((name) =>
      load<(state: unknown) => Family[]>(name)(stub),
    );
    for (const { name, type, samples } of [...measured, ...probes.families()])
      this.metrics.push({ name, type, labelNames: samples.flatMap(({ labels = {} }) => Object.keys(labels)) });
  }

  /** The metrics of kube-state-metrics. */
  private collectObjectMetrics(): void {
    const { checkout, metrics } = this;
    const objects = 'apps/autoscaler/src/objects';
    for (const { identity, families } of checkout.loadDeclaration<AnyKindMetrics[]>(objects, 'kinds'))
      for (const { name, type, labels } of families)
        metrics.push({ name, type, labelNames: [...Object.keys(identity), ...labels] });
    const renderOwnMetrics = checkout.loadDeclaration<(reads: object) => string>(objects, 'renderOwnMetrics');
    this.addExposition(renderOwnMetrics({ success: 1 }));
  }

  writeTo(record: InterfaceRecord): void {
    for (const { name, type, labelNames = [] } of this.metrics)
      record.add(`metric ${name}`, type, ...labelNames.map((label) => `{${label}}`));
  }

  private addExposition(text: string): void {
    for (const [, name = '', type = '', samples = ''] of text.matchAll(/^# TYPE (\S+) (\w+)((?:\n\w.*)*)/gm)) {
      const labels = [...samples.matchAll(/[{,](\w+)="/g)].map(([, label = '']) => label);
      this.metrics.push({ name, type, labelNames: [...new Set(labels)].filter((label) => label !== 'le') });
    }
  }
}
