// Starts the two clusters of the comparison: all components in one process, and each component in a separate process, connected
// by NATS with mutual TLS. Both have their store on disk and simulated pods.
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freePorts } from '../free-ports.mjs';
import { residentMegabytes } from '../process-usage.mjs';
import { requireHelper } from '../typescript.mjs';
import { until } from './api.mjs';

const { ComponentKeys } = requireHelper('../tools/component-keys.ts');
const { ProcessGroup } = requireHelper('../tools/process-group.ts');

const here = dirname(fileURLToPath(import.meta.url));
const root = join(here, '../../..');
const START_MS = 120_000;
export const NODES = 4;

/** Components with leader election. The benchmark runs one replica of each. */
const elected = createRequire(import.meta.url)('../../../dist/apps/components.js').electedComponents();

/** Sends a message to a child and waits for its response. */
export async function ask(child, message) {
  child.send(message);
  const [response] = await once(child, 'message');
  if (response.error !== undefined) throw new Error(response.error);
  return response;
}

class Processes extends ProcessGroup {
  /** The `ChildProcess` of each process, by name. */
  children = new Map();

  /** Starts a process, and returns its `ChildProcess`. */
  run(name, command, settings = {}, hasIpc = false) {
    // The flags of the benchmark's own process must not change what it measures.
    const env = {
      NODE_OPTIONS: undefined,
      KUBECONFIG: undefined,
      NESTOR_TIMEOUT_FACTOR: process.env.NESTOR_TIMEOUT_FACTOR,
      ...settings,
    };
    const added = this.add({ name, command, env, hasIpc });
    added.start();
    this.children.set(name, added.child);
    return added.child;
  }

  /** Starts a script of this folder, which exchanges messages with the benchmark. Prints its log if it fails. */
  fork(name, script, settings) {
    const child = this.run(name, [process.execPath, join(here, script)], { ...process.env, ...settings }, true);
    return child.once('exit', (code) => code && process.stderr.write(this.get(name).log));
  }

  /** Resident memory in megabytes, by process. */
  memory() {
    const members = [...this.children].filter(([name]) => name !== 'informers');
    return new Map(members.map(([name, { pid }]) => [name, residentMegabytes([pid])]));
  }
}

export function startOneProcess() {
  const cluster = new Processes();
  return cluster.setUp(async () => {
    const BENCH = JSON.stringify({ directory: join(cluster.directory, 'data'), nodes: NODES });
    const child = cluster.fork('nestor', 'one-process.mjs', { BENCH });
    const [{ server, kubeconfig }] = await once(child, 'message');
    Object.assign(cluster, { server, kubeconfig, informers: async () => child });
  });
}

/**
 * @param nodes how many node agents to start, each in its own process
 * @param spareNodes names of more nodes, which only get certificates; the caller starts them with `agentSettings(name)`
 * @param usesEtcd whether real etcd replaces the store
 * @param settings environment variables for all components
 * @param gateways how many gateways to start
 * @param brokers how many NATS servers to start, in a mesh. Replicas listen on 127.0.0.1, 127.0.0.2 and so on.
 * @param pingSeconds replaces the `ping_interval` of a mesh
 */
export function startProcesses({
  nodes = NODES,
  spareNodes = [],
  usesEtcd = false,
  settings = {},
  gateways = 1,
  brokers = 1,
  pingSeconds,
} = {}) {
  const cluster = new Processes();
  return cluster.setUp(async () => {
    const names = Array.from({ length: nodes }, (_, i) => `node-${i}`);
    const ports = await freePorts(8 + gateways + elected.length + nodes);
    await startOn(cluster, ports, { nodes: names, spareNodes, usesEtcd, settings, gateways, brokers, pingSeconds });
  });
}

function listReplicas(name, count) {
  return Array.from({ length: count }, (_, i) => ({
    name: count === 1 ? name : `${name}-${i}`,
    host: `127.0.0.${i + 1}`,
  }));
}

const joinHosts = (replicas) => replicas.map(({ host }) => host).join(',');

async function startOn(cluster, ports, { nodes, spareNodes, usesEtcd, settings, pingSeconds, ...counts }) {
  const [nats, natsRoutes, natsMonitor, store, storePeer, gateway, ...healthPorts] = ports;
  const { directory, children } = cluster;
  const server = `https://127.0.0.1:${gateway}`;
  const brokers = listReplicas('nats', counts.brokers);
  const gateways = listReplicas('gateway', counts.gateways).map((one) => ({
    ...one,
    url: `https://${one.host}:${gateway}`,
  }));
  const apiServers = gateways.map(({ url }) => url).join(',');
  const allNodes = [...nodes, ...spareNodes];
  const pki = join(directory, 'pki');
  const init = ['pki', 'init', '--directory', pki, '--gateway-host', joinHosts(gateways), '--node', allNodes.join(',')];
  if (brokers.length > 1) init.push('--nats-route', joinHosts(brokers));
  execFileSync(join(root, 'bin/nestor'), [...init, '--server', server, '--nats-port', String(nats)], { stdio: 'pipe' });
  const keys = new ComponentKeys(pki);
  const ready = [];
  const app = (name, env, path = name) => {
    const health = `127.0.0.1:${healthPorts.pop()}`;
    const command = [process.execPath, join(root, `dist/apps/${path}/main.js`)];
    cluster.run(name, command, { HEALTH_ADDRESS: health, ...settings, ...env });
    ready.push([name, `http://${health}/readyz`]);
  };
  const natsConfig = readFileSync(keys.file('nats', 'nats.conf'), 'utf8')
    .replaceAll(':6222"', `:${natsRoutes}"`)
    .replace(/ping_interval: .*/, (line) => (pingSeconds ? `ping_interval: "${pingSeconds}s"` : line));
  for (const { name, host } of brokers) {
    const path = join(directory, `${name}.conf`);
    writeFileSync(path, `${natsConfig.replaceAll('0.0.0.0', host)}http: "${host}:${natsMonitor}"\n`);
    cluster.run(name, ['nats-server', '-c', path]);
  }
  const storeDir = join(directory, 'store');
  if (usesEtcd) {
    cluster.run('etcd', ['etcd', '--logger=zap'], {
      ETCD_DATA_DIR: storeDir,
      ETCD_LISTEN_CLIENT_URLS: `https://127.0.0.1:${store}`,
      ETCD_ADVERTISE_CLIENT_URLS: `https://127.0.0.1:${store}`,
      ETCD_LISTEN_PEER_URLS: `http://127.0.0.1:${storePeer}`,
      ETCD_CERT_FILE: keys.file('store', 'tls.crt'),
      ETCD_KEY_FILE: keys.file('store', 'tls.key'),
      ETCD_TRUSTED_CA_FILE: keys.file('store', 'ca.crt'),
      ETCD_CLIENT_CERT_AUTH: 'true',
    });
  } else {
    app('store', { STORE_DATA_DIR: storeDir, LISTEN_ADDRESS: `127.0.0.1:${store}`, ...keys.serving('store') });
  }
  const gatewaySettings = {
    ...keys.gateway(),
    NATS_URL: brokers.map(({ host }) => `tls://${host}:${nats}`).join(','),
    STORE_ENDPOINTS: `https://127.0.0.1:${store}`,
    ADVERTISE_ADDRESS: '127.0.0.1',
  };
  for (const { name, host } of gateways)
    app(name, { ...gatewaySettings, LISTEN_ADDRESS: `${host}:${gateway}` }, 'gateway');
  for (const component of elected) app(component.name, { API_SERVERS: apiServers, ...keys.controller(component) });
  app('dns', { API_SERVERS: apiServers, ...keys.client('dns'), LISTEN_ADDRESS: '127.0.0.1:0' });
  const agentSettings = (node) => {
    const dataDir = join(directory, `data-${node}`);
    mkdirSync(dataDir);
    return {
      ...settings,
      ...keys.client(`node-${node}`),
      API_SERVERS: apiServers,
      NODE_NAME: node,
      NODE_IP: '127.0.0.1',
      RUNTIME: 'fake',
      DATA_DIR: dataDir,
      LISTEN_ADDRESS: '127.0.0.1:0',
    };
  };
  for (const node of nodes) app(`node-agent ${node}`, agentSettings(node), 'node-agent');
  for (const [name, url] of ready) await untilReady(name, url, children.get(name));
  const informers = async () => {
    const certificate = {
      ca: keys.file('scheduler', 'ca.crt'),
      cert: keys.file('scheduler', 'tls.crt'),
      key: keys.file('scheduler', 'tls.key'),
    };
    const BENCH_INFORMERS = JSON.stringify({ servers: [server], tls: certificate });
    return cluster.fork('informers', 'informers.mjs', { BENCH_INFORMERS });
  };
  Object.assign(cluster, {
    server,
    kubeconfig: readFileSync(keys.file('admin', 'kubeconfig'), 'utf8'),
    informers,
    agentSettings,
    gateways,
    brokers: brokers.map(({ name, host }) => ({ name, natsMonitor: `http://${host}:${natsMonitor}` })),
    natsMonitor: `http://127.0.0.1:${natsMonitor}`,
  });
}

async function untilReady(name, url, child) {
  const hasEnded = () => child.exitCode !== null;
  await until(async () => hasEnded() || (await fetch(url)).ok, START_MS, 20).catch((cause) => {
    throw new Error(`${name} is not ready`, { cause });
  });
  if (hasEnded()) throw new Error(`${name} has ended`);
}
