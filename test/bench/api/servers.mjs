// The API servers that the benchmark compares. Each is { url, tls, headers, residentMegabytes(), stop() }.
import { spawn } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster } from '../cluster.mjs';
import { freePorts } from '../free-ports.mjs';

function residentMegabytes(pids) {
  const sizes = pids.map((pid) => /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);
  return sizes.reduce((sum, size) => sum + Number(size) / 1024, 0);
}

const childrenOf = (pid) => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);

/** `nestor up` with a simulated node. @param workers additional processes that serve the API */
export async function startNestor(workers) {
  const cluster = new Cluster(['--runtime', 'fake', '--gateway-workers', String(workers)]);
  await cluster.ready();
  await cluster.until(() => cluster.call('GET', '/api/v1/namespaces/default/serviceaccounts/default'));
  const { pid } = cluster.process;
  if (workers > 0) await cluster.until(async () => (await processes(cluster)) === workers + 1);
  const { ca, cert, key } = cluster.agent.options;
  return {
    url: cluster.server,
    tls: { ca, cert, key },
    headers: {},
    residentMegabytes: () => residentMegabytes([pid, ...childrenOf(pid)]),
    stop: () => cluster.purge(),
  };
}

/** Number of processes that serve the API. */
function processes({ server, agent }) {
  return new Promise((resolve, reject) => {
    const request = https.get(`${server}/metrics`, { agent }, async (response) => {
      resolve(Number(/^nestor_gateway_processes (\d+)$/m.exec(await text(response))?.[1]));
    });
    request.on('error', reject);
  });
}

/** kube-apiserver with etcd, without controllers. @param program path of kube-apiserver */
export async function startUpstream(program) {
  const home = mkdtempSync(join(tmpdir(), 'nestor-bench-'));
  const file = (name, content) => {
    const path = join(home, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  };
  const [port, client, peer] = await freePorts(3);
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = file('service-accounts.key', privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const token = randomBytes(16).toString('hex');
  const etcd = {
    'data-dir': join(home, 'etcd'),
    'log-level': 'error',
    'listen-client-urls': `http://127.0.0.1:${client}`,
    'advertise-client-urls': `http://127.0.0.1:${client}`,
    'listen-peer-urls': `http://127.0.0.1:${peer}`,
    'initial-advertise-peer-urls': `http://127.0.0.1:${peer}`,
    'initial-cluster': `default=http://127.0.0.1:${peer}`,
  };
  const apiServer = {
    'etcd-servers': `http://127.0.0.1:${client}`,
    'bind-address': '127.0.0.1',
    'advertise-address': '127.0.0.1',
    'secure-port': port,
    'cert-dir': join(home, 'certificates'),
    'token-auth-file': file('tokens', `${token},admin,admin,system:masters\n`),
    'authorization-mode': 'RBAC',
    'service-cluster-ip-range': '10.96.0.0/16',
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-signing-key-file': key,
    'service-account-key-file': key,
    // No controller creates the ServiceAccount `default`.
    'disable-admission-plugins': 'ServiceAccount',
    'endpoint-reconciler-type': 'none',
  };
  const children = [
    ['etcd', etcd],
    [program, apiServer],
  ].map(([command, flags]) =>
    spawn(
      command,
      Object.entries(flags).map(([name, value]) => `--${name}=${value}`),
      { stdio: 'ignore' },
    ),
  );
  const server = {
    url: `https://127.0.0.1:${port}`,
    tls: { rejectUnauthorized: false },
    headers: { authorization: `Bearer ${token}` },
    residentMegabytes: () => residentMegabytes(children.map(({ pid }) => pid)),
    async stop() {
      for (const child of children.reverse()) {
        if (child.exitCode !== null) continue;
        const exit = once(child, 'exit');
        child.kill();
        await exit;
      }
      rmSync(home, { recursive: true, force: true });
    },
  };
  for (const deadline = performance.now() + 60_000; !(await responds(server)); await sleep(100)) {
    if (performance.now() < deadline) continue;
    await server.stop();
    throw new Error(`${program} does not serve its API`);
  }
  return server;
}

function responds({ url, tls, headers }) {
  return new Promise((resolve) => {
    const request = https.get(`${url}/readyz`, { ...tls, headers }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    request.on('error', () => resolve(false));
  });
}
