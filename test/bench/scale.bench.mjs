// Starts 1,000 simulated nodes and fills them with 50,000 pods, in ten steps. The cost of a pod should be the same in each step.
// Then it restarts the cluster. BENCH_NODES and BENCH_PODS set other sizes. docs/reference/performance.md has the figures.
import { deepStrictEqual } from 'node:assert';
import { applyAndWait, Cluster, deployment, report } from './cluster.mjs';

const nodes = Number(process.env.BENCH_NODES ?? 1000);
const pods = Number(process.env.BENCH_PODS ?? 50_000);
const steps = 10;
const deploymentsPerStep = 10;
const replicas = Math.ceil(pods / steps / deploymentsPerStep);
const podsPerStep = replicas * deploymentsPerStep;
/** 20 s for each 10,000 pods. */
const restartGoalSeconds = Math.max(20, pods / 500);
const path = '/apis/apps/v1/namespaces/default/deployments';

/** Resolves when the pods of one more step are ready. */
async function addPods(cluster, step) {
  for (let index = 0; index < deploymentsPerStep; index++) {
    const object = deployment(`step-${step}-${index}`, replicas, 'image:1');
    object.metadata.labels = { step: String(step) };
    await cluster.call('POST', path, object);
  }
  const areReady = async () => {
    const { items } = await cluster.call('GET', `${path}?labelSelector=step=${step}`);
    return items.every(({ status }) => status.readyReplicas === replicas);
  };
  await cluster.until(areReady, 600_000, 200);
}

/** A restart has ended when a new pod runs. It must not change the existing pods. */
async function restart(cluster) {
  const sample = '/api/v1/namespaces/default/pods?labelSelector=app=step-1-0';
  const versions = async () => (await cluster.call('GET', sample)).items.map((pod) => pod.metadata.resourceVersion);
  const before = await versions();
  const start = performance.now();
  await cluster.restart();
  await applyAndWait(cluster, deployment('after-restart', 1, 'image:1'));
  report('restart with them', (performance.now() - start) / 1000, restartGoalSeconds, 's');
  const down = ((cluster.startedAt - start) / 1000).toFixed(1);
  process.stdout.write(`  nestor down: ${down} s; nestor up: ${cluster.cpuSeconds().toFixed(1)} s of CPU time\n`);
  deepStrictEqual(await versions(), before, 'the restart has changed pods');
}

const cluster = new Cluster(['--runtime', 'fake', '--nodes', String(nodes)]);
try {
  await cluster.ready();
  report(`start with ${nodes} nodes`, (performance.now() - cluster.startedAt) / 1000, 20, 's');
  const start = performance.now();
  for (let step = 1; step <= steps; step++) {
    const [stepStart, cpuBefore] = [performance.now(), cluster.cpuSeconds()];
    await addPods(cluster, step);
    const perPod = (ms) => `${(ms / podsPerStep).toFixed(1)} ms`;
    const cpuMs = (cluster.cpuSeconds() - cpuBefore) * 1000;
    const cost = `${perPod(performance.now() - stepStart)} a pod, ${perPod(cpuMs)} of CPU time`;
    process.stdout.write(`  ${step * podsPerStep} pods: ${cost}, ${cluster.residentMegabytes().toFixed(0)} MB\n`);
  }
  report(`${steps * podsPerStep} pods ready`, (performance.now() - start) / 1000, 120, 's');
  report('resident memory with them', cluster.residentMegabytes(), 3000, 'MB');
  await restart(cluster);
} finally {
  await cluster.purge();
}
