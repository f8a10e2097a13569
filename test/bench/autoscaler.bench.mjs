// Measures one pass over a thousand HorizontalPodAutoscalers, each with two simulated pods.
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, concurrently, deployment, report } from './cluster.mjs';

const count = 1000;
const periodMs = 15_000;
const periods = 3;
const deployments = '/apis/apps/v1/namespaces/default/deployments';
const autoscalers = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers';

function autoscaler(name) {
  const target = { type: 'Utilization', averageUtilization: 50 };
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name };
  const metrics = [{ type: 'Resource', resource: { name: 'cpu', target } }];
  return { metadata: { name }, spec: { scaleTargetRef, minReplicas: 2, maxReplicas: 2, metrics } };
}

/** Waits until all objects meet a condition. Asks seldom, since the response is large. */
function untilAll(cluster, path, condition) {
  return cluster.until(async () => {
    await sleep(1000);
    return (await cluster.call('GET', path)).items.every(condition);
  }, 180_000);
}

/** CPU seconds of the whole cluster in one sync period. */
async function measure(cluster) {
  const before = cluster.cpuSeconds();
  await sleep(periods * periodMs);
  return (cluster.cpuSeconds() - before) / periods;
}

const cluster = new Cluster(['--runtime', 'fake', '--nodes', '20']);
try {
  await cluster.ready();
  await concurrently(count, 20, async (index) => {
    const object = deployment(`app-${index}`, 2, 'image:1');
    object.spec.template.spec.containers[0].resources = { requests: { cpu: '1m' } };
    await cluster.call('POST', deployments, object);
  });
  await untilAll(cluster, deployments, ({ status }) => status.readyReplicas === 2);
  await sleep(2 * periodMs);
  const idle = await measure(cluster);
  await concurrently(count, 20, (index) => cluster.call('POST', autoscalers, autoscaler(`app-${index}`)));
  const hasMetrics = ({ status }) => status?.conditions?.some(({ reason }) => reason === 'ValidMetricFound') === true;
  await untilAll(cluster, autoscalers, hasMetrics);
  await sleep(periodMs);
  report('a pass over 1,000 HorizontalPodAutoscalers (CPU)', (await measure(cluster)) - idle, 2, 's');
} finally {
  await cluster.purge();
}
