// Measures the CPU time of idle clusters, all at the same time. It includes the programs that they start, but not their pods.
//
//   node test/bench/idle.bench.mjs [part of a cluster's name …]
//   KUBE_APISERVER   path of a kube-apiserver to compare with, beside kube-controller-manager and kube-scheduler; needs etcd in the PATH
import { spawn, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { startNestor, startUpstream } from './api/servers.mjs';
import { deployment, report } from './cluster.mjs';
import { startProcesses } from './distributed/clusters.mjs';
import { canRunCompose, composeCpuMilliseconds, prepareCompose } from './distributed/compose.mjs';
import { image } from './pods.mjs';
import { cpuMilliseconds } from './process-usage.mjs';
import { requireHelper } from './typescript.mjs';

if (process.getuid?.() !== 0 || spawnSync('nats-server', ['--version']).error !== undefined) {
  process.stdout.write('SKIPPED: the simulated machines need root and nats-server\n');
  process.exit(0);
}

const MINUTE_MS = 60_000;
const lab = await requireHelper('../server/servers-lab.ts').ServersLab.create(5);
const stops = [() => lab.destroy()];

// Each of these functions starts a cluster, and resolves with a function that returns its CPU time in milliseconds.

async function upstream(program) {
  const api = await startUpstream(program);
  stops.push(() => api.stop());
  await api.call('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata: { name: 'bench' },
    roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'default', name: 'default' }],
  });
  const { status } = await api.call('POST', '/api/v1/namespaces/default/serviceaccounts/default/token', {});
  const kubeconfig = join(lab.directory, 'upstream.json');
  const config = {
    clusters: [{ name: 'bench', cluster: { server: api.url, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'bench', user: { token: status.token } }],
    contexts: [{ name: 'bench', context: { cluster: 'bench', user: 'bench' } }],
    'current-context': 'bench',
  };
  writeFileSync(kubeconfig, JSON.stringify(config), { mode: 0o600 });
  const pids = ['kube-controller-manager', 'kube-scheduler'].map((name) => {
    const child = spawn(join(dirname(program), name), [`--kubeconfig=${kubeconfig}`, '--secure-port=0'], {
      stdio: 'ignore',
    });
    stops.push(() => child.kill('SIGKILL'));
    return child.pid;
  });
  return () => api.cpuMilliseconds() + cpuMilliseconds(pids);
}

async function up() {
  const cluster = await startNestor(0);
  stops.push(() => cluster.stop());
  return cluster.cpuMilliseconds;
}

async function processes() {
  const cluster = await startProcesses();
  stops.push(() => cluster.stop());
  return () => cpuMilliseconds([...cluster.children.values()].map(({ pid }) => pid));
}

async function compose() {
  const project = await prepareCompose();
  stops.push(() => project.dispose());
  await project.follow('Start');
  return () => composeCpuMilliseconds(project);
}

async function servers(...hosts) {
  await lab.formCluster('--runtime native --ingress', hosts);
  // These fields count hundredths of a second, for a process and for its children that have ended.
  const command = `for pid in $(pgrep -f 'nestor (server|run)|^nats-server'); do cat /proc/$pid/stat; done |
    awk '{ sum += $14 + $15 + $16 + $17 } END { print 10 * sum }'`;
  return async () => {
    const times = await Promise.all(hosts.map((host) => lab.sh(host, command)));
    return times.reduce((sum, time) => sum + Number(time), 0) / hosts.length;
  };
}

async function serverWithPods(host) {
  const read = await servers(host);
  // One process responds to the probes of all pods, to save memory.
  const script = "http.createServer((_, response) => response.end()).listen(8000, () => console.log('listening'))";
  await lab.start(host, `node -e "${script}"`).printed(/listening/);
  const pods = deployment('idle', 100, image);
  const probe = { httpGet: { host: '127.0.0.1', port: 8000 } };
  Object.assign(pods.spec.template.spec.containers[0], { livenessProbe: probe, readinessProbe: probe });
  await lab.sh(
    host,
    `echo '${JSON.stringify(pods)}' | kubectl create -f -; kubectl rollout status deploy/idle --timeout 3m`,
  );
  return read;
}

/** Estimates the proportional set size on a machine of its own: other clusters here share the pages of the programs, which would lower it. */
async function reportMemory(host) {
  const script = `for pid in $(pgrep -f '[n]estor (server|run)|^nats-server'); do
    awk -v name="$(tr '\\0' ' ' </proc/$pid/cmdline | grep -oE '(run [a-z-]+|nats-server|server) ' | head -1)" \\
      '/^Rss:/ { rss = $2 } /^Anonymous:/ { print name, ",", $2, ",", rss - $2 }' /proc/$pid/smaps_rollup; done`;
  const rows = (await lab.sh(host, script))
    .trim()
    .split('\n')
    .map((line) => line.split(','));
  const mapped = (isNats) =>
    Math.max(...rows.filter(([name]) => name.startsWith('nats') === isNats).map((row) => Number(row[2])));
  rows.push(['pages of node and nats-server', mapped(true) + mapped(false)]);
  for (const [name, kib] of rows)
    process.stdout.write(`  ${name.padEnd(50)} ${(kib / 1024).toFixed(0).padStart(7)} MB\n`);
  report(
    'memory of one server',
    rows.reduce((sum, [, kib]) => sum + kib / 1024, 0),
    250,
    'MB',
  );
}

const { KUBE_APISERVER } = process.env;
const wanted = process.argv.slice(2);
/** A goal is a share of upstream's CPU time. */
const clusters = [
  { name: 'nestor up', goal: 0.2, start: up },
  { name: 'one server', goal: 0.5, start: () => servers('host1') },
  { name: 'three servers, mean', goal: 1, start: () => servers('host2', 'host3', 'host4') },
  { name: 'a process for each component, four nodes', start: processes },
  // Each health check starts anew after five minutes.
  ...(canRunCompose() ? [{ name: 'docker-compose.yml, with Docker itself', start: compose, minutes: 5 }] : []),
  { name: 'a server with 100 pods, two probes each', start: () => serverWithPods('host5') },
].filter(({ name }) => wanted.length === 0 || wanted.some((part) => name.includes(part)));
if (KUBE_APISERVER) clusters.unshift({ name: "upstream's four processes", start: () => upstream(KUBE_APISERVER) });

try {
  const readers = [];
  for (const { start } of clusters) readers.push(await start());
  const readAfter = (ms) => sleep(ms).then(() => Promise.all(readers.map((read) => read())));
  const measuredMs = MINUTE_MS * Math.max(...clusters.map(({ minutes = 1 }) => minutes));
  // In the first minute V8 still collects the garbage of the start.
  const before = await readAfter(MINUTE_MS);
  const percents = (await readAfter(measuredMs)).map((time, index) => (100 * (time - before[index])) / measuredMs);
  for (const [index, { name, goal }] of clusters.entries()) {
    if (KUBE_APISERVER && goal) report(name, percents[index], Number((goal * percents[0]).toFixed(2)), '%');
    else process.stdout.write(`${name.padEnd(52)} ${percents[index].toFixed(2).padStart(7)} %\n`);
  }
  if (clusters.some(({ name }) => name === 'one server')) await reportMemory('host1');
} finally {
  for (const stop of stops.reverse()) await stop();
}
