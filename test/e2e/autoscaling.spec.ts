/** @needs any-runtime */
import { eventually } from '../tools/eventually';
import { NestorCluster } from '../tools/nestor';
import { container } from '../tools/pod-lab';

/** Uses a fifth of a CPU until /tmp/idle exists. */
const load = `const { existsSync } = require('node:fs');
setInterval(() => { for (const end = Date.now() + 20; !existsSync('/tmp/idle') && Date.now() < end; ); }, 100);`;

function manifests(): object {
  const labels = { app: 'busy' };
  const resources = { requests: { cpu: '100m' } };
  const spec = {
    terminationGracePeriodSeconds: 0,
    containers: [container('main', ['node', '-e', load], { resources })],
  };
  const autoscaler = {
    scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'busy' },
    maxReplicas: 2,
    metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } } }],
    behavior: { scaleDown: { stabilizationWindowSeconds: 5 } },
  };
  const items = [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'busy' },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
    { apiVersion: 'autoscaling/v2', kind: 'HorizontalPodAutoscaler', metadata: { name: 'busy' }, spec: autoscaler },
  ];
  return { apiVersion: 'v1', kind: 'List', items };
}

describe('a HorizontalPodAutoscaler', () => {
  const cluster = new NestorCluster();
  beforeAll(() => cluster.up());
  afterAll(() => cluster.purge());

  it('adds a replica under load, and removes it afterwards', async () => {
    const kubectl = (command: string): Promise<string> => cluster.kubectl(...command.split(' '));
    const replicas = (): Promise<string> => kubectl('get deployment busy -o jsonpath={.spec.replicas}');
    await cluster.kubectlWith(JSON.stringify(manifests()), 'apply', '-f', '-');
    await eventually(async () => expect(await replicas()).toBe('2'), 90_000);
    expect(await kubectl('get hpa busy --no-headers')).toMatch(/^busy +Deployment\/busy +cpu: \d+%\/50% +1 +2 +[12] /);
    await kubectl('rollout status deployment/busy --timeout=30s');
    for (const pod of (await kubectl('get pods -l app=busy -o name')).trim().split('\n')) {
      await kubectl(`exec ${pod} -- touch /tmp/idle`);
    }
    await eventually(async () => expect(await replicas()).toBe('1'), 90_000);
    const events = await kubectl('events --for=hpa/busy');
    expect(events).toContain('New size: 2; reason: cpu resource utilization (percentage of request) above target');
    expect(events).toContain('New size: 1; reason: All metrics below target');
  });
});
