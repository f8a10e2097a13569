// The API servers that the benchmark compares. Each is { name, url, secureContext, call(), cpuMilliseconds(), residentMegabytes(), stop() }.
// `call` sends a request of the administrator.
import { spawn } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { Cluster } from '../cluster.mjs';
import { freePorts } from '../free-ports.mjs';
import { cpuMilliseconds, residentMegabytes, withChildren } from '../process-usage.mjs';
import { loopbackCertificate } from './certificate.mjs';

/**
 * `nestor up` with simulated nodes.
 * @param workers additional processes that serve the API; undefined leaves that to Nestor
 * @param program the bin/nestor of another version
 */
export async function startNestor(workers, program, nodes = 1) {
  const flags = workers === undefined ? [] : ['--gateway-workers', String(workers)];
  const cluster = new Cluster(['--runtime', 'fake', '--nodes', String(nodes), ...flags], {}, program);
  await cluster.ready();
  const { pid } = cluster.process;
  if (workers > 0) await cluster.until(async () => (await processes(cluster)) === workers + 1);
  const pids = () => withChildren(pid);
  return {
    name: program === undefined ? 'Nestor' : 'reference',
    url: cluster.server,
    secureContext: createSecureContext({ ca: cluster.agent.options.ca }),
    call: (method, path, body) => cluster.call(method, path, body),
    cpuMilliseconds: () => cpuMilliseconds(pids()),
    residentMegabytes: () => residentMegabytes(pids()),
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

/**
 * kube-apiserver with etcd.
 * @param program path of kube-apiserver
 * @param clients programs in its folder that also run, with their flags. Each has its own user, because API Priority and Fairness
 * does not limit the administrator.
 */
export async function startUpstream(program, clients = {}) {
  const home = mkdtempSync(join(tmpdir(), 'nestor-bench-'));
  const file = (name, content) => {
    const path = join(home, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  };
  const [port, client, peer] = await freePorts(3);
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = file('service-accounts.key', privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const { ca, certificatePem, keyPem } = await loopbackCertificate();
  const token = randomBytes(16).toString('hex');
  const clientTokens = Object.keys(clients).map((name) => `${token}-${name},system:${name},${name}\n`);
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
    'tls-cert-file': file('server.crt', certificatePem),
    'tls-private-key-file': file('server.key', keyPem),
    'token-auth-file': file('tokens', `${token},admin,admin,system:masters\n${clientTokens.join('')}`),
    'authorization-mode': 'Node,RBAC',
    'service-cluster-ip-range': '10.96.0.0/16',
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-signing-key-file': key,
    'service-account-key-file': key,
    'endpoint-reconciler-type': 'none',
  };
  const children = [];
  const pids = [];
  const start = (command, flags) => {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    const child = spawn(command, args, { stdio: 'ignore' });
    children.push(child);
    pids.push(child.pid);
  };
  start('etcd', etcd);
  start(program, apiServer);
  const agent = new https.Agent({ keepAlive: true, ca });
  const url = `https://127.0.0.1:${port}`;
  const server = {
    name: 'kube-apiserver with etcd',
    url,
    secureContext: createSecureContext({ ca }),
    admin: { ca, token },
    call: (method, path, body) =>
      call(url + path, { method, agent, headers: { authorization: `Bearer ${token}` } }, body),
    cpuMilliseconds: () => cpuMilliseconds(pids),
    residentMegabytes: () => residentMegabytes(pids),
    async stop() {
      agent.destroy();
      for (const child of children.reverse()) {
        if (child.exitCode !== null || child.signalCode !== null) continue;
        const exit = once(child, 'exit');
        child.kill();
        await exit;
      }
      rmSync(home, { recursive: true, force: true });
    },
  };
  try {
    await untilServed(server, '/api/v1/namespaces/default');
    await untilServed(server, '/readyz');
    // There is no controller that would create it.
    await server.call('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
  } catch (cause) {
    await server.stop();
    throw new Error(`${program} does not serve its API`, { cause });
  }
  const config = {
    clusters: [{ name: 'bench', cluster: { server: url, 'certificate-authority': file('ca.crt', ca) } }],
    contexts: [{ name: 'bench', context: { cluster: 'bench', user: 'bench' } }],
    'current-context': 'bench',
  };
  for (const [name, flags] of Object.entries(clients)) {
    const users = [{ name: 'bench', user: { token: `${token}-${name}` } }];
    const kubeconfig = file(`${name}.conf`, JSON.stringify({ ...config, users }));
    start(join(dirname(program), name), { kubeconfig, 'secure-port': 0, ...flags });
  }
  return server;
}

async function call(url, options, body) {
  const request = https.request(url, options).setHeader('content-type', 'application/json');
  const [response] = await once(request.end(JSON.stringify(body)), 'response');
  const content = await text(response);
  if (response.statusCode >= 300) throw new Error(content);
  return response.headers['content-type'] === 'application/json' ? JSON.parse(content) : content;
}

export async function untilServed(server, path) {
  for (const deadline = performance.now() + 120_000; ; await sleep(100)) {
    try {
      return await server.call('GET', path);
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
  }
}
