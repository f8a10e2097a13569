// Measures `restore()` and `explore()` of the test kit. Prints each time with its goal, and as a ratio to the start of a cluster,
// which is what a test would otherwise wait for.
import { createRequire } from 'node:module';
import { report } from './cluster.mjs';

const require = createRequire(import.meta.url);
const { Cluster, resources } = require('../../dist/apps/test-kit');
const { KubeClient, Operator, Reconciler, startOperator } = require('../../dist/libs/operator');

const ROUNDS = 7;

function deploymentOf(name, replicas) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: 'c', image: 'nginx' }] } };
  return { metadata: { name }, spec: { replicas, selector: { matchLabels: labels }, template } };
}

/** Runs a Deployment and a Service for each Secret. */
class WebReconciler {
  constructor(client) {
    this.client = client;
  }

  async reconcile(owner) {
    const { name, labels } = owner.metadata;
    const service = { metadata: { name }, spec: { selector: { app: name }, ports: [{ port: 80 }] } };
    await this.client.apply(resources.services, service, { owner });
    await this.client.apply(resources.deployments, deploymentOf(name, Number(labels.replicas)), { owner });
  }
}
Reflect.defineMetadata('design:paramtypes', [KubeClient], WebReconciler);
Reconciler({ for: resources.secrets, owns: [resources.services, resources.deployments] })(WebReconciler);
class WebOperator {}
Operator({ name: 'web-operator', providers: [WebReconciler] })(WebOperator);

async function timed(act) {
  const start = performance.now();
  await act();
  return performance.now() - start;
}

async function median(measure) {
  const times = [];
  for (let round = 0; round < ROUNDS; round++) times.push(await measure());
  return times.sort((a, b) => a - b)[ROUNDS >> 1];
}

const startMs = await median(async () => {
  let started;
  const ms = await timed(async () => (started = await Cluster.start({ nodes: 2 })));
  await started.stop();
  return ms;
});
process.stdout.write(`a further cluster starts in ${startMs.toFixed(0)} ms\n`);

const cluster = await Cluster.start({ nodes: 2 });
try {
  const deployments = cluster.resource(resources.deployments);
  const run = async (name) => {
    await deployments.apply(name, deploymentOf(name, 10));
    await deployments.waitFor(name, ({ status }) => status?.readyReplicas === 10);
  };
  await run('prepared');
  await cluster.snapshot();
  const changes = {
    'restore after a new Deployment of 10 pods': () => run('new'),
    'restore after the deletion of 10 pods': () => deployments.delete('prepared'),
  };
  for (const [what, change] of Object.entries(changes)) {
    const ms = await median(async () => {
      await change();
      await cluster.advance('1s');
      return timed(() => cluster.restore());
    });
    report(`${what} (${(ms / startMs).toFixed(2)} starts)`, ms, 50, 'ms');
  }

  const secrets = cluster.resource(resources.secrets);
  const scale = (replicas) => () => secrets.apply('web', { metadata: { labels: { replicas } } });
  const steps = { create: scale('1'), scale: scale('2'), delete: () => secrets.delete('web') };
  let runs;
  const ms = await timed(async () => {
    ({ runs } = await cluster.explore({ start: (options) => startOperator(WebOperator, options), steps }));
  });
  report(`explore, 100 of ${runs} runs (${(ms / runs / startMs).toFixed(2)} starts a run)`, ms / runs / 10, 30, 's');
} finally {
  await cluster.stop();
}
