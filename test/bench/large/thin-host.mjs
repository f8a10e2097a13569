// Runs thousands of thin agents, each with its own bus credentials and connection. They share a TLS certificate, which the
// brokers do not use as an identity. The administrator requests their credentials by impersonation, which saves a handshake for each.
// The parent sends `{ register: settings }` and later `{ follow: nodeCount }`, and gets a report each second.
import { once } from 'node:events';
import https from 'node:https';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { Api } from '../distributed/api.mjs';
import { load } from './product.mjs';
import { ThinAgent } from './thin-agent.mjs';
import { ThinBus } from './thin-bus.mjs';

const { Semaphore } = load('libs/machinery');
const { createBusKey } = load('libs/pki');

const starts = new Semaphore(8);
const agents = [];
const writes = [];
const counts = new Map();
const count = (name, amount = 1) => void counts.set(name, (counts.get(name) ?? 0) + amount);

async function fetchCredentials(gateways, agent, user, publicKey) {
  const headers = { 'impersonate-user': user, 'impersonate-group': 'system:nodes' };
  for (;;) {
    try {
      const url = `${gateways[Math.floor(Math.random() * gateways.length)]}/nestor/v1/bus-credentials`;
      const request = https.request(url, { method: 'POST', agent, headers });
      const [response] = await once(request.end(JSON.stringify({ publicKey })), 'response');
      const body = await json(response);
      if (response.statusCode !== 201) throw new Error(body.message);
      return body;
    } catch (error) {
      count(`requesting credentials failed: ${error.message}`);
      await sleep(500);
    }
  }
}

async function registerAll({ nodes, kubeconfig, gateways, ...settings }) {
  const pool = new Api(gateways[0], kubeconfig).agent;
  const secureContext = createSecureContext({ ...pool.options, ecdhCurve: 'X25519:P-256' });
  // A key takes long to create. The name and the permissions of a node are in its token.
  const { publicKey, seed } = await createBusKey();
  const host = { ...settings, count, recordWrite: (ms) => writes.push(ms) };
  const register = async (node) => {
    const user = `system:node:${node.name}`;
    const { token, servers } = await fetchCredentials(gateways, pool, user, publicKey);
    const bus = new ThinBus({ user, servers, secureContext, credentials: { token, seed }, count });
    await bus.connect();
    const agent = new ThinAgent(node, bus, host);
    await agent.register();
    agents.push(agent);
  };
  await Promise.all(nodes.map((node) => starts.run(() => register(node))));
}

let following = 0;
async function followAll(nodeCount) {
  await Promise.all(agents.map((agent) => starts.run(() => agent.follow(nodeCount).then(() => following++))));
}

process.on('message', ({ register, follow }) => void (register ? registerAll(register) : followAll(follow)));
process.once('disconnect', () => process.exit()).once('SIGTERM', () => process.exit());
setInterval(() => {
  const connected = agents.filter(({ bus }) => bus.isConnected).length;
  process.send({ connected, following, counts: [...counts], writes: writes.splice(0) });
  counts.clear();
}, 1000);
