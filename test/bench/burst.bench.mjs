// Measures how long a user's requests take while 10,000 pods start on 200 simulated nodes, and what each pod costs: in one process, and in separate
// services if nats-server is in the PATH.
//
//   KUBE_APISERVER           path of a kube-apiserver to compare with, beside kube-controller-manager and kube-scheduler; needs etcd in the PATH
//   BENCH_REFERENCE          the bin/nestor of another version to compare with
//   BENCH_NODES, BENCH_PODS  other sizes
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { table } from './api/report.mjs';
import { startNestor } from './api/servers.mjs';
import { startSeparateServices, startUpstreamControlPlane } from './burst/control-planes.mjs';
import { deployment, report } from './cluster.mjs';

const { BENCH_NODES = '200', BENCH_PODS = '10000', BENCH_REFERENCE, KUBE_APISERVER } = process.env;
const nodes = Number(BENCH_NODES);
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

async function waitForAll(cluster, path, isReady) {
  const deadline = performance.now() + 900_000;
  while (!(await cluster.call('GET', path)).items.every(isReady)) {
    if (performance.now() > deadline) throw new Error(`the objects of ${path} are not ready after 15 minutes`);
    await sleep(500);
  }
}

async function startPods(cluster) {
  for (const name of names) await cluster.call('POST', workloads, deployment(name, replicas, 'image:1'));
  await waitForAll(cluster, workloads, ({ status }) => status.readyReplicas === replicas);
}

async function measure(cluster) {
  try {
    await waitForAll(cluster, '/api/v1/nodes', ({ spec }) => (spec.taints ?? []).length === 0);
    const idle = await sampleWrites(cluster, sleep(5000));
    const [startedAt, cpuBefore] = [performance.now(), cluster.cpuMilliseconds()];
    const busy = await sampleWrites(cluster, startPods(cluster));
    const events = await cluster.call('GET', '/api/v1/namespaces/default/events?limit=1');
    return {
      'a write when idle, median (ms)': idle.median,
      'a write in the burst, median (ms)': busy.median,
      'a write in the burst, p99 (ms)': busy.p99,
      'all pods are ready (s)': (performance.now() - startedAt) / 1000,
      'CPU time for a pod (ms)': (cluster.cpuMilliseconds() - cpuBefore) / (names.length * replicas),
      'Events written by then': events.metadata.remainingItemCount + 1,
      'memory (MB)': cluster.residentMegabytes(),
    };
  } finally {
    await cluster.stop();
  }
}

const own = { 'one process': await measure(await startNestor(undefined, undefined, nodes)) };
if (spawnSync('nats-server', ['--version']).error === undefined)
  own['separate services'] = await measure(await startSeparateServices(nodes));
else process.stdout.write('SKIPPED: the separate services need nats-server\n');
const peers = {};
if (BENCH_REFERENCE) peers.reference = await measure(await startNestor(undefined, BENCH_REFERENCE, nodes));
if (KUBE_APISERVER) peers.upstream = await measure(await startUpstreamControlPlane(KUBE_APISERVER, nodes));
for (const [name, figures] of Object.entries(own)) {
  const rows = Object.entries(figures).map(([what, value]) => [
    what,
    value.toFixed(1),
    ...Object.values(peers).flatMap((peer) => [peer[what].toFixed(1), (value / peer[what]).toFixed(2)]),
  ]);
  process.stdout.write(`${table(['', name, ...Object.keys(peers).flatMap((peer) => [peer, 'ratio'])], rows)}\n`);
}
const ready = 'all pods are ready (s)';
if (peers.upstream && own['separate services'])
  report(
    'separate services: all pods are ready',
    own['separate services'][ready],
    Math.round(peers.upstream[ready] / 2),
    's',
  );
