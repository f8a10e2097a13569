// Measures how long the service proxy takes to apply one change of a Service's endpoints to nftables, with 5,000 Services and 50,000
// endpoints. Also measures the regular check whether another program has deleted the rules. Runs in a network namespace of its own.
// Needs root, nft and dist (npm run build).
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { report } from './cluster.mjs';

const SERVICES = 5000;
const ENDPOINTS = 10;
const CHANGES = 40;
const GOAL_MS = 200;
const require = createRequire(import.meta.url);

if (process.env.NESTOR_BENCH_NAMESPACE === undefined) {
  const argv = ['--net', process.execPath, ...process.execArgv, fileURLToPath(import.meta.url)];
  const env = { ...process.env, NESTOR_BENCH_NAMESPACE: 'true' };
  process.exit(spawnSync('unshare', argv, { stdio: 'inherit', env }).status ?? 1);
}

const service = (index) => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'default', name: `web-${index}` },
  spec: { clusterIP: `10.96.${index >> 8}.${index & 255}`, ports: [{ port: 80, protocol: 'TCP' }] },
});

const address = (index) => `10.${128 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`;

/** @param moved how often the first endpoint has been replaced by one with a new address */
const slice = (index, moved = 0) => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: {
    namespace: 'default',
    name: `web-${index}`,
    labels: { 'kubernetes.io/service-name': `web-${index}` },
  },
  addressType: 'IPv4',
  ports: [{ name: '', port: 8080, protocol: 'TCP' }],
  endpoints: Array.from({ length: ENDPOINTS }, (_, one) => ({
    addresses: [address(one === 0 && moved > 0 ? SERVICES * ENDPOINTS + moved : index * ENDPOINTS + one)],
    conditions: { ready: true },
    targetRef: { kind: 'Pod', uid: `${index}-${one}` },
  })),
});

/** In milliseconds: CPU time of the programs that this process has run, with a resolution of 10 ms. */
function childMs() {
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ');
  return (Number(fields[13]) + Number(fields[14])) * 10;
}

function ownMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

const { FakeCluster } = require('../../dist/libs/testing/index.js');
const { Registry, silentLogger } = require('../../dist/libs/telemetry/index.js');
const { systemClock } = require('../../dist/libs/machinery/index.js');
const { createHostNetwork, createServiceProxy } = require('../../dist/libs/host-network/index.js');

// Otherwise the proxy expects the bridge of the first pod soon, and looks for it in each pass.
for (const command of ['link add br0 type bridge', 'address add 10.128.0.1/14 dev br0', 'link set br0 up']) {
  if (spawnSync('ip', command.split(' '), { stdio: 'inherit' }).status !== 0) process.exit(1);
}

const indices = Array.from({ length: SERVICES }, (_, index) => index);
const cluster = new FakeCluster().add(...indices.map(service), ...indices.map((index) => slice(index)));
const config = { cluster: 'bench', nodeNames: ['here'], clusterCidr: '10.128.0.0/14', serviceCidr: '10.96.0.0/16' };
const host = createHostNetwork({ ...config, logger: silentLogger() });
let applied = () => undefined;
const network = { ...host, apply: (script) => host.apply(script).then(() => applied()) };
const nextChange = () => new Promise((resolve) => (applied = resolve));
const first = nextChange();
const proxy = await createServiceProxy(
  { ...config, forwarderAddresses: [] },
  {
    informers: cluster.informers,
    network,
    clock: systemClock,
    random: Math.random,
    logger: silentLogger(),
    metrics: new Registry(),
  },
);
await first;

const times = [];
let start = [0, 0];
for (let change = -5; change < CHANGES; change++) {
  // The proxy waits between two passes, which is not part of the result.
  await sleep(100);
  if (change === 0) start = [ownMs(), childMs()];
  const done = nextChange();
  const begin = performance.now();
  cluster.add(slice((change + 5) * 97, change + 6));
  await done;
  if (change >= 0) times.push(performance.now() - begin);
}
await sleep(100);
const [own, children] = [ownMs() - start[0], childMs() - start[1]].map((ms) => ms / CHANGES);
await proxy.stop();
const beforeCheck = performance.now();
await network.prepare();
const check = performance.now() - beforeCheck;

times.sort((a, b) => a - b);
report('one change, median', times[CHANGES >> 1], GOAL_MS, 'ms');
report('one change, slowest', times[CHANGES - 1], GOAL_MS, 'ms');
report('the check of the host, once a minute', check, GOAL_MS, 'ms');
process.stdout.write(`CPU time of a change: ${own.toFixed(0)} ms in Node, ${children.toFixed(0)} ms in nft\n`);
