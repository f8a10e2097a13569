// Starts the two clusters of the comparison: all components in one process, and each component in a separate process, connected
// by NATS with mutual TLS. Both have their store on disk and simulated pods.
import { execFileSync, fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '../free-ports.mjs';
import { residentMegabytes } from '../process-usage.mjs';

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

class Processes {
  directory = mkdtempSync(join(tmpdir(), 'nestor-bench-'));
  children = new Map();

  /** Starts a process whose output goes to `<name>.log`. @param channels more entries of `stdio` */
  run(name, [program, ...args], env = {}, channels = []) {
    const log = openSync(join(this.directory, `${name}.log`), 'a');
    const child = spawn(program, args, {
      env: { PATH: process.env.PATH, NESTOR_TIMEOUT_FACTOR: process.env.NESTOR_TIMEOUT_FACTOR, ...env },
      stdio: ['ignore', log, log, ...channels],
    });
    this.children.set(name, child);
    return child;
  }

  async stop() {
    for (const child of [...this.children.values()].reverse()) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      const exited = once(child, 'exit');
      child.kill('SIGTERM');
      const limit = setTimeout(() => child.kill('SIGKILL'), 20_000);
      await exited;
      clearTimeout(limit);
    }
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Resident memory in megabytes, by process. */
  memory() {
    const members = [...this.children].filter(([name]) => name !== 'informers');
    return new Map(members.map(([name, { pid }]) => [name, residentMegabytes([pid])]));
  }
}

export async function startOneProcess() {
  const cluster = new Processes();
  try {
    const env = { ...process.env, BENCH: JSON.stringify({ directory: join(cluster.directory, 'data'), nodes: NODES }) };
    const child = fork(join(here, 'one-process.mjs'), { env });
    cluster.children.set('nestor', child);
    const [{ server, kubeconfig }] = await once(child, 'message');
    return Object.assign(cluster, { server, kubeconfig, informers: async () => child });
  } catch (error) {
    await cluster.stop();
    throw error;
  }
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
export async function startProcesses({
  nodes = NODES,
  spareNodes = [],
  usesEtcd = false,
  settings = {},
  gateways = 1,
  brokers = 1,
  pingSeconds,
} = {}) {
  const cluster = new Processes();
  try {
    const names = Array.from({ length: nodes }, (_, i) => `node-${i}`);
    const ports = await freePorts(8 + gateways + elected.length + nodes);
    return await startOn(cluster, ports, {
      nodes: names,
      spareNodes,
      usesEtcd,
      settings,
      gateways,
      brokers,
      pingSeconds,
    });
  } catch (error) {
    await cluster.stop();
    throw error;
  }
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
  const file = (folder, name) => join(pki, folder, name);
  const tls = (folder, base = 'tls') => ({
    TLS_CA_FILE: file(folder, 'ca.crt'),
    TLS_CERT_FILE: file(folder, `${base}.crt`),
    TLS_KEY_FILE: file(folder, `${base}.key`),
  });
  const serving = (folder) => ({
    SERVING_CERT_FILE: file(folder, 'tls.crt'),
    SERVING_KEY_FILE: file(folder, 'tls.key'),
    CLIENT_CA_FILE: file(folder, 'ca.crt'),
  });
  const ready = [];
  const app = (name, env, path = name) => {
    const health = `127.0.0.1:${healthPorts.pop()}`;
    const command = [process.execPath, join(root, `dist/apps/${path}/main.js`)];
    cluster.run(name, command, { HEALTH_ADDRESS: health, ...settings, ...env });
    ready.push([name, `http://${health}/readyz`]);
  };
  const natsConfig = readFileSync(file('nats', 'nats.conf'), 'utf8')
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
      ETCD_CERT_FILE: file('store', 'tls.crt'),
      ETCD_KEY_FILE: file('store', 'tls.key'),
      ETCD_TRUSTED_CA_FILE: file('store', 'ca.crt'),
      ETCD_CLIENT_CERT_AUTH: 'true',
    });
  } else {
    app('store', { STORE_DATA_DIR: storeDir, LISTEN_ADDRESS: `127.0.0.1:${store}`, ...serving('store') });
  }
  const gatewaySettings = {
    ...tls('gateway', 'client'),
    ...serving('gateway'),
    NATS_URL: brokers.map(({ host }) => `tls://${host}:${nats}`).join(','),
    NATS_ACCOUNT_SEED_FILE: file('gateway', 'bus-account.seed'),
    STORE_ENDPOINTS: `https://127.0.0.1:${store}`,
    ADVERTISE_ADDRESS: '127.0.0.1',
    SERVICE_ACCOUNT_KEY_FILE: file('gateway', 'service-account.key'),
    KUBELET_CLIENT_CERT_FILE: file('gateway', 'kubelet-client.crt'),
    KUBELET_CLIENT_KEY_FILE: file('gateway', 'kubelet-client.key'),
  };
  for (const { name, host } of gateways)
    app(name, { ...gatewaySettings, LISTEN_ADDRESS: `${host}:${gateway}` }, 'gateway');
  for (const { name, keys = {} } of elected) {
    const keyFiles = Object.entries(keys).map(([setting, key]) => [setting, file(name, key)]);
    app(name, { API_SERVERS: apiServers, ...tls(name), ...Object.fromEntries(keyFiles) });
  }
  app('dns', { API_SERVERS: apiServers, ...tls('dns'), LISTEN_ADDRESS: '127.0.0.1:0' });
  const agentSettings = (node) => {
    const dataDir = join(directory, `data-${node}`);
    mkdirSync(dataDir);
    return {
      ...settings,
      ...tls(`node-${node}`),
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
      ca: file('scheduler', 'ca.crt'),
      cert: file('scheduler', 'tls.crt'),
      key: file('scheduler', 'tls.key'),
    };
    const env = { ...process.env, BENCH_INFORMERS: JSON.stringify({ servers: [server], tls: certificate }) };
    const child = fork(join(here, 'informers.mjs'), { env });
    children.set('informers', child);
    return child;
  };
  return Object.assign(cluster, {
    server,
    kubeconfig: readFileSync(file('admin', 'kubeconfig'), 'utf8'),
    informers,
    agentSettings,
    gateways,
    brokers: brokers.map(({ name, host }) => ({ name, natsMonitor: `http://${host}:${natsMonitor}` })),
    natsMonitor: `http://127.0.0.1:${natsMonitor}`,
  });
}

async function untilReady(name, url, child) {
  for (const start = performance.now(); performance.now() - start < START_MS; await sleep(20)) {
    if (child.exitCode !== null) throw new Error(`${name} has ended`);
    try {
      if ((await fetch(url)).ok) return;
    } catch {
      // The process does not listen yet.
    }
  }
  throw new Error(`${name} is not ready`);
}
