import { resources } from '#api';
import { releases } from '#compose/releases';
import { forbidden } from '#machinery';
import { listReleases } from '../release/list-releases';
import { rollback } from '../release/rollback';
import { ShopOnServers } from '../servers.fixture';
import { rm } from './lifecycle';
import { submitRemoval } from './removal-release';

const db = { image: 'db', restart: 'always', volumes: ['data:/data'] };
const web = { image: 'web', restart: 'always', depends_on: ['db'], volumes: ['files:/files'] };
const file = { services: { db, web }, volumes: { data: {}, files: {} } };
const [data, files] = ['persistentvolumeclaim/data', 'persistentvolumeclaim/files'];

let shop: ShopOnServers;
beforeEach(async () => {
  shop = new ShopOnServers();
  await shop.up(file);
});

/** Starts the commands in this order, each after the one before has its Release, and then lets the queue run. */
async function enqueue(...commands: (() => Promise<unknown>)[]): Promise<string[]> {
  const resume = shop.holdQueue();
  const outcomes: Promise<string>[] = [];
  for (const command of commands) {
    const submitted = shop.nextSubmission();
    outcomes.push(command().then(() => 'done', String));
    await Promise.race([submitted, outcomes.at(-1)]);
  }
  resume();
  return Promise.all(outcomes);
}

const readClaimUid = (name: string) => shop.api.get(resources.persistentVolumeClaims, `shop/${name}`)?.metadata?.uid;

it.each([[[]], [['db', 'web']]])('remembers the images that a database has left after down %j', async (named) => {
  const upgraded = { ...file, services: { ...file.services, db: { ...db, image: 'db:2' } } };
  await shop.up(upgraded, { snapshot: false });
  await shop.down(upgraded, { named });
  await expect(shop.up(file)).rejects.toThrow('--accept downgrade:db');
  await shop.up(upgraded);
  await expect(shop.up(file)).rejects.toThrow('--accept downgrade:db');
});

it('remembers where a database has had its volume', async () => {
  await shop.down(file, {});
  const moved = { ...file, services: { ...file.services, db: { ...db, volumes: ['data:/date'] } } };
  await expect(shop.up(moved)).rejects.toThrow(/data at \/date in db instead of data at \/data in db[^]*unmount:data/);
  await shop.up({ ...file, services: { database: db } }, { accept: ['unread-image:db'] });
  expect(await shop.list('Deployment')).toEqual(['deployment/database']);
});

it('removes the project, its volumes, its history and its Releases', async () => {
  await shop.down(file, { volumes: true });
  expect(await shop.list()).toEqual([]);
  expect(shop.lines.slice(0, 3)).toEqual(['Service web removed', 'Service db removed', 'Releases of shop removed']);
  expect(shop.api.list(releases)).toEqual([]);
  expect(await listReleases(shop.session().objects)).toEqual([]);
});

it('ends before a later release begins, which then has new volumes', async () => {
  const earlier = readClaimUid('data');
  const changed = { ...file, services: { db, web: { ...web, image: 'web:2' } } };
  expect(
    await enqueue(
      () => shop.down(file, { volumes: true }),
      () => shop.up(changed),
    ),
  ).toEqual(['done', 'done']);
  expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toEqual([
    'deployment/db',
    'deployment/web',
    data,
    files,
  ]);
  expect(readClaimUid('data')).not.toBe(earlier);
  expect(await listReleases(shop.session().objects)).toMatchObject([{ number: 1, isCurrent: true }]);
});

it('is undone by an up that repeats the release ahead of it', async () => {
  const changed = { ...file, services: { db, web: { ...web, image: 'web:2' } } };
  const up = () => shop.up(changed);
  expect(await enqueue(up, () => shop.down(changed, { named: ['web'] }), up)).toEqual(['done', 'done', 'done']);
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/web']);
});

it('cancels the releases of its plan', async () => {
  const outcomes = await enqueue(
    () => shop.up({ ...file, services: { db, web, mail: { image: 'mail', restart: 'always' } } }),
    () => shop.down(file),
  );
  expect(outcomes).toEqual([expect.stringContaining('Somebody is taking the project down'), 'done']);
  expect(await shop.list()).toEqual([data, files]);
});

it('removes a named service after the release ahead, and deletes only the volumes of its plan', async () => {
  const withCache = {
    services: { db, web: { ...web, volumes: ['files:/files', 'cache:/cache'] } },
    volumes: { ...file.volumes, cache: {} },
  };
  const outcomes = await enqueue(
    () => shop.up(withCache),
    () => shop.down(withCache, { named: ['web'], volumes: true }),
  );
  expect(outcomes).toEqual(['done', 'done']);
  expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toEqual([
    'deployment/db',
    'persistentvolumeclaim/cache',
    data,
  ]);
  expect(shop.lines).toContain('Kept the volumes cache, which a release has created since the plan');
});

it('keeps a planned volume that the release ahead has given to another service', async () => {
  await enqueue(
    () => shop.up({ ...file, services: { web, db: { ...db, volumes: ['data:/data', 'files:/files'] } } }),
    () => shop.down(file, { named: ['web'], volumes: true }),
  );
  expect(await shop.list('PersistentVolumeClaim')).toEqual([data, files]);
  expect(shop.lines).toContain('Kept the volume files, which deployment/db still uses');
});

it('keeps a claim that has taken the name of a planned one while it waited', async () => {
  const replaceClaim = async () =>
    shop.api.edit(resources.persistentVolumeClaims, 'shop/data', ({ metadata }) => (metadata!.uid = 'later'));
  await enqueue(() => shop.down(file, { volumes: true }), replaceClaim);
  expect(await shop.list()).toEqual([data]);
});

it('is in the history if services remain, and a rollback undoes it', async () => {
  await shop.down(file, { named: ['web'] });
  expect(await listReleases(shop.session().objects)).toMatchObject([
    { number: 1, command: 'up' },
    { number: 2, command: 'down web', author: 'ann', isCurrent: true },
  ]);
  await rollback(shop.session(), { waitTimeout: 60 });
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/web']);
});

it('removes a stopped service for rm, as a release', async () => {
  await shop.up({ ...file, services: { db, web, setup: { image: 'setup' } } });
  await rm(shop.session(), [], { force: true });
  expect(await shop.list('Deployment', 'Job')).toEqual(['deployment/db', 'deployment/web']);
  expect(shop.api.list(releases).map(({ spec }) => spec.command)).toContain('rm setup');
});

it('removes nothing for rm if the service runs when its turn comes', async () => {
  const removal = { named: ['web'], removesOrphans: false, onlyStopped: true, claims: [] };
  await expect(submitRemoval(shop.session(), 'rm web', removal)).rejects.toThrow('web has started again');
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/web']);
});

it('needs no room in the quota', async () => {
  const full = forbidden({ group: '', resource: 'secrets' }, 'any', 'exceeded quota');
  shop.refuse = (verb, kind) => (verb === 'create' && kind !== 'Release' ? full : undefined);
  await shop.down(file, { named: ['web'] });
  await shop.down(file);
  expect(await shop.list()).toEqual([data, files]);
});

it.each(['list', 'create'])('removes nothing for a user who may not %s Releases', async (refused) => {
  const refusal = forbidden({ group: releases.group, resource: releases.plural }, '', 'no role allows it');
  shop.refuse = (verb, kind) => (verb === refused && kind === 'Release' ? refusal : undefined);
  await expect(shop.down(file, { volumes: true })).rejects.toThrow('no role allows it');
  expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toHaveLength(4);
});
