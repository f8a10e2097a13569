// Measures metrics of 10,000 simulated pods on 500 nodes, whose agents report every 15 s: a scrape of the state of all objects, and the metrics
// server as a process of its own.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import https from 'node:https';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, deployment, report } from './cluster.mjs';

const program = join(dirname(fileURLToPath(import.meta.url)), '../../dist/apps/autoscaler/main.js');
const pods = 10_000;
const settleMs = 45_000;
const measuredMs = 60_000;

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  server.close();
  return port;
}

/** CPU seconds and resident megabytes of a process. */
function usageOf({ pid }) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
  const memory = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1];
  return { cpu: (Number(fields[11]) + Number(fields[12])) / 100, memory: Number(memory) / 1024 };
}

/** Seconds until all of the response has arrived, as Prometheus asks for it. */
async function scrape({ server, agent }) {
  const start = performance.now();
  const path = '/apis/monitoring.nestor.dev/v1/metrics/kube-state-metrics';
  const [response] = await once(
    https.get(`${server}${path}`, { agent, headers: { 'accept-encoding': 'gzip' } }),
    'response',
  );
  await once(response.resume(), 'end');
  if (response.statusCode !== 200) throw new Error(`${path}: ${response.statusCode}`);
  return (performance.now() - start) / 1000;
}

async function measure() {
  const port = await freePort();
  const url = `nats://127.0.0.1:${port}`;
  const broker = spawn('nats-server', ['-a', '127.0.0.1', '-p', String(port)], { stdio: 'ignore' });
  await sleep(500);
  const cluster = new Cluster(['--runtime', 'fake', '--nodes', '500', '--bus', url]);
  let server;
  try {
    await cluster.ready();
    const path = '/apis/apps/v1/namespaces/default/deployments';
    await cluster.call('POST', path, deployment('many', pods, 'image:1'));
    const isReady = async () => (await cluster.call('GET', `${path}/many`)).status.readyReplicas === pods;
    await cluster.until(isReady, 900_000, 1000);
    report('the first scrape of all objects', await scrape(cluster), 1, 's');
    await sleep(15_000);
    report('the next scrape', await scrape(cluster), 1, 's');
    server = spawn(process.execPath, [program], { stdio: 'ignore', env: { ...process.env, NATS_URL: url } });
    await sleep(settleMs);
    const before = usageOf(server);
    await sleep(measuredMs);
    const after = usageOf(server);
    report(`CPU with ${pods} pods`, ((after.cpu - before.cpu) / measuredMs) * 100_000, 5, '% of a core');
    report('resident memory', after.memory, 100, 'MB');
  } finally {
    server?.kill();
    await cluster.purge();
    broker.kill();
  }
}

if (spawnSync('nats-server', ['--version']).status === 0) await measure();
else process.stdout.write('SKIPPED: no nats-server here\n');
