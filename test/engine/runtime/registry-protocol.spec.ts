import { type ImageStore } from '#images';
import { FakeRegistry } from './images/fake-registry';
import { descriptorOf, digestOf, makeImage, mediaTypes } from './images/made-image';
import { StoreLab } from './images/store-lab';

let lab: StoreLab;
let registry: FakeRegistry;
let store: ImageStore;
/** The methods of the requests for manifests. */
let methods: string[];
let refusesHead: number | undefined;

async function push(content: string): Promise<string> {
  const image = await makeImage([[{ name: 'file', content }]]);
  registry.put('app', 'amd64', image);
  const index = { schemaVersion: 2, manifests: [descriptorOf(mediaTypes.manifest, image.manifest)] };
  registry.putManifest('app', 'v1', Buffer.from(JSON.stringify(index)), mediaTypes.index);
  return digestOf(image.config);
}

beforeEach(async () => {
  [lab, registry, methods, refusesHead] = [new StoreLab(), await FakeRegistry.start(), [], undefined];
  store = await lab.open();
  registry.twist = ({ method = '', url = '', headers }, response, content) => {
    if (url.startsWith('/token')) response.end('{"token":"","access_token":"t"}');
    else if (headers.authorization !== 'Bearer t') {
      response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${registry.host}/token"` }).end();
    } else if (url.includes('/manifests/') && content !== undefined) {
      methods.push(method);
      response.setHeader('docker-content-digest', digestOf(content));
      if (method === 'HEAD' && refusesHead !== undefined) response.writeHead(refusesHead).end();
    }
    return response.writableEnded;
  };
});
afterEach(async () => {
  await lab.remove();
  await registry.stop();
});

test('checks an unchanged tag by one HEAD, and pulls a changed one', async () => {
  const name = `${registry.host}/app:v1`;
  const first = await push('first');
  await store.pull(name);
  methods = [];
  expect([await store.pull(name), methods]).toEqual([first, ['HEAD']]);
  const second = await push('second');
  expect(await store.pull(name)).toBe(second);
});

test('falls back to GET if the registry refuses HEAD', async () => {
  const id = await push('content');
  await store.pull(`${registry.host}/app:v1`);
  [methods, refusesHead] = [[], 405];
  expect([await store.pull(`${registry.host}/app:v1`), methods]).toEqual([id, ['HEAD', 'GET']]);
});

test('follows a domain that redirects to a registry with tokens, and keeps each secret at its host', async () => {
  const id = await push('content');
  const domain = await FakeRegistry.start();
  domain.twist = ({ url }, response) =>
    response.writeHead(307, { location: `http://${registry.host}${url}` }).end().writableEnded;
  try {
    expect(await store.pull(`${domain.host}/app:v1`, { username: 'alice', password: 'secret' })).toBe(id);
    const sentTo = ({ asked }: FakeRegistry) => new Set(asked.flatMap(({ authorization }) => authorization ?? []));
    expect([sentTo(domain), sentTo(registry)]).toEqual([new Set(), new Set(['Bearer t'])]);
  } finally {
    await domain.stop();
  }
});
