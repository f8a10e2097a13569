// Creates, gets, lists and watches ConfigMaps on this server until SIGTERM, without retries, and prints each failure.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const kubeconfig = readFileSync('/var/lib/nestor/kubeconfig', 'utf8');
const field = (name) => new RegExp(`${name}"?: "?([^\\s"]+)`).exec(kubeconfig)[1];
const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map((name) =>
  Buffer.from(field(`${name}-data`), 'base64'),
);

async function send(method, path, body) {
  const url = `https://127.0.0.1:6443/api/v1/namespaces/default/configmaps${path}`;
  const options = { method, ca, cert, key, headers: { 'content-type': 'application/json' } };
  const [response] = await once(request(url, options).end(JSON.stringify(body)), 'response');
  if (response.statusCode >= 300) throw new Error(`${response.statusCode}: ${(await json(response)).message}`);
  return response;
}

const watch = await send('GET', '?labelSelector=steady&watch=true');
let watched = 0;
createInterface({ input: watch }).on('line', () => watched++);
const stopping = new AbortController();
process.on('SIGTERM', () => stopping.abort());

async function repeat(method, path, body) {
  let count = 0;
  for (; !stopping.signal.aborted; count++) {
    await send(method, path, body)
      .then(json)
      .catch((error) => console.log(method, path, error.message));
    await sleep(Number(process.argv[2] ?? 200));
  }
  return count;
}

console.log('started');
const [created] = await Promise.all([
  repeat('POST', '', { metadata: { generateName: 'steady-', labels: { steady: '' } } }),
  repeat('GET', '/kube-root-ca.crt'),
  repeat('GET', '?labelSelector=none'),
]);
const { items } = await json(await send('GET', '?labelSelector=steady'));
assert.equal(items.length, created);
const isWatched = () => watched >= created;
for (let attempt = 0; attempt < 100 && !isWatched(); attempt++) await sleep(100);
assert.equal(watched, created);
console.log('all writes were stored and watched');
process.exit(0);
