import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { resources } from '#api';
import { releases } from '#compose/releases';
import { forbidden, genericServerResponse } from '#machinery';
import { followRelease } from '../control/follow-release';
import { ShopOnServers } from '../servers.fixture';
import { ProjectObjects } from '../state/project-objects';
import { createReleaseObject, listReleaseObjects } from '../state/release-objects';
import { contentKey, digestContent } from './content';

const file = (environment = {}) => ({ services: { web: { image: 'web', restart: 'always', environment } } });
const refusal = forbidden({ group: '', resource: 'any' }, '', 'no role allows it');

let shop: ShopOnServers;
beforeEach(() => {
  shop = new ShopOnServers();
});

it('follows a release that deploys the same, and prints no plan for it', async () => {
  const resume = shop.holdQueue();
  const submitted = shop.nextSubmission();
  const first = shop.up(file());
  await submitted;
  const again = shop.up(file());
  while (!shop.lines.some((line) => line.startsWith('Following release'))) await new Promise(setImmediate);
  resume();
  await Promise.all([first, again]);
  expect(shop.api.list(releases)).toHaveLength(1);
  expect(shop.lines.slice(shop.lines.findIndex((line) => line.startsWith('Following')))).not.toContain('Plan:');
});

it.each([
  ['list', 'Release'],
  ['create', 'Release'],
  ['create', 'Secret'],
])('deploys nothing if the user may not %s a %s', async (...refused) => {
  const isContent = () => refused[1] !== 'Secret' || shop.api.list(releases).length > 0;
  shop.refuse = (...request) => (request.join() === refused.join() && isContent() ? refusal : undefined);
  await expect(shop.up(file())).rejects.toThrow('no role allows it');
  expect([await shop.list(), shop.api.list(releases)]).toEqual([[], []]);
});

it('deploys nothing if the project is too large for a Release', async () => {
  const large = file({ LARGE: randomBytes(720 << 10).toString('base64') });
  await expect(shop.up(large)).rejects.toThrow(/too large for a release.* KiB compressed/);
  expect(await shop.list()).toEqual([]);
});

it('creates a Release on servers that have had none', async () => {
  shop.refuse = (verb, kind) =>
    verb === 'list' && kind === 'Release' && shop.api.list(releases).length === 0
      ? genericServerResponse(404)
      : undefined;
  await shop.up(file());
  expect(shop.api.list(releases)).toMatchObject([{ status: { phase: 'Deployed' } }]);
});

it("does not take another cluster's refusal to list Releases for a queue", async () => {
  const { client, clock } = shop.session().objects;
  const other = { ...client, raw: () => Promise.reject(genericServerResponse(404)) };
  shop.refuse = () => refusal;
  expect(await listReleaseObjects(new ProjectObjects(other, clock, 'shop', 'shop'))).toBeUndefined();
});

describe('malformed content', () => {
  const flags = { waitTimeout: 60 };
  const pack = (content: unknown) => gzipSync(JSON.stringify(content));
  const restore = (...manifests: unknown[]) => pack({ type: 'restore', flags, manifests, dependencies: {} });

  it.each([
    ['must be gzipped JSON', Buffer.from('{}')],
    ['(invalid JSON)', gzipSync('{"password": secret')],
    ['content must be an object', pack(null)],
    ['content.type must be files, restore or variable', pack({ type: 'constructor', flags })],
    ['content.flags must be an object', pack({ type: 'files' })],
    ['content.services must be a list', pack({ type: 'files', flags })],
    ['content.services[0].workload must be an object', pack({ type: 'files', flags, services: [{ name: 'web' }] })],
    ['content.manifests[0].metadata must be an object', restore({ kind: 'Service' })],
    ['content.manifests[0].spec must be an object', restore({ kind: 'Deployment', metadata: { name: 'web' } })],
    ['content.service must be a string', pack({ type: 'variable', flags })],
  ])('fails its release with "%s", and changes no service', async (message, packed) => {
    await shop.up(file());
    const session = shop.session();
    const release = await createReleaseObject(session.objects, { command: 'up', contentDigest: digestContent(packed) });
    const { namespace, name = '', uid = '' } = release.metadata!;
    await shop.api.client.create(resources.secrets, {
      metadata: { namespace, name, ownerReferences: [{ apiVersion: '', kind: 'Release', name, uid }] },
      data: { [contentKey]: packed.toString('base64') },
    });
    expect(await followRelease(session, release)).toMatchObject({
      phase: 'Failed',
      failure: expect.stringContaining(message),
    });
    expect(await shop.list('Deployment')).toEqual(['deployment/web']);
  });
});
