import { resources } from '#api';
import { forbidden } from '#machinery';
import { restart, start } from '../control/lifecycle';
import { ServiceStarter } from '../control/start-services';
import { Shop } from '../engine.fixture';
import { createRecord, deleteRecords, listRecords, readRecord } from '../state/records';
import { findProject } from '../state/session';
import { listReleases } from './list-releases';
import { rollback, type RollbackOptions } from './rollback';
import { setVariable } from './set-variable';

const server = (image: string, keys = {}) => ({ image, restart: 'always', ...keys });
const version = (number: number, others = {}) => ({
  services: {
    db: server('db:1'),
    web: server(`web:${number}`, { environment: { LEVEL: `sesame${number}` } }),
    ...others,
  },
});
const broken = (attempt = 0) => version(1, { web: server('missing', { command: [String(attempt)] }) });

let shop: Shop;
beforeEach(() => {
  shop = new Shop();
});
const back = (options: Partial<RollbackOptions> = {}) => rollback(shop.session(), { waitTimeout: 60, ...options });
const releases = () => listRecords(shop.session().objects);
const history = async () => (await releases()).map(({ number, status, command }) => `${number} ${status} ${command}`);
const spec = (name: string) => shop.api.get(resources.deployments, `shop/${name}`)!.spec!;
const container = (name: string) => spec(name).template.spec!.containers[0]!;

it('records each up that changes something, without values that viewers could read', async () => {
  for (const number of [1, 1, 2, 2]) await shop.up(version(number));
  expect(await releases()).toMatchObject([{ number: 1 }, { number: 2, author: 'ann', images: 'db: db:1\nweb: web:2' }]);
  expect(JSON.stringify(shop.api.list(resources.configMaps))).not.toMatch(/sesame|c2VzYW1l/);
});

it('records nothing on the local cluster', async () => {
  shop.useLocalImages([]);
  await shop.up(version(1));
  await expect(back()).rejects.toThrow('has no release to return to');
  expect(await history()).toEqual([]);
});

it('restores images and variables, replaces only what differs, and lets up continue from there', async () => {
  for (const number of [1, 2, 3, 4]) await shop.up(version(number));
  expect(await shop.replacedBy(() => back({ release: 1, dryRun: true }))).toEqual([]);
  expect(shop.lines.join('\n')).toContain(
    '\n  web is replaced with web:1 instead of web:4, and is unavailable meanwhile\n    changed variable: LEVEL\n',
  );
  expect(await shop.replacedBy(() => back({ release: 1 }))).toEqual(['web']);
  const secret = container('web').env![0]!.valueFrom!.secretKeyRef!.name;
  expect(shop.api.get(resources.secrets, `shop/${secret}`)?.data).toEqual({ LEVEL: btoa('sesame1') });
  expect(await shop.replacedBy(() => back({ release: 1 }))).toEqual([]);
  expect(await shop.replacedBy(() => shop.up(version(1)))).toEqual([]);
  await expect(shop.up(version(4))).rejects.toThrow('ann has rolled back release 4');
  expect(await shop.replacedBy(() => shop.up(version(4), { accept: ['undo-rollback:5'] }))).toEqual(['web']);
  expect((await history()).slice(4)).toEqual(['5 deployed rollback 1', '6 deployed up']);
});

it('restores the replicas without replacing any', async () => {
  for (const scale of [2, 3]) await shop.up(version(1, { web: server('web:1', { scale }) }));
  expect(await shop.replacedBy(back)).toEqual([]);
  expect(spec('web').replicas).toBe(2);
});

it('brings back removed services, removes added ones, and needs but never changes their claims', async () => {
  await shop.up(version(1, { old: server('old:1') }));
  await shop.up({ ...version(1, { added: server('added:1', { volumes: ['data:/data'] }) }), volumes: { data: {} } });
  const claims = shop.api.list(resources.persistentVolumeClaims);
  await back();
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/old', 'deployment/web']);
  expect(shop.api.list(resources.persistentVolumeClaims)).toEqual(claims);
  shop.api.remove(resources.persistentVolumeClaims, 'shop/data');
  await expect(back()).rejects.toThrow('release 2 needs what has been deleted: persistentvolumeclaim/data');
});

it('records the whole project after an up of one service, as failed while another is broken', async () => {
  await shop.up(version(1));
  await shop.up(version(2), { named: ['web'] });
  await expect(shop.up(broken(), { rollback: false })).rejects.toThrow(/ErrImagePull[^]*nestor compose rollback 2/);
  await shop.up(version(2, { db: server('db:2') }), { named: ['db'] });
  await back();
  expect([container('db').image, container('web').image]).toEqual(['db:1', 'web:2']);
  expect((await history()).slice(2)).toEqual(['3 failed up', '4 failed up db', '5 deployed rollback 2']);
});

it('returns by itself after a failure, runs no old Job for that, and goes back no further on a rollback', async () => {
  const migrate = (number: number) => ({ migrate: { image: `migrate:${number}`, restart: 'no' } });
  for (const number of [1, 2]) await shop.up(version(number, migrate(number)));
  const failing = version(3, { ...migrate(3), web: server('missing'), added: server('added:1') });
  await expect(shop.up(failing)).rejects.toThrow(/ErrImagePull[^]*Release 2 serves now/);
  expect(container('web').image).toBe('web:2');
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/web']);
  expect(shop.api.get(resources.jobs, 'shop/migrate')?.spec?.template.spec?.containers[0]?.image).toBe('migrate:3');
  expect((await listReleases(shop.session().objects)).map(({ isCurrent }) => isCurrent)).toEqual([false, true, false]);
  expect(await shop.replacedBy(back)).toEqual([]);
});

it('runs no Job of a release that was rolled back on restart or start, until an up takes it up again', async () => {
  const withJob = (image: string, web: string) =>
    version(1, {
      migrate: { image },
      web: server(web, { depends_on: { migrate: { condition: 'service_completed_successfully' } } }),
    });
  const job = () => shop.api.get(resources.jobs, 'shop/migrate')!.metadata!.uid;
  await shop.up(withJob('migrate:1', 'web:1'));
  await expect(shop.up(withJob('migrate:2', 'missing'))).rejects.toThrow('Release 1 serves now');
  const failed = job();
  await start(shop.open(withJob('migrate:1', 'web:1'), {}, findProject), ['web'], {});
  expect(shop.lines).toContain(
    'Service migrate belongs to a release that has failed or was rolled back, and does not run again',
  );
  await expect(restart(shop.session(), ['migrate'], { deps: true })).rejects.toThrow('nestor compose up migrate');
  expect(job()).toBe(failed);
  await shop.up(withJob('migrate:2', 'web:2'));
  const repeated = job();
  await start(shop.session(), ['migrate'], {});
  expect(new Set([failed, repeated, job()]).size).toBe(3);
  expect(await history()).toEqual(['1 deployed up', '2 failed up', '3 deployed up']);
});

it('withdraws the Job of a release that fails with --no-rollback, and starts services whose Job is missing', async () => {
  const withJob = (image: string, web: string) =>
    version(1, {
      migrate: { image },
      web: server(web, { depends_on: { migrate: { condition: 'service_completed_successfully' } } }),
    });
  await shop.up(withJob('migrate:1', 'web:1'));
  await expect(shop.up(withJob('migrate:2', 'missing'), { rollback: false })).rejects.toThrow('rollback 1 --no-jobs');
  await expect(restart(shop.session(), ['migrate'], { deps: true })).rejects.toThrow('nestor compose up migrate');
  await back({ jobs: false });
  shop.api.remove(resources.jobs, 'shop/migrate');
  await start(shop.open(withJob('migrate:1', 'web:1'), {}, findProject), ['web'], {});
  expect([shop.lines, await shop.list('Job')]).toEqual([['Service web unchanged'], []]);
});

it('returns to what ran before, if that was deployed without a release, and leaves other services alone', async () => {
  const services = (number: number, db: string) => version(number, { db: server(db), worker: server('worker:1') });
  for (const db of ['db:1', 'db:2']) await shop.up(services(1, db));
  await deleteRecords(shop.session().objects, (await releases()).slice(1));
  shop.api.edit(resources.deployments, 'shop/worker', (worker) => {
    worker.metadata!.annotations!['compose.nestor.dev/stopped'] = '1';
    worker.spec!.replicas = 0;
  });
  const failing = { services: { ...services(1, 'db:2').services, web: server('missing') } };
  for (let attempt = 0; attempt < 2; attempt++)
    await expect(shop.up(failing, { named: ['web'] })).rejects.toThrow('Release 2 serves now');
  expect([container('db').image, container('web').image, spec('worker').replicas]).toEqual(['db:2', 'web:1', 0]);
  expect(await history()).toEqual(['1 deployed up', '2 deployed ', '3 failed up web', '4 failed up web']);
});

describe('a service that has run another image on its volume', () => {
  const withData = (image: string, others: object, volume = 'data') => ({
    services: { db: server(image, { volumes: [`${volume}:/data`] }), ...others },
    volumes: { [volume]: {} },
  });
  const afterDb = (image: string) => ({ web: server(image, { depends_on: ['db'] }) });
  beforeEach(() => shop.up(withData('db:1', afterDb('web:1'))));

  it.each<[string, (accept?: string[]) => Promise<unknown>]>([
    ['rollback', (accept) => back({ release: 1, yes: true, accept })],
    ['up', (accept) => shop.up(withData('db:1', afterDb('web:1')), { yes: true, accept })],
  ])('returns to the earlier image in %s only if that risk is accepted', async (_, command) => {
    await shop.up(withData('db:2', afterDb('web:1')));
    await expect(command()).rejects.toThrow('--accept downgrade:db');
    expect(container('db').image).toBe('db:2');
    await command(['downgrade:db']);
    expect(container('db').image).toBe('db:1');
  });

  it('may get the image that another database has had for longer', async () => {
    const withBoth = (image: string) => withData(image, { other: server('db:3') });
    await shop.up(withBoth('db:1'));
    await shop.up(withBoth('db:2'));
    await shop.up(withBoth('db:3'));
    expect(container('db').image).toBe('db:3');
  });

  it('does not return to the earlier image under another name', async () => {
    await shop.up(withData('db:2', afterDb('web:1')));
    const { services, ...others } = withData('db:1', {});
    await expect(shop.up({ ...others, services: { database: services.db } })).rejects.toThrow('--accept downgrade:db');
  });
});

it('does not take back the update of a database whose failure_action is pause, when another service fails', async () => {
  const db = (image: string) => server(image, { deploy: { update_config: { failure_action: 'pause' } } });
  await shop.up(version(1, { db: db('db:1') }));
  await expect(shop.up(version(1, { db: db('db:2'), web: server('missing') }))).rejects.toThrow(
    'nestor compose rollback 1',
  );
  expect(container('db').image).toBe('db:2');
});

it('stops a renamed service first, if it has its data in a path of the node', async () => {
  const database = server('db:1', { volumes: ['/srv/rows:/data'] });
  await shop.up({ services: { db: database } });
  await shop.up({ services: { postgres: database } });
  const lines = shop.lines.filter((line) => /^Removed deployment|^Service postgres created/.test(line));
  expect(lines).toEqual(['Removed deployment/db', 'Service postgres created']);
});

it("keeps the claim for an image's VOLUME if the next image cannot be read", async () => {
  await shop.up({ services: { db: server('db:1') } });
  shop.api.edit(resources.deployments, 'shop/db', ({ metadata }) => {
    metadata!.annotations!['compose.nestor.dev/image-facts'] = JSON.stringify({ 'db:1': { volumes: ['/data'] } });
  });
  await expect(shop.up({ services: { db: server('db:2') } })).rejects.toThrow('the image db:2 cannot be read');
  await shop.up({ services: { db: server('db:2') } }, { accept: ['unread-image:db'] });
  expect(container('db')).toMatchObject({ image: 'db:2', volumeMounts: [{ mountPath: '/data' }] });
});

it('leaves a failed service whose failure_action is pause', async () => {
  await shop.up(version(1));
  const web = server('missing', { deploy: { update_config: { failure_action: 'pause' } } });
  await expect(shop.up(version(1, { web }))).rejects.toThrow(/failure_action of web[^]*nestor compose rollback 1/);
  expect(container('web').image).toBe('missing');
});

it('changes one variable as a release, which up undoes only if that risk is accepted', async () => {
  await shop.up(version(1));
  const change = () => setVariable(shop.session(), { service: 'web', name: 'LEVEL', value: 'other', waitTimeout: 60 });
  expect(await shop.replacedBy(change)).toEqual(['web']);
  const secret = container('web').env![0]!.valueFrom!.secretKeyRef!.name;
  expect(shop.api.get(resources.secrets, `shop/${secret}`)?.data).toEqual({ LEVEL: btoa('other') });
  expect(await shop.replacedBy(change)).toEqual([]);
  await expect(shop.up(version(1))).rejects.toThrow('--accept undo-variable:web.LEVEL');
  expect(await shop.replacedBy(() => shop.up(version(1), { accept: ['undo-variable:web.LEVEL'] }))).toEqual(['web']);
  expect(shop.lines.join('\n')).toContain('this undoes the change of LEVEL');
  expect(await history()).toEqual(['1 deployed up', '2 deployed set web LEVEL', '3 deployed up']);
});

it('returns to the newest release after an up that was interrupted', async () => {
  for (const number of [1, 2, 3]) await shop.up(version(number));
  await deleteRecords(shop.session().objects, (await releases()).slice(2));
  await back();
  expect(container('web').image).toBe('web:2');
});

it('repeats a failed rollback instead of returning to the release that it was leaving', async () => {
  for (const number of [1, 2]) await shop.up(version(number));
  const session = shop.session();
  jest.spyOn(session.objects, 'remove').mockResolvedValueOnce().mockRejectedValueOnce(new Error('refused'));
  await expect(rollback(session, { waitTimeout: 60 })).rejects.toThrow(/refused[^]*Release 2 serves now/);
  await back({ jobs: false });
  expect((await history()).slice(2)).toEqual(['3 failed rollback 1', '4 deployed rollback 1']);
});

it.each([
  ['up', () => shop.up(version(3))],
  ['rollback', () => back()],
])('fails %s if another command overwrites a service meanwhile', async (_, command) => {
  for (const number of [1, 2]) await shop.up(version(number));
  const other = shop.api.get(resources.deployments, 'shop/web')!;
  const starting = jest.spyOn(ServiceStarter.prototype, 'run').mockImplementationOnce(async function (
    this: ServiceStarter,
  ) {
    starting.mockRestore();
    await this.run();
    shop.api.add(other);
  });
  await expect(command()).rejects.toThrow('another command has changed web meanwhile');
});

it('returns to what ran before the first recorded up', async () => {
  await shop.up(version(1));
  await deleteRecords(shop.session().objects, await releases());
  await shop.up(version(2));
  await back();
  expect(container('web').image).toBe('web:1');
});

it('keeps ten releases and the last two that were deployed, and none after down', async () => {
  for (const number of [1, 2, 3]) await shop.up(version(number));
  for (let attempt = 0; attempt < 11; attempt++) await expect(shop.up(broken(attempt))).rejects.toThrow('ErrImagePull');
  expect((await releases()).map(({ number }) => number)).toEqual([2, 3, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14]);
  await expect(back({ release: 1 })).rejects.toThrow('has no release 1');
  await shop.down(version(1));
  expect([...shop.api.list(resources.secrets), ...shop.api.list(resources.configMaps)]).toEqual([]);
});

it('keeps fewer releases under a small quota', async () => {
  const quota = { metadata: { namespace: 'shop', name: 'small' }, spec: { hard: { 'count/secrets': '30' } } };
  await shop.api.client.create(resources.resourceQuotas, quota);
  for (const number of [1, 2, 3, 4]) await shop.up(version(number));
  expect(await releases()).toHaveLength(3);
});

it('deploys nothing if the cluster refuses the record of the release', async () => {
  const { create } = shop.api.client;
  jest.spyOn(shop.api.client, 'create').mockImplementation(async (resource, object, options) => {
    if (resource.kind === 'Secret') throw forbidden({ group: '', resource: 'secrets' }, '', 'exceeded quota');
    return create(resource, object, options);
  });
  await expect(shop.up({ services: { db: server('db:1') } })).rejects.toThrow(
    /cannot record the release.*exceeded quota/,
  );
  expect([await history(), await shop.list('Deployment')]).toEqual([[], []]);
});

it('refuses a release that was restored from another namespace, or has lost its Secret', async () => {
  await shop.up(version(1));
  const { objects } = shop.session();
  const [first] = await releases();
  const content = await readRecord(objects, first!);
  for (const { metadata } of content.manifests) metadata.namespace = 'original';
  await createRecord(objects, { ...first!, number: 2 }, content);
  await expect(back({ release: 2 })).rejects.toThrow('was made in the namespace original');
  shop.api.remove(resources.secrets, 'shop/shop.release-1');
  await expect(back({ release: 1 })).rejects.toThrow('is missing or damaged');
});

it('restarts replicas by a rollout, which is no change for up', async () => {
  const content = version(1, { web: server('web:1', { scale: 2 }) });
  await shop.up(content);
  expect(await shop.replacedBy(() => restart(shop.session(), ['web'], { deps: true }))).toEqual(['web']);
  expect(await shop.replacedBy(() => shop.up(content))).toEqual([]);
  expect(await history()).toEqual(['1 deployed up']);
});
