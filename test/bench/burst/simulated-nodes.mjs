// Simulates nodes for any control plane, as KWOK does: one watch of all bound pods, one write that makes a pod ready, and a
// Lease for each node. Unlike Nestor's simulated nodes, they write no Events. A failed request ends the process.
import { once } from 'node:events';
import https from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const [{ url, token, nodes, ...tls }] = await once(process, 'message');
process.on('disconnect', () => process.exit());

const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases';
const renewalMs = 10_000;
/** As many writes in flight as Nestor's components have. */
const podAgent = new https.Agent({ ...tls, keepAlive: true, maxSockets: 64 });
const nodeAgent = new https.Agent({ ...tls, keepAlive: true });

async function send(agent, method, path, body) {
  const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
  // Nothing reads the response to a write, and Protobuf costs the server least.
  const accept = method === 'GET' ? 'application/json' : 'application/vnd.kubernetes.protobuf';
  const headers = { ...(token && { authorization: `Bearer ${token}` }), 'content-type': type, accept };
  const request = https.request(url + path, { agent, method, headers });
  const [response] = await once(request.end(JSON.stringify(body)), 'response');
  if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${await text(response)}`);
  return method === 'GET' ? response : response.resume();
}

const trueCondition = (type) => ({ type, status: 'True', lastTransitionTime: new Date() });

async function register(name) {
  const status = { capacity: { cpu: '32', memory: '256Gi', pods: '110' }, conditions: [trueCondition('Ready')] };
  const labels = { 'kubernetes.io/hostname': name };
  await send(nodeAgent, 'POST', '/api/v1/nodes', { metadata: { name, labels }, status });
  await send(nodeAgent, 'POST', leases, {
    metadata: { name },
    spec: { holderIdentity: name, leaseDurationSeconds: 40 },
  });
}

async function renewLease(name, index) {
  await sleep((index * renewalMs) / nodes);
  for (;;) {
    const renewTime = new Date().toISOString().replace('Z', '000Z');
    await send(nodeAgent, 'PATCH', `${leases}/${name}`, { spec: { renewTime } });
    await sleep(renewalMs);
  }
}

function runningStatus({ spec }, number) {
  const running = { ready: true, started: true, restartCount: 0, state: { running: { startedAt: new Date() } } };
  return {
    phase: 'Running',
    podIP: `10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`,
    startTime: new Date(),
    conditions: ['PodReadyToStartContainers', 'Initialized', 'ContainersReady', 'Ready'].map(trueCondition),
    containerStatuses: spec.containers.map(({ name, image }) => ({ name, image, ...running })),
  };
}

async function startPods() {
  const started = new Set();
  // The server ends a watch that falls behind. The next one begins with the pods that are still pending.
  for (;;) {
    const path = '/api/v1/pods?watch=true&fieldSelector=spec.nodeName!=,status.phase=Pending';
    for await (const line of createInterface({ input: await send(nodeAgent, 'GET', path) })) {
      if (!line.startsWith('{"type":"ADDED"')) continue;
      const pod = JSON.parse(line).object;
      const { uid, namespace, name } = pod.metadata;
      if (started.has(uid)) continue;
      started.add(uid);
      const status = runningStatus(pod, started.size);
      void send(podAgent, 'PATCH', `/api/v1/namespaces/${namespace}/pods/${name}/status`, { status });
    }
  }
}

const names = Array.from({ length: nodes }, (_, index) => `node-${index}`);
for (const name of names) await register(name);
process.send('registered');
await Promise.all([startPods(), ...names.map(renewLease)]);
