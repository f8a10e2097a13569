/** @needs nats */
import { eventually } from '../../tools/eventually';
import { ProcessCluster, requiredApps } from './process-cluster';

const measured = /^web-\S+ +\d+m +\d+Mi *$/gm;

describe('metrics of a cluster of processes', () => {
  let cluster: ProcessCluster;
  const top = (...args: string[]): Promise<string> => cluster.kubectl('top', ...args, '--no-headers');

  beforeAll(async () => {
    const single = Object.fromEntries(requiredApps.map((app) => [app, 1]));
    cluster = await ProcessCluster.start({ replicas: { ...single, autoscaler: 2 }, loadBalancer: true });
    await cluster.kubectl('create', 'deployment', 'web', '--image=image:1', '--replicas=3');
  });
  afterAll(() => cluster.stop());

  it('Prometheus finds every process, and reads its metrics through a gateway', async () => {
    await eventually(async () => {
      const path = '/apis/monitoring.nestor.dev/v1/targets/cluster?through=gateway';
      const targets = JSON.parse(await cluster.kubectl('get', '--raw', path)) as { labels: Record<string, string> }[];
      const paths = targets.map(({ labels }) => labels['__metrics_path__'] ?? '').filter((each) => each.includes('@'));
      const components = paths.map((each) => /([^/]+)@/.exec(each)?.[1]);
      expect(components).toEqual(expect.arrayContaining([...requiredApps, 'dns', 'autoscaler', 'load-balancer']));
      const jobs = targets.map(({ labels }) => labels['job']);
      expect(jobs).toContain('etcd');
      for (const each of paths)
        expect(await cluster.kubectl('get', '--raw', each)).toContain('process_cpu_seconds_total');
    }, 60_000);
  });

  it('every replica serves them, also after another one has stopped', async () => {
    // Gateways choose a replica at random.
    const readRepeatedly = async (): Promise<void> => {
      for (let request = 0; request < 6; request++) {
        expect((await top('pods')).match(measured)).toHaveLength(3);
        expect((await top('nodes')).trim().split('\n')).toHaveLength(2);
      }
    };
    await eventually(readRepeatedly, 60_000);
    expect(await cluster.stopProcess('autoscaler-0')).toBe(0);
    await readRepeatedly();
  });

  it('the replica that leads scales by HorizontalPodAutoscalers', async () => {
    await cluster.kubectl('autoscale', 'deployment', 'web', '--min=4', '--max=5', '--cpu-percent=50');
    const replicas = ['get', 'deployment', 'web', '-o', 'jsonpath={.spec.replicas}'];
    await eventually(async () => expect(await cluster.kubectl(...replicas)).toBe('4'), 40_000);
  });
});
