// A large cluster of separate services, with two gateways and three brokers, against upstream's service level objectives.
// It then kills a broker and the publishing gateway. It fails if it misses an objective before that, or if a node becomes NotReady.
// It prints the figures of the current phase each minute, and on SIGINT or SIGTERM. docs/reference/cluster-size.md has the method.
//   BENCH_NODES            all nodes (5000)
//   BENCH_REAL_NODES       those of them with a real agent (20)
//   BENCH_PODS             (30000)
//   BENCH_PODS_PER_SECOND  (20)
//   BENCH_LEASE_SECONDS    silence after which a node is NotReady (10). With more, it is also the interval of pings, instead of 2 s.
//   BENCH_FAULT_SECONDS    time after each kill (25 s more than the node controller waits, which is 50 s times NESTOR_TIMEOUT_FACTOR)
//   BENCH_STORE            `nestor` or `etcd` (nestor)
//   BENCH_LOG_DIR          if set, receives the logs of all processes
import { ok } from 'node:assert';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { startProcesses } from './distributed/clusters.mjs';
import { Client } from './large/client.mjs';
import { CLUSTER_CIDR, Nodes } from './large/nodes.mjs';
import { isRunning, Report, say } from './large/report.mjs';
import { Workload } from './large/workload.mjs';
import { copyLogs, findLastLeader, printWarnings } from './nodes/logs.mjs';

function readCount(name, fallback, least = 1) {
  const value = Number(process.env[name] ?? fallback);
  ok(Number.isInteger(value) && value >= least, `${name} must be a whole number of at least ${least}`);
  return value;
}

const realCount = readCount('BENCH_REAL_NODES', 20, 2);
const nodeCount = readCount('BENCH_NODES', 5000, realCount + 1);
const thinCount = nodeCount - realCount;
const podCount = readCount('BENCH_PODS', 30_000);
const podsPerSecond = readCount('BENCH_PODS_PER_SECOND', 20);
const faultSeconds = readCount('BENCH_FAULT_SECONDS', 25 + 50 * readCount('NESTOR_TIMEOUT_FACTOR', 1));
const leaseSeconds = readCount('BENCH_LEASE_SECONDS', 10, 10);
ok(leaseSeconds < 40, 'BENCH_LEASE_SECONDS must be less than 40, or heartbeats do not go on the bus');
const store = process.env.BENCH_STORE ?? 'nestor';
ok(['nestor', 'etcd'].includes(store), 'BENCH_STORE must be nestor or etcd');

say(
  `store: ${store}; Leases of ${leaseSeconds} s; ${nodeCount} nodes, ${realCount} with real agents; ${podCount} pods at ${podsPerSecond} a second`,
);
const interrupted = new Promise((resolve) => process.on('SIGINT', resolve).on('SIGTERM', resolve));
const realNames = Array.from({ length: realCount }, (_, index) => `worker-${index}`);
const cluster = await startProcesses({
  nodes: 0,
  spareNodes: realNames,
  gateways: 2,
  brokers: 3,
  pingSeconds: leaseSeconds > 10 ? leaseSeconds : undefined,
  usesEtcd: store === 'etcd',
  settings: { CLUSTER_CIDR, NODE_LEASE_DURATION_SECONDS: String(leaseSeconds) },
});
const killAll = () => cluster.children.forEach((child) => child.kill('SIGKILL'));
process.once('exit', killAll);
const report = new Report(cluster);
const client = new Client(cluster, report);
const nodes = new Nodes(cluster, client, report);
const workload = new Workload(client, report);
const failures = new Set();
const progress = setInterval(printFigures, 60_000);

function printFigures() {
  const state = `${nodes.usable.size} nodes are ready, ${nodes.lost.size} became NotReady; ${workload.running.size} pods run, ${workload.pending} wait`;
  report.print(state, thinCount);
  progress.refresh();
  for (const [name, child] of cluster.children) if (!isRunning(child) && !child.killed) fail(`${name} has ended`);
}

/** The run goes on, since its other figures are still of use. */
function fail(reason) {
  if (!failures.has(reason)) say(`FAILED: ${reason}`);
  failures.add(reason);
}

async function waitUntil(state, isReached, limitSeconds) {
  const deadline = performance.now() + limitSeconds * 1000;
  while (!isReached() && performance.now() < deadline) await sleep(100);
  if (isReached()) say(state);
  else fail(`${report.phase}: waited ${limitSeconds} s in vain until ${state}`);
}

async function runPhase(phase, work) {
  report.begin(phase);
  await work();
  await waitUntil('all pods run', () => workload.pending === 0, 60);
  workload.giveUp();
  await confirmWatch().catch((error) => fail(`${phase}: cannot write to a Node: ${error.message}`));
  say(`RESULT of the phase "${phase}"`);
  printFigures();
  if (nodes.lost.size > 0) fail(`${phase}: ${nodes.lost.size} nodes became NotReady`);
  nodes.lost.clear();
}

/** Proves that the watch has delivered all earlier changes of Nodes. */
async function confirmWatch() {
  const patch = { metadata: { annotations: { phase: report.phase } } };
  const { metadata } = await client.api.call('PATCH', `/api/v1/nodes/${realNames[0]}`, patch);
  await waitUntil('the watch of Nodes is current', () => nodes.revision >= Number(metadata.resourceVersion), 30);
}

async function setUp() {
  nodes.startReal('first-real-agent', realNames.slice(0, 1));
  await workload.prepare();
  await client.api.until(() => nodes.usable.size === 1);
  nodes.registerThin(thinCount, leaseSeconds);
  await waitUntil('the thin agents have registered', () => nodes.connected === thinCount, 900);
  nodes.startReal('other-real-agents', realNames.slice(1));
  await waitUntil('all nodes have joined', () => new Set([...nodes.usable, ...nodes.lost]).size === nodeCount, 600);
  nodes.followStreams(nodeCount);
  await waitUntil('the thin agents follow their streams', () => nodes.following === thinCount, 300);
}

async function createPods() {
  const finishLists = workload.startLists();
  await workload.createPods(podCount, podsPerSecond);
  await finishLists();
}

/** The process stays down. One new pod a second shows whether the cluster still works. */
async function kill(name) {
  const child = cluster.children.get(name);
  ok(child.kill('SIGKILL'), `${name} has ended before it was to be killed`);
  await once(child, 'exit');
  say(`killed ${name}`);
  const creating = workload.createPods(faultSeconds, 1);
  // The thin agents report each second.
  await sleep(3000);
  await waitUntil('all thin agents are connected', () => nodes.connected === thinCount, faultSeconds);
  await creating;
}

/** All heartbeats pass through this broker, so its loss is the worst. */
async function findBrokerOfNodeController() {
  for (const { name, natsMonitor } of cluster.brokers) {
    const { connections } = await (await fetch(`${natsMonitor}/connz?limit=100000`)).json();
    if (connections.some((connection) => connection.name?.startsWith('node-controller'))) return name;
  }
  fail('the node controller is not connected');
  return cluster.brokers[0].name;
}

async function run() {
  await runPhase('set-up', setUp);
  await runPhase('load', createPods);
  if (!report.meetsObjectives) fail('load: an objective was missed');
  await runPhase('loss of a broker', async () => kill(await findBrokerOfNodeController()));
  await runPhase('loss of the publishing gateway', () =>
    kill(findLastLeader(cluster, cluster.gateways, 'event-publisher')),
  );
}

try {
  await Promise.race([run(), interrupted.then((signal) => Promise.reject(new Error(`stopped by ${signal}`)))]);
} catch (error) {
  printFigures();
  fail(error.stack);
}
clearInterval(progress);
client.close();
killAll();
printWarnings(cluster);
if (process.env.BENCH_LOG_DIR) copyLogs(cluster, process.env.BENCH_LOG_DIR);
await cluster.stop();
say(failures.size === 0 ? 'passed' : `FAILED: ${[...failures].join('; ')}`);
// An interrupted run still has timers.
process.exit(failures.size === 0 ? 0 : 1);
