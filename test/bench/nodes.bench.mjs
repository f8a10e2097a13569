// What an idle node costs in clusters of different sizes: separate services, and real node agents with the fake runtime.
// The cost of the cluster without nodes is subtracted. The benchmark fails if a node becomes NotReady.
//   BENCH_NODES                sizes of the cluster (250,1000)
//   BENCH_SECONDS              length of each window (300, because a node reports its status every five minutes)
//   BENCH_SETTLE_SECONDS       pause before each window (60)
//   BENCH_STORE                `nestor` or `etcd` (nestor)
//   BENCH_BROKER_DOWN_SECONDS  if set, kills the only broker after the last window, and restarts it after this time
//   BENCH_LOG_DIR              if set, receives the logs of all processes
import { ok } from 'node:assert';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { Api } from './distributed/api.mjs';
import { startProcesses } from './distributed/clusters.mjs';
import { listAgentConnections, measureRates, printCosts } from './nodes/costs.mjs';
import { Fleet } from './nodes/fleet.mjs';
import { copyLogs, printWarnings } from './nodes/logs.mjs';

const LEASE_SECONDS = 10;
/** Longer than the node controller's grace period of 50 s, which may begin again after an outage. */
const RECOVERY_MS = 60_000;

function readSeconds(name, fallback) {
  if (process.env[name] === undefined) return fallback;
  const value = Number(process.env[name]);
  ok(value >= 0, `${name} must be a number of seconds`);
  return value;
}

const sizes = (process.env.BENCH_NODES ?? '250,1000').split(',').map(Number);
const areAscending = sizes.every((size, index) => Number.isInteger(size) && size > (sizes[index - 1] ?? 0));
ok(areAscending, 'BENCH_NODES must list ascending sizes, such as 250,1000');
const store = process.env.BENCH_STORE ?? 'nestor';
ok(['nestor', 'etcd'].includes(store), 'BENCH_STORE must be nestor or etcd');
const windowSeconds = readSeconds('BENCH_SECONDS', 300);
const settleSeconds = readSeconds('BENCH_SETTLE_SECONDS', 60);
const brokerDownSeconds = readSeconds('BENCH_BROKER_DOWN_SECONDS');
/** The same at all sizes, so that each agent bears the same share of its process's overhead. */
const agentsPerHost = Math.min(sizes[0], 125);

const names = Array.from({ length: sizes.at(-1) }, (_, index) => `worker-${index}`);
const cluster = await startProcesses({
  nodes: 0,
  spareNodes: names,
  usesEtcd: store === 'etcd',
  // The range has room for 16,384 nodes.
  settings: { CLUSTER_CIDR: '10.128.0.0/10', NODE_LEASE_DURATION_SECONDS: String(LEASE_SECONDS) },
});
const api = new Api(cluster.server, cluster.kubeconfig);
const fleet = new Fleet(cluster, api, names);
const secondsSince = (start) => ((performance.now() - start) / 1000).toFixed(1);

async function measureIdle() {
  await sleep(settleSeconds * 1000);
  return measureRates(cluster, api, fleet, windowSeconds);
}

async function checkReadiness() {
  const lost = await fleet.listLost();
  process.stdout.write(`${lost.length} of ${fleet.size} nodes have become NotReady\n`);
  if (lost.length > 0) process.exitCode = 1;
}

async function restartBroker() {
  const broker = cluster.children.get('nats');
  broker.kill('SIGKILL');
  await once(broker, 'exit');
  await sleep(brokerDownSeconds * 1000);
  const start = performance.now();
  cluster.run('nats', broker.spawnargs);
  await api.until(async () => (await listAgentConnections(cluster)).length >= fleet.size);
  process.stdout.write(`broker down for ${brokerDownSeconds} s: agents reconnected in ${secondsSince(start)} s\n`);
  await sleep(RECOVERY_MS);
  await checkReadiness();
  await fleet.untilReady();
}

try {
  process.stdout.write(`store: ${store}; windows of ${windowSeconds} s; ${agentsPerHost} agents in each process\n`);
  await fleet.watch();
  const baseline = await measureIdle();
  const ratesBySize = new Map();
  for (const size of sizes) {
    const start = performance.now();
    await fleet.growTo(size, agentsPerHost);
    process.stdout.write(`grown to ${size} nodes in ${secondsSince(start)} s\n`);
    ratesBySize.set(size, await measureIdle());
    await checkReadiness();
  }
  printCosts(baseline, ratesBySize);
  if (brokerDownSeconds !== undefined) await restartBroker();
} finally {
  api.close();
  try {
    printWarnings(cluster);
    if (process.env.BENCH_LOG_DIR) copyLogs(cluster, process.env.BENCH_LOG_DIR);
  } finally {
    await cluster.stop();
  }
}
