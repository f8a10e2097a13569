/** @needs root prometheus */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compareText } from '#machinery';
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';

const example = join(__dirname, '../../examples/monitoring');
const images = ['prom/prometheus:v3.5.0', 'prom/alertmanager:v0.28.1'];

/** Upstream's names that Prometheus' linter does not like. */
const accepted = /^(?:node_ipam_controller_\S+ label names|pv_collector_\S+_count non-histogram)/;

interface Target {
  readonly labels: Readonly<Record<string, string>>;
  readonly health: string;
  readonly lastError: string;
}

async function ask<T>(path: string): Promise<T> {
  const response = await fetch(`http://127.0.0.1:30090/api/v1/${path}`, { headers: { connection: 'close' } });
  return ((await response.json()) as { data: T }).data;
}

const query = async (expression: string): Promise<readonly { readonly metric: Readonly<Record<string, string>> }[]> =>
  (await ask<{ result: [] }>(`query?query=${encodeURIComponent(expression)}`)).result;

describe('examples/monitoring', () => {
  const cluster = new NestorCluster({ runtime: 'native', env: { PROMETHEUS_URL: 'http://127.0.0.1:30090' } });

  beforeAll(async () => {
    await cluster.up();
    const directory = mkdtempSync(join(tmpdir(), 'nestor-monitoring-'));
    const archive = join(directory, 'image.tar');
    try {
      execFileSync('sh', ['-c', '"$0" >"$1"', join(example, 'image.sh'), archive]);
      for (const image of images) await cluster.nestor('image', 'import', archive, image);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
  afterAll(() => cluster.purge());

  it('starts without editing', async () => {
    await cluster.kubectl('apply', '-f', example);
    await cluster.kubectl('rollout', 'status', 'statefulset/prometheus', '--timeout=120s');
    const status = await cluster.kubectl('rollout', 'status', 'deployment/alertmanager', '--timeout=120s');
    expect(status).toContain('successfully rolled out');
  });

  it('reads the metrics of every component', async () => {
    await eventually(async () => {
      const { activeTargets: targets } = await ask<{ activeTargets: Target[] }>('targets');
      expect(targets.filter(({ health }) => health !== 'up')).toEqual([]);
      const jobs = new Set(targets.map(({ labels }) => labels['job']));
      expect([...jobs].sort(compareText)).toEqual([
        'apiserver',
        'kube-controller-manager',
        'kube-proxy',
        'kube-scheduler',
        'kube-state-metrics',
        'kubelet',
      ]);
    }, 60_000);
  });

  it('has the pods under their names, and evaluates the rules', async () => {
    await eventually(async () => {
      const pods = await query('namespace_pod:memory_bytes');
      expect(pods.map(({ metric }) => metric['pod'])).toContain('prometheus-0');
    }, 60_000);
    const { groups } = await ask<{ groups: { rules: { name: string; health: string }[] }[] }>('rules');
    expect(groups.flatMap(({ rules }) => rules).filter(({ health }) => health === 'err')).toEqual([]);
    expect(await query('ALERTS{alertstate="firing"}')).toEqual([]);
  });

  it('scales a Deployment by custom and external metrics', async () => {
    // A number that the test can choose, as the length of a queue would be.
    const demand = (pods: string): object => ({
      apiVersion: 'v1',
      kind: 'ResourceQuota',
      metadata: { name: 'demand' },
      spec: { hard: { pods } },
    });
    const alertmanager = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'alertmanager' };
    const describedObject = { apiVersion: 'v1', kind: 'ResourceQuota', name: 'demand' };
    const selector = { matchLabels: { resourcequota: 'demand', type: 'hard' } };
    const metric = { name: 'kube_resourcequota', selector };
    const target = { type: 'AverageValue', averageValue: '10' };
    const metrics = [
      { type: 'External', external: { metric, target } },
      { type: 'Object', object: { metric, describedObject, target } },
      {
        type: 'Pods',
        pods: { metric: { name: 'memory_working_set_bytes' }, target: { type: 'AverageValue', averageValue: '1Gi' } },
      },
    ];
    const autoscaler = {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'alertmanager' },
      spec: {
        scaleTargetRef: alertmanager,
        maxReplicas: 3,
        metrics,
        behavior: { scaleDown: { stabilizationWindowSeconds: 5 } },
      },
    };
    const state = (): Promise<string> => {
      const path = 'jsonpath={.status.desiredReplicas} {.status.currentMetrics[*].type}';
      return cluster.kubectl('get', 'hpa', 'alertmanager', '-o', path);
    };
    const apply = (object: object): Promise<string> => cluster.kubectlWith(JSON.stringify(object), 'apply', '-f', '-');
    await apply(demand('20'));
    await apply(autoscaler);
    await eventually(async () => expect(await state()).toBe('2 External Object Pods'), 90_000);
    await apply(demand('10'));
    await eventually(async () => expect(await state()).toBe('1 External Object Pods'), 90_000);
  });

  it('serves metrics that are valid for Prometheus', async () => {
    const node = (await cluster.kubectl('get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}')).trim();
    const own = '/apis/monitoring.nestor.dev/v1/metrics';
    const kubelet = `/api/v1/nodes/${node}/proxy/metrics`;
    const paths = [
      '/metrics',
      ...['kube-state-metrics', 'kube-scheduler', 'kube-controller-manager', 'kube-proxy'].map(
        (job) => `${own}/${job}`,
      ),
      ...['', '/cadvisor', '/probes', '/resource'].map((path) => `${kubelet}${path}`),
    ];
    for (const path of paths) {
      const input = await cluster.kubectl('get', '--raw', path);
      expect({ path, problems: lint(input) }).toEqual({ path, problems: [] });
    }
  });
});

/** The problems that `promtool check metrics` finds. */
function lint(input: string): string[] {
  const report = execFileSync('sh', ['-c', 'promtool check metrics 2>&1 || true'], { input, encoding: 'utf8' });
  return report.split('\n').filter((line) => line !== '' && !accepted.test(line));
}
