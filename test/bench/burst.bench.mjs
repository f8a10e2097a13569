// Measures how long a user's requests take while 10,000 pods start on 200 simulated nodes, and what each pod costs.
// BENCH_REFERENCE names the bin/nestor of another version to compare with. BENCH_NODES and BENCH_PODS set other sizes.
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, deployment } from './cluster.mjs';

const { BENCH_NODES = '200', BENCH_PODS = '10000', BENCH_REFERENCE } = process.env;
const replicas = 500;
const names = Array.from({ length: Math.ceil(BENCH_PODS / replicas) }, (_, index) => `app-${index}`);
const workloads = '/apis/apps/v1/namespaces/default/deployments';

/** Creates ten ConfigMaps a second until `end` settles. A slow response does not delay the next request, which would hide stalls. */
async function sampleWrites(cluster, end) {
  const ended = end.then(() => true);
  const samples = [];
  do {
    const sentAt = performance.now();
    const body = { metadata: { generateName: 'sample-' } };
    const response = cluster.call('POST', '/api/v1/namespaces/default/configmaps', body);
    samples.push(response.then(() => performance.now() - sentAt).catch(() => Infinity));
  } while (!(await Promise.race([ended, sleep(100)])));
  const sorted = Float64Array.from(await Promise.all(samples)).sort();
  return { median: sorted[sorted.length >> 1], p99: sorted[Math.floor(0.99 * sorted.length)] };
}

async function startPods(cluster) {
  for (const name of names) await cluster.call('POST', workloads, deployment(name, replicas, 'image:1'));
  const isReady = ({ status }) => status.readyReplicas === replicas;
  await cluster.until(async () => (await cluster.call('GET', workloads)).items.every(isReady), 900_000, 500);
}

async function measure(program) {
  const cluster = new Cluster(['--runtime', 'fake', '--nodes', BENCH_NODES], {}, program);
  try {
    await cluster.ready();
    const idle = await sampleWrites(cluster, sleep(5000));
    const [startedAt, cpuBefore] = [performance.now(), cluster.cpuSeconds()];
    const busy = await sampleWrites(cluster, startPods(cluster));
    const events = await cluster.call('GET', '/api/v1/namespaces/default/events?limit=1');
    return {
      'a write when idle, median (ms)': idle.median,
      'a write in the burst, median (ms)': busy.median,
      'a write in the burst, p99 (ms)': busy.p99,
      'all pods are ready (s)': (performance.now() - startedAt) / 1000,
      'CPU time for a pod (ms)': ((cluster.cpuSeconds() - cpuBefore) * 1000) / (names.length * replicas),
      'Events written by then': events.metadata.remainingItemCount + 1,
      'memory (MB)': cluster.residentMegabytes(),
    };
  } finally {
    await cluster.purge();
  }
}

const figures = await measure();
const reference = BENCH_REFERENCE && (await measure(BENCH_REFERENCE));
for (const [what, value] of Object.entries(figures)) {
  const other = reference?.[what];
  const comparison = other === undefined ? '' : `  reference ${other.toFixed(1)}, ratio ${(value / other).toFixed(2)}`;
  process.stdout.write(`${what.padEnd(36)} ${value.toFixed(1).padStart(8)}${comparison}\n`);
}
