// Measures and prints what an idle cluster uses.
import { setTimeout as sleep } from 'node:timers/promises';
import { treeCpuMilliseconds } from '../process-usage.mjs';

const WRITES = 'store writes';

/** The broker's client connections that belong to node agents. */
export async function listAgentConnections({ natsMonitor }) {
  const { connections } = await (await fetch(`${natsMonitor}/connz?limit=100000`)).json();
  return connections.filter(({ name }) => name?.startsWith('node-agent'));
}

/** Counters by the name of their row. NATS counts payloads and headers, without subjects and TLS. */
async function readCounters(cluster, api, fleet) {
  const counters = new Map();
  const add = (row, value) => counters.set(row, (counters.get(row) ?? 0) + value);
  // A list may come from a cache, but a write always returns the store's revision.
  const marker = await api.call('POST', '/api/v1/namespaces/default/podtemplates', {
    metadata: { generateName: 'marker-' },
    template: { spec: { containers: [{ name: 'marker', image: 'marker' }] } },
  });
  add(WRITES, Number(marker.metadata.resourceVersion));
  const broker = await (await fetch(`${cluster.natsMonitor}/varz`)).json();
  add('NATS: messages sent', broker.out_msgs);
  add('NATS: bytes sent', broker.out_bytes);
  for (const connection of await listAgentConnections(cluster)) {
    add('NATS: messages to agents', connection.out_msgs);
    add('NATS: bytes to agents', connection.out_bytes);
    add('NATS: messages from agents', connection.in_msgs);
    add('NATS: bytes from agents', connection.in_bytes);
  }
  for (const [name, child] of cluster.children) {
    const rows = fleet.hosts.has(child) ? ['CPU ms: agents'] : ['CPU ms: control plane', `  ${name}`];
    const cpuMs = treeCpuMilliseconds(child.pid);
    for (const row of rows) add(row, cpuMs);
  }
  return counters;
}

/** The increase of each counter in a minute. */
export async function measureRates(cluster, api, fleet, seconds) {
  const before = await readCounters(cluster, api, fleet);
  const start = performance.now();
  await sleep(seconds * 1000);
  const after = await readCounters(cluster, api, fleet);
  const minutes = (performance.now() - start) / 60_000;
  // The second marker is not a write of the cluster.
  after.set(WRITES, after.get(WRITES) - 1);
  return new Map([...after].map(([row, value]) => [row, (value - before.get(row)) / minutes]));
}

function printRow(name, cells) {
  process.stdout.write(`${name.padEnd(32)}${cells.map((cell) => cell.padStart(16)).join('')}\n`);
}

/** The ratio compares a node of the largest cluster with a node of the smallest. */
export function printCosts(baseline, ratesBySize) {
  const sizes = [...ratesBySize.keys()];
  printRow('a minute', ['without nodes', ...sizes.map((size) => `each of ${size}`), 'ratio']);
  for (const row of ratesBySize.get(sizes[0]).keys()) {
    const base = baseline.get(row) ?? 0;
    const costs = sizes.map((size) => (ratesBySize.get(size).get(row) - base) / size);
    const hasRatio = costs.length > 1 && costs.every((cost) => cost > 0);
    const ratio = hasRatio ? (costs.at(-1) / costs[0]).toFixed(2) : '-';
    printRow(row, [base.toFixed(0), ...costs.map((cost) => cost.toFixed(2)), ratio]);
  }
}
