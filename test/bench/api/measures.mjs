// What the benchmark of API servers measures.
import { quantileOf } from '../pods.mjs';
import { Connection, openStream, request, requestsPerSecond } from './load.mjs';

const objects = Number(process.env.BENCH_OBJECTS ?? 10_000);
const connections = 32;
const watchers = 100;
const changes = 200;
/** Changes before the measurement. Their events compile code of the server and the client. */
const warmUpChanges = 50;
const namespace = '/api/v1/namespaces/default';
const protobuf = 'application/vnd.kubernetes.protobuf';

function pod(name) {
  const resources = { requests: { cpu: '10m', memory: '16Mi' } };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, labels: { app: 'web' } },
    // They stay pending, so that nothing changes during the measurement.
    spec: { schedulerName: 'none', containers: [{ name: 'main', image: 'image:1', resources }] },
  };
}

const configMap = (name) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { key: 'value' } });

/** Resolves with the milliseconds until the response is complete. */
async function timedCall(connection, bytes) {
  const start = performance.now();
  const status = await connection.send(bytes);
  if (status >= 300) throw new Error(`response ${status}`);
  return performance.now() - start;
}

async function medianList(server, accept) {
  const connection = await Connection.open(server);
  const times = [];
  const bytes = request(server, 'GET', `${namespace}/pods`, undefined, accept);
  // The first one fills caches.
  for (let run = 0; run < 16; run++) times.push(await timedCall(connection, bytes));
  connection.socket.destroy();
  return quantileOf(times.slice(1), 0.5);
}

/** Milliseconds from the start of a write until each of the watchers has its event, 99th percentile. */
async function watchDelay(server) {
  const path = `${namespace}/configmaps?watch=true&labelSelector=watched&resourceVersion=0`;
  const sentAt = [];
  const delays = [];
  let expected = watchers * (warmUpChanges + changes);
  let complete;
  const received = new Promise((resolve) => (complete = resolve));
  const watching = Array.from({ length: watchers }, () =>
    openStream(server, path, (line) => {
      const index = /"name":"watched-(\d+)"/.exec(line)?.[1];
      if (index === undefined) return;
      if (index >= warmUpChanges) delays.push(performance.now() - sentAt[index]);
      if (--expected === 0) complete();
    }),
  );
  const streams = await Promise.all(watching);
  await requestsPerSecond(server, warmUpChanges + changes, 1, (index) => {
    sentAt[index] = performance.now();
    const object = configMap(`watched-${index}`);
    return request(server, 'POST', `${namespace}/configmaps`, {
      ...object,
      metadata: { ...object.metadata, labels: { watched: '' } },
    });
  });
  await received;
  for (const stream of streams) stream.destroy();
  return quantileOf(delays, 0.99);
}

/** Each measure is [description, unit, goal, function]. They run in this order. */
export const measures = [
  ['create ConfigMaps', '/s', 4000, (server) => create(server, 'configmaps', configMap)],
  ['create pods', '/s', 2500, (server) => create(server, 'pods', pod)],
  ['get a pod', '/s', 8000, (server) => get(server)],
  [`list ${objects} pods in JSON`, 'ms', 40, (server) => medianList(server, 'application/json')],
  [`list ${objects} pods in Protobuf`, 'ms', 30, (server) => medianList(server, protobuf)],
  [`event to ${watchers} watchers, p99`, 'ms', 5, watchDelay],
  ['resident memory', 'MB', 350, (server) => server.residentMegabytes()],
  [`delete ${objects} pods at once`, 's', 3, deleteAll],
];

function create(server, plural, object) {
  const path = `${namespace}/${plural}`;
  return requestsPerSecond(server, objects, connections, (index) =>
    request(server, 'POST', path, object(`object-${index}`)),
  );
}

function get(server) {
  return requestsPerSecond(server, 3 * objects, connections, (index) =>
    request(server, 'GET', `${namespace}/pods/object-${index % objects}`),
  );
}

async function deleteAll(server) {
  const connection = await Connection.open(server);
  const milliseconds = await timedCall(connection, request(server, 'DELETE', `${namespace}/pods`));
  connection.socket.destroy();
  return milliseconds / 1000;
}
