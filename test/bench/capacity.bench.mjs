// Measures what routine work costs each process of a cluster of separate services. docs/reference/performance.md derives limits from it.
import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Api } from './distributed/api.mjs';
import { NODES, startProcesses } from './distributed/clusters.mjs';
import { podsPerSecond, PODS } from './distributed/measures.mjs';
import { bytesWritten, cpuMilliseconds } from './process-usage.mjs';

const WRITES = 1000;
const WRITERS = 8;
const IDLE_SECONDS = 10;
/** A cluster whose store writes less in a second has finished what writes have caused. */
const QUIET_BYTES = 60_000;
const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';

/** The processes of each column. It shows the one that has used the most. */
const columns = [
  ['gateway', /^gateway$/],
  ['store', /^store$/],
  ['NATS', /^nats$/],
  ['scheduler', /^scheduler$/],
  ['busiest controller', /-controller$/],
  ['node agent', /^node-agent/],
];

/** Each resolves with the number of things that it has done. */
const work = {
  'a node renews its lease': (api) =>
    patchNodes(api, (node) => [`${leases}/${node}`, { spec: { renewTime: microTime() } }]),
  'a node reports its status': (api) =>
    patchNodes(api, (node, index) => [
      `/api/v1/nodes/${node}/status`,
      { status: { nodeInfo: { bootID: `${index}` } } },
    ]),
  'a pod of a Service starts and is deleted': async (api) => {
    await podsPerSecond(api);
    return PODS;
  },
};

function microTime() {
  return new Date().toISOString().replace('Z', `${String(process.hrtime()[1] % 1000).padStart(3, '0')}Z`);
}

/** @param patchOf returns the path and the patch */
async function patchNodes(api, patchOf) {
  let next = 0;
  const write = async () => {
    while (next < WRITES) await api.call('PATCH', ...patchOf(`node-${next % NODES}`, next++));
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  return WRITES;
}

async function untilQuiet({ pid }) {
  for (let seconds = 0; seconds < 120; seconds++) {
    const before = bytesWritten(pid);
    await sleep(1000);
    if (bytesWritten(pid) - before < QUIET_BYTES) return;
  }
  throw new Error('the cluster does not come to rest');
}

/** Resolves with what each process has used during `run`, and for how long and for how many things it has run. */
async function usageDuring({ children }, run) {
  const read = () =>
    [...children].map(([name, { pid }]) => ({ name, ms: cpuMilliseconds([pid]), bytes: bytesWritten(pid) }));
  const before = read();
  const start = performance.now();
  const count = await run();
  await untilQuiet(children.get('store'));
  const used = read().map(({ name, ms, bytes }, i) => ({
    name,
    ms: ms - before[i].ms,
    bytes: bytes - before[i].bytes,
  }));
  return { used, count, seconds: (performance.now() - start) / 1000 };
}

/** @param costOf gets `ms` or `bytes` and the index of a process */
function printRow(title, names, costOf) {
  const most = (field, pattern) => Math.max(...names.map((name, i) => (pattern.test(name) ? costOf(field, i) : 0)));
  const cpu = columns.map(([, pattern]) => `${most('ms', pattern).toFixed(2)} ms`);
  const bytes = [/^store$/, /^nats$/].map((pattern) => `${(most('bytes', pattern) / 1000).toFixed(1)} kB`);
  process.stdout.write(`| ${[title, ...cpu, ...bytes].join(' | ')} |\n`);
}

async function measure(cluster, api) {
  await api.until(() => api.call('GET', '/api/v1/namespaces/default/serviceaccounts/default'));
  const service = { metadata: { name: 'many' }, spec: { selector: { app: 'many' }, ports: [{ port: 80 }] } };
  await api.call('POST', '/api/v1/namespaces/default/services', service);
  // V8 compiles the code during a first round.
  for (const run of Object.values(work)) await usageDuring(cluster, () => run(api));
  const titles = ['', ...columns.map(([title]) => title), 'written by the store', 'sent by NATS'];
  process.stdout.write(`| ${titles.join(' | ')} |\n|${' --- |'.repeat(titles.length)}\n`);
  const names = [...cluster.children.keys()];
  const idle = await usageDuring(cluster, () => sleep(IDLE_SECONDS * 1000));
  const idleRate = (field, i) => idle.used[i][field] / idle.seconds;
  printRow('an idle second', names, idleRate);
  for (const [title, run] of Object.entries(work)) {
    const { used, count, seconds } = await usageDuring(cluster, () => run(api));
    printRow(title, names, (field, i) => (used[i][field] - idleRate(field, i) * seconds) / count);
  }
}

if (spawnSync('nats-server', ['--version']).status !== 0) {
  process.stdout.write('SKIPPED: no nats-server here\n');
} else {
  const cluster = await startProcesses();
  const api = new Api(cluster.server, cluster.kubeconfig);
  try {
    await measure(cluster, api);
  } finally {
    api.close();
    await cluster.stop();
  }
}
