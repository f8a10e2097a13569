import { resources } from '#api';
import { Shop } from '../engine.fixture';
import { syncedAnnotation } from '../state/revisions';

const db = { image: 'db', restart: 'always', volumes: ['data:/data', '/cache'] };
const web = { image: 'web', restart: 'always', depends_on: ['db'] };
const file = (services: object) => ({ services, volumes: { data: {} } });

let shop: Shop;
beforeEach(async () => {
  shop = new Shop();
  await shop.up(file({ web, db }));
});

it('creates the claims before the workloads, and a service only after its dependency runs', async () => {
  const created = shop.api.takeWrites().filter((write) => /^create (persistent|deployments)/.test(write));
  expect(created.map((write) => write.replace(/claims .*/, 'claims'))).toEqual([
    'create persistentvolumeclaims',
    'create persistentvolumeclaims',
    'create deployments.apps shop/db',
    'create deployments.apps shop/web',
  ]);
  expect(shop.lines.filter((line) => line.startsWith('Service'))).toEqual([
    'Service db created',
    'Service db is running',
    'Service web created',
    'Service web is running',
  ]);
});

it('writes nothing if the file has not changed, and returns the replicas', async () => {
  shop.api.takeWrites();
  const { replicas } = await shop.up(file({ web, db }));
  expect(shop.api.takeWrites()).toEqual([]);
  expect(replicas.map(({ Service, State }) => `${Service} ${State}`)).toEqual(['db running', 'web running']);
});

it.each([
  ['only the service that has changed', { web, db: { ...db, image: 'db:2' } }, {}, ['db']],
  ['no pod for another number of replicas', { web: { ...web, scale: 3 }, db }, {}, []],
  ['all services with --force-recreate', { web, db }, { forceRecreate: true }, ['db', 'web']],
  ['only the named service with --force-recreate', { web, db }, { forceRecreate: true, named: ['web'] }, ['web']],
  ['no changed dependency with --no-deps', { web, db: { ...db, image: 'db:2' } }, { named: ['web'], deps: false }, []],
])('replaces %s', async (_, services, flags, replaced) => {
  expect(await shop.replacedBy(() => shop.up(file(services), flags))).toEqual(replaced);
});

it('replaces a service with its dependency if depends_on has restart: true', async () => {
  const dependent = { ...web, depends_on: { db: { condition: 'service_started', restart: true } } };
  await shop.up(file({ web: dependent, db }));
  const change = () => shop.up(file({ web: dependent, db: { ...db, image: 'db:2' } }));
  expect(await shop.replacedBy(change)).toEqual(['db', 'web']);
});

it('removes a service that the file no longer has, and keeps its volumes', async () => {
  const claims = await shop.list('PersistentVolumeClaim');
  await shop.up({ services: { web: { ...web, depends_on: [] } } });
  expect(await shop.list('Deployment', 'Service')).toEqual(['deployment/web', 'service/web']);
  expect(await shop.list('PersistentVolumeClaim')).toEqual(claims);
});

it('keeps a service of an inactive profile, also with --remove-orphans', async () => {
  await shop.up(file({ web: { ...web, profiles: ['front'] }, db }), { removeOrphans: true });
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/web']);
});

it('removes the services of another file only with --remove-orphans', async () => {
  const other = { services: { mail: { image: 'mail', restart: 'always' } } };
  await shop.up(other, { file: 'other.yaml' });
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/mail', 'deployment/web']);
  expect(shop.lines).toContain('Note: kept the services db, web of other files; --remove-orphans removes them');
  await shop.up(other, { file: 'other.yaml', removeOrphans: true });
  expect(await shop.list('Deployment')).toEqual(['deployment/mail']);
});

it('refuses a domain that a service of another file has, unless it removes that service', async () => {
  const site = { image: 'web', restart: 'always', 'x-nestor': { domain: 'www.example.com', port: 80 } };
  await shop.up(file({ old: site }));
  const renamed = { services: { site } };
  await expect(shop.up(renamed, { file: 'other.yaml' })).rejects.toThrow('www.example.com belongs to the service old');
  expect(await shop.list('Ingress')).toEqual(['ingress/old-domain']);
  await shop.up(renamed, { file: 'other.yaml', removeOrphans: true });
  expect(await shop.list('Ingress')).toEqual(['ingress/site-domain']);
});

it.each([
  ['another name', { postgres: db }],
  ['a named volume in its place', { db: { ...db, volumes: ['data:/cache'] } }],
])('refuses to start a service without its anonymous volume when it gets %s', async (_, services) => {
  await expect(shop.up(file(services))).rejects.toThrow(
    /db:\/cache is no longer mounted[^]*--accept unmount:db-cache-/,
  );
});

it('replaces the containers into which watch has synced files, once', async () => {
  shop.api.edit(
    resources.deployments,
    'shop/web',
    ({ metadata }) => (metadata!.annotations![syncedAnnotation] = 'true'),
  );
  expect(await shop.replacedBy(() => shop.up(file({ web, db })))).toEqual(['web']);
  expect(await shop.replacedBy(() => shop.up(file({ web, db })))).toEqual([]);
});

it('takes a claim that was undeleted, and no other claim that is not its own', async () => {
  const withFiles = (volume: string) => ({
    services: { web: { image: 'web', restart: 'always', volumes: [`${volume}:/files`] } },
    volumes: { [volume]: {} },
  });
  const addClaim = (name: string, annotations = {}) =>
    shop.api.add({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace: 'shop', name, annotations },
    });
  addClaim('foreign');
  addClaim('undeleted', { 'volumes.nestor.dev/adopted': 'true' });
  await expect(shop.up(withFiles('foreign'))).rejects.toThrow(/does not belong to the project.*external: true/);
  for (const _ of ['adopts', 'owns']) await shop.up(withFiles('undeleted'));
  expect(await shop.list('PersistentVolumeClaim')).toContain('persistentvolumeclaim/undeleted');
});

describe('a new version that has restarted, although it runs at the end', () => {
  /** @param startedAt when its present container has started */
  function restartNewVersion(startedAt: () => number): void {
    const list = shop.api.client.list.bind(shop.api.client);
    jest.spyOn(shop.api.client, 'list').mockImplementation((resource, options) => {
      for (const { metadata, spec } of shop.api.list(resources.pods))
        if (spec!.containers[0]!.image === 'web:2')
          shop.api.edit(resources.pods, `shop/${metadata!.name}`, ({ status }) => {
            const state = { running: { startedAt: new Date(startedAt()).toISOString() } };
            Object.assign(status!.containerStatuses![0]!, { restartCount: 1, state });
          });
      return list(resource, options);
    });
  }

  it('fails the release if it keeps exiting', async () => {
    const { clock } = shop.session().objects;
    restartNewVersion(() => clock.now() - 6000);
    await expect(shop.up(file({ web: { ...web, image: 'web:2' }, db }))).rejects.toThrow(
      /service web keeps exiting[^]*Release 1 serves now/,
    );
  });

  it('is deployed once it has stayed up', async () => {
    const startedAt = shop.session().objects.clock.now();
    restartNewVersion(() => startedAt);
    const { release } = await shop.up(file({ web: { ...web, image: 'web:2' }, db }));
    expect(release).toMatchObject({ phase: 'Deployed' });
  });
});

it('repairs the selector of a Service that somebody has edited', async () => {
  const selector = () => shop.api.get(resources.services, 'shop/web')!.spec!.selector;
  const wanted = selector();
  shop.api.edit(resources.services, 'shop/web', (service) => Object.assign(service.spec!, { selector: { app: 'x' } }));
  await shop.up(file({ web, db }));
  expect(selector()).toEqual(wanted);
});

it('deletes only the anonymous volume with --renew-anon-volumes', async () => {
  shop.api.takeWrites();
  await shop.up(file({ web, db }), { renewAnonVolumes: true });
  const deleted = shop.api.takeWrites().filter((write) => write.startsWith('delete persistent'));
  expect(deleted).toEqual([expect.stringContaining('cache')]);
  expect(await shop.list('PersistentVolumeClaim')).toHaveLength(2);
});

it('warns that an anonymous volume has outlived down, and names -V', async () => {
  const warning = /db:\/cache still has the data of an earlier container; .* up -V db/;
  await shop.up(file({ web, db }));
  expect(shop.lines.join()).not.toMatch(warning);
  await shop.down(file({ web, db }));
  await shop.up(file({ web, db }));
  expect(shop.lines.join()).toMatch(warning);
});

it('changes nothing if an object with a planned name is not of this project', async () => {
  await shop.api.client.create(resources.services, { metadata: { namespace: 'shop', name: 'mail' } });
  shop.api.takeWrites();
  await expect(shop.up(file({ db: { ...db, image: 'db:2' }, mail: web }))).rejects.toThrow(
    'service/mail in the namespace shop does not belong to the project shop',
  );
  expect(shop.api.takeWrites()).toEqual([]);
});

it("gives an image's VOLUME a claim, unless the file mounts something there", async () => {
  const fresh = new Shop();
  fresh.useLocalImages(['/data', '/logs']);
  await fresh.up(file({ db: { ...db, volumes: ['data:/data'] } }));
  expect(await fresh.list('PersistentVolumeClaim')).toEqual([
    'persistentvolumeclaim/data',
    expect.stringContaining('logs'),
  ]);
});

it('refuses to replace a container that has the only copy of a VOLUME', async () => {
  shop.useLocalImages(['/data']);
  shop.api.takeWrites();
  await expect(shop.up(file({ web: { ...web, image: 'web:2' }, db }))).rejects.toThrow(
    'web has the data of /data in its container, and replacing the container would delete it',
  );
  expect(shop.api.takeWrites()).toEqual([]);
});
