// Prints the CPU time of a GET, a create and a simulated pod's start, for all threads of `nestor up`.
//
//   BENCH_REFERENCE  the bin/nestor of other versions to compare with, separated by commas
//   BENCH_ROUNDS     rounds after the warm-up
import { setTimeout as sleep } from 'node:timers/promises';
import { setUpClient } from './api/client-setup.mjs';
import { cpuTime, table } from './api/report.mjs';
import { core, createConfigMap, createPod, getPod } from './api/requests.mjs';
import { cpuWhenIdle, sample, times } from './api/sample.mjs';
import { startNestor } from './api/servers.mjs';
import { startWebhook } from './api/webhook.mjs';
import { deployment } from './cluster.mjs';
import { quantileOf } from './pods.mjs';

const { BENCH_REFERENCE = '', BENCH_ROUNDS = '15' } = process.env;
if (!/^[1-9]\d*$/.test(BENCH_ROUNDS)) {
  process.stderr.write(`BENCH_ROUNDS is ${BENCH_ROUNDS}, but must be a positive integer\n`);
  process.exit(2);
}
const references = BENCH_REFERENCE.split(',').filter(Boolean);
/** V8 compiles the code during these rounds. */
const warmUpRounds = 8;
const rounds = warmUpRounds + Number(BENCH_ROUNDS);
const podsPerRound = 200;
/** Scheduled, Pulled, Created and Started. */
const eventsPerPod = 4;

/** @param create returns the request with an index. The indices continue from round to round */
function requests(count, create) {
  return async (server, round) => {
    const prepared = times(count, (index) => create(server, round * count + index));
    return (await sample(server, prepared)).cpuMs / count;
  };
}

/** From a new Deployment until its pods are ready and their Events are written. */
async function startPods(server, round) {
  const path = '/apis/apps/v1/namespaces/default/deployments';
  const countEvents = async () => (await server.call('GET', `${core}/events?limit=1`)).metadata.remainingItemCount ?? 0;
  const events = (await countEvents()) + eventsPerPod * podsPerRound;
  const before = await cpuWhenIdle(server);
  const { metadata } = await server.call('POST', path, deployment(`app-${round}`, podsPerRound, 'image:1'));
  for (const deadline = performance.now() + 60_000; performance.now() < deadline;) {
    await sleep(200);
    const { status } = await server.call('GET', `${path}/${metadata.name}`);
    if (status.readyReplicas === podsPerRound && (await countEvents()) >= events) {
      return ((await cpuWhenIdle(server)) - before) / podsPerRound;
    }
  }
  throw new Error(`the pods of ${metadata.name} or their Events are missing after 60 s`);
}

const measures = {
  'create a ConfigMap': requests(600, (server, index) => createConfigMap(server, `object-${index}`)),
  'create a pod': requests(400, (server, index) => createPod(server, `object-${index}`)),
  'get a pod': requests(2000, (server, index) => getPod(server, `object-${index % 400}`)),
  'start a simulated pod': startPods,
};

/**
 * Returns the costs in each round, for each server. All run a round at the same time: the speed of a virtual machine changes too fast
 * for them to take turns.
 */
async function runRounds(servers, measure) {
  const costs = [];
  for (let round = 0; round < rounds; round++)
    costs.push(await Promise.all(servers.map((server) => measure(server, round))));
  return servers.map((_, index) => costs.slice(warmUpRounds).map((round) => round[index]));
}

function compare(own, other) {
  const ratios = own.map((cost, round) => cost / other[round]);
  const [low, median, high] = [0.25, 0.5, 0.75].map((quantile) => quantileOf(ratios, quantile).toFixed(2));
  return `${median} (${low} to ${high})`;
}

const webhook = await startWebhook();
const servers = [];
try {
  const nodes = Math.ceil((rounds * podsPerRound) / 100);
  for (const program of [undefined, ...references]) servers.push(await startNestor(0, program, nodes));
  for (const server of servers) server.token = await setUpClient(server, webhook);
  const rows = [];
  for (const [title, measure] of Object.entries(measures)) {
    process.stderr.write(`${title} …\n`);
    const [own, ...others] = await runRounds(servers, measure);
    rows.push([title, cpuTime(quantileOf(own, 0.5)), ...others.map((other) => compare(own, other))]);
  }
  process.stdout.write(`\n${table(['CPU time to', 'median', ...references.map((path) => `ratio to ${path}`)], rows)}`);
  if (references.length > 0)
    process.stdout.write('\nRatios are medians with quartiles. Above 1, this version costs more.\n');
} finally {
  webhook.stop();
  for (const server of servers) await server.stop();
}
