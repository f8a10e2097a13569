// Measures the API server with 10,000 pods and ConfigMaps, as a client with a ServiceAccount token. Prints the tables of
// docs/reference/performance.md, which describes the method.
//
//   KUBE_APISERVER         path of a kube-apiserver to compare with; needs etcd in the PATH
//   BENCH_REFERENCE        the bin/nestor of another version to compare with instead
//   BENCH_OBJECTS          pods and ConfigMaps to store; the other numbers of requests follow it
//   BENCH_HTTP2            `true` sends concurrent requests on one connection of HTTP/2, as Go clients do
//   BENCH_GATEWAY_WORKERS  additional processes of Nestor that serve the API
import { setUpClient } from './api/client-setup.mjs';
import { measuresFor } from './api/measures.mjs';
import { costTable, speedTable } from './api/report.mjs';
import { rounds } from './api/sample.mjs';
import { startNestor, startUpstream } from './api/servers.mjs';
import { startWebhook } from './api/webhook.mjs';

const { KUBE_APISERVER, BENCH_REFERENCE, BENCH_OBJECTS = '10000', BENCH_GATEWAY_WORKERS = '0' } = process.env;
const objects = Number(BENCH_OBJECTS);
if (!Number.isInteger(objects / 100) || objects < 500) {
  process.stderr.write(`BENCH_OBJECTS is ${BENCH_OBJECTS}, but must be a multiple of 100, and at least 500\n`);
  process.exit(2);
}

/** Returns the samples of each server. They take turns, so that a change in the speed of the machine affects both alike. */
async function alternate(servers, measure) {
  const samples = new Map(servers.map((server) => [server, []]));
  for (let round = 0; round < rounds; round++) {
    for (const server of round % 2 === 0 ? servers : servers.toReversed()) {
      samples.get(server).push(await measure.run(server, round));
    }
  }
  return [...samples.values()];
}

const webhook = await startWebhook();
const servers = [];
try {
  servers.push(await startNestor(Number(BENCH_GATEWAY_WORKERS)));
  if (BENCH_REFERENCE !== undefined) servers.push(await startNestor(Number(BENCH_GATEWAY_WORKERS), BENCH_REFERENCE));
  else if (KUBE_APISERVER !== undefined) servers.push(await startUpstream(KUBE_APISERVER));
  for (const server of servers) server.token = await setUpClient(server, webhook);
  const results = [];
  for (const measure of measuresFor(objects)) {
    process.stderr.write(`${measure.title} …\n`);
    results.push({ measure, samples: await alternate(servers, measure) });
  }
  const names = servers.map(({ name }) => name);
  process.stdout.write(`\n${speedTable(names, results)}\n${costTable(names, results)}`);
} finally {
  webhook.stop();
  for (const server of servers) await server.stop();
}
