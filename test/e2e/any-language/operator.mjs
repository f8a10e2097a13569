// An operator without any library: each ConfigMap with the label `copy` gets a Secret. The argument plants a mistake.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';

const mistake = process.argv[2];
const setting = (name) => new RegExp(`${name}: "?([^"\\s]+)`).exec(readFileSync(process.env.KUBECONFIG, 'utf8'))[1];
const ca = Buffer.from(setting('certificate-authority-data'), 'base64');
const headers = { authorization: `Bearer ${setting('token')}`, 'content-type': 'application/json' };

async function send(method, path, body) {
  const outgoing = request(`${setting('server')}/api/v1/namespaces/default/${path}`, { method, ca, headers });
  return (await once(outgoing.end(JSON.stringify(body)), 'response'))[0];
}

async function write(...call) {
  const { code, reason } = await json(await send(...call));
  if (code === undefined || reason === 'AlreadyExists' || mistake === `ignores-${code}`) return;
  throw new Error(`a write has failed with ${code}`);
}

const watch = await send('GET', 'configmaps?watch=true&labelSelector=copy');
while (mistake === 'polls') await json(await send('GET', 'secrets'));
for await (const line of createInterface({ input: watch })) {
  const { type, object } = JSON.parse(line);
  if (type === 'ERROR') process.exit(1);
  if (type !== 'ADDED' || object.data?.done) continue;
  const { name, uid } = object.metadata;
  await write('POST', 'secrets', {
    metadata: { name, ownerReferences: [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid }] },
  });
  await write('PUT', `configmaps/${name}`, { ...object, data: { done: 'yes' } });
}
