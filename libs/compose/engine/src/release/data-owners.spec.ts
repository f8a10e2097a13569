import { resources } from '#api';
import { type Manifest } from '#compose';
import { RisksNotAcceptedError } from '#plans';
import { listRecords } from '../state/records';
import { selectDataOwners } from './data-owners';
import { rollback, type RollbackOptions } from './rollback';
import { ShopWithData } from './volume-snapshots.fixture';

const server = (image: string, keys = {}) => ({ image, restart: 'always', ...keys });
const database = (image: string, keys = {}) => server(image, { volumes: ['data:/data'], ...keys });
const file = (db: string, web = 'web:1', others = {}) => ({
  services: { db: database(db), web: server(web, { depends_on: ['db'] }), ...others },
  volumes: { data: {}, other: {} },
});
const healthcheck = { test: ['CMD', 'true'] };

let shop: ShopWithData;
const back = (options: Partial<RollbackOptions> = {}) => rollback(shop.session(), { waitTimeout: 60, ...options });
const history = async () =>
  (await listRecords(shop.session().objects)).map(({ number, status, command }) => `${number} ${status} ${command}`);
const failureOf = (release: Promise<unknown>): Promise<string> =>
  release.then(
    () => 'no failure',
    (error: Error) => error.message,
  );

beforeEach(async () => {
  shop = new ShopWithData();
  await shop.up(file('db:1'));
});

describe('a database that has started a new image', () => {
  const bothCommands =
    /in this order:\n {2}nestor compose stop db\n {2}nestor volume rollback shop\/data before-2-\w+\n {2}nestor compose rollback 1 --no-jobs --accept downgrade:db$/;

  it('keeps it when another service fails, also in later returns and in a rollback without a number', async () => {
    const failing = file('db:2', 'missing');
    const message = await failureOf(shop.up(failing));
    expect(message).toContain('Release 3 serves now.\nIt is release 1, except that db keeps db:2.');
    expect(message).toMatch(bothCommands);
    expect(await shop.replacedBy(back)).toEqual([]);
    await expect(shop.up(failing)).rejects.toThrow(/Release 3 serves now\.$/);
    expect([shop.imageOf('db'), shop.imageOf('web')]).toEqual(['db:2', 'web:1']);
    expect(await history()).toEqual(['1 deployed up', '2 failed up', '3 deployed return to 1', '4 failed up']);
  });

  it.each([
    ['crashes', file('db:2-crashing', 'web:2')],
    ['is not healthy in time', file('', 'web:2', { db: database('db:2-slow', { healthcheck }) })],
  ])('keeps it when it %s, while the other services return', async (_, failing) => {
    const message = await failureOf(shop.up(failing));
    expect(message).toMatch(/returned to release 1, but db keeps db:2-\w+, and is not ready\./);
    expect(message).toMatch(bothCommands);
    expect([shop.imageOf('db'), shop.imageOf('web')]).toEqual([failing.services.db.image, 'web:1']);
    expect(await history()).toEqual(['1 deployed up', '2 failed up']);
    await expect(back({ release: 1 })).rejects.toThrow(RisksNotAcceptedError);
    await back({ release: 1, jobs: false, accept: ['downgrade:db'] });
    expect(shop.imageOf('db')).toBe('db:1');
  });

  it('does not get the first image back from later failures, which name the snapshot from before its start', async () => {
    expect(await failureOf(shop.up(file('db:2-crashing'), { rollback: false }))).toMatch(bothCommands);
    expect(await failureOf(shop.up(file('db:3-unpullable'), { rollback: false }))).toMatch(bothCommands);
    expect(await failureOf(shop.up(file('db:4-unpullable')))).toMatch(bothCommands);
    expect(shop.imageOf('db')).toBe('db:4-unpullable');
  });

  it('forgets that start once the user has returned', async () => {
    await failureOf(shop.up(file('db:2-crashing')));
    await back({ release: 1, accept: ['downgrade:db'] });
    await expect(shop.up(file('db:2-unpullable'))).rejects.toThrow(/Release \d serves now\.$/);
    expect(shop.imageOf('db')).toBe('db:1');
  });

  it('keeps it if only an event tells of the start, after its pod has been ended for the rollback', async () => {
    const { client } = shop.session().cluster;
    const patch = client.patch.bind(client);
    jest.spyOn(client, 'patch').mockImplementation(async (resource, ...rest) => {
      if (resource.kind === 'Deployment') {
        const { metadata, spec } = shop.api.get(resources.deployments, 'shop/db')!;
        const own = { namespace: 'shop', name: 'db-abc', labels: metadata?.labels };
        const involvedObject = { name: 'db-abc-gone', uid: 'gone', fieldPath: 'spec.containers{db}' };
        const replicaSet = { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata: own, spec };
        const event = { apiVersion: 'v1', kind: 'Event', metadata: own, reason: 'Started', involvedObject };
        shop.api.add(replicaSet, event);
      }
      return patch(resource, ...rest);
    });
    await expect(shop.up(file('db:2-pulling'))).rejects.toThrow('db keeps db:2-pulling');
    expect(shop.api.get(resources.deployments, 'shop/db')?.spec?.replicas).toBe(1);
  });

  it('says so if it has no snapshot', async () => {
    await expect(shop.up(file('db:2-crashing'), { snapshot: false })).rejects.toThrow(
      /no snapshot of that data.* only if the earlier image can read the data, run: nestor compose rollback 1/,
    );
  });

  it('keeps it under a new name, without its predecessor beside it', async () => {
    const renamed = { ...file(''), services: { postgres: database('db:2-crashing'), web: server('web:1') } };
    await expect(shop.up(renamed)).rejects.toThrow(/postgres keeps db:2-crashing[^]*shop\/data before-2/);
    expect(await shop.list('Deployment')).toEqual(['deployment/postgres', 'deployment/web']);
  });

  it('keeps it when a rollback to that later image fails', async () => {
    await failureOf(shop.up(file('db:2-crashing'), { rollback: false }));
    await back({ release: 1, accept: ['downgrade:db'] });
    await expect(back({ release: 2, accept: ['downgrade:db', 'failed-release:2'] })).rejects.toThrow(
      'db keeps db:2-crashing',
    );
  });

  it("is recorded with the earlier release's Job, so that a later rollback does not remove that service", async () => {
    const withJob = (db: string, version: number, web = `web:${version}`) =>
      file(db, web, { migrate: { image: `migrate:${version}`, environment: { VERSION: version } } });
    await shop.up(withJob('db:1', 1));
    await expect(shop.up(withJob('db:2', 2, 'missing'))).rejects.toThrow('Release 4 serves now');
    await shop.up(withJob('db:2', 3));
    await back();
    const [job] = shop.api.get(resources.jobs, 'shop/migrate')!.spec!.template.spec!.containers;
    const secret = shop.api.get(resources.secrets, `shop/${job!.env![0]!.valueFrom!.secretKeyRef!.name}`);
    expect([job!.image, secret?.data, shop.imageOf('db')]).toEqual(['migrate:1', { VERSION: btoa('1') }, 'db:2']);
  });
});

it.each([
  ['its image cannot be pulled', file('db:2-unpullable')],
  ['its image is still being pulled', file('db:2-pulling')],
  ['it has got another volume', file('', 'missing', { db: database('db:2', { volumes: ['other:/data'] }) })],
])('returns a database if %s', async (_, failing) => {
  await expect(shop.up(failing, { accept: ['unmount:data'] })).rejects.toThrow(/Release 1 serves now\.$/);
  expect([shop.imageOf('db'), shop.api.get(resources.deployments, 'shop/db')?.spec?.replicas]).toEqual(['db:1', 1]);
});

it('leaves the pods of a database that waits for its image, if the failed release was of another service', async () => {
  await failureOf(shop.up(file('db:2-unpullable'), { rollback: false }));
  const onlyWeb = file('db:2-unpullable', '', { web: server('missing') });
  await expect(shop.up(onlyWeb, { named: ['web'] })).rejects.toThrow('ErrImagePull');
  expect(shop.api.get(resources.deployments, 'shop/db')?.spec?.replicas).toBe(1);
});

it('gives a database its later image back if it refuses the data after a rollback', async () => {
  await shop.up(file('db:2'));
  const [, second] = await listRecords(shop.session().objects);
  shop.failAs('db:1', 'crashing');
  await expect(back({ release: 1, accept: ['downgrade:db'] })).rejects.toThrow(`Release ${second!.number} serves now`);
  expect(shop.imageOf('db')).toBe('db:2');
});

it('advises a rollback that is not refused, if a database has not started and nothing returns', async () => {
  await expect(shop.up(file('db:2-unpullable'), { rollback: false })).rejects.toThrow(
    /db has not started its new image.*\nReturn .* nestor compose rollback 1 --no-jobs --accept downgrade:db$/,
  );
});

describe('which service owns data', () => {
  interface Keys {
    readonly path?: string;
    readonly isBuilt?: boolean;
    readonly declares?: string;
    readonly needs?: string;
    readonly kind?: string;
  }
  const labelsOf = (name: string) => ({ 'compose.nestor.dev/service': name });
  const workload = (
    name: string,
    image: string,
    { path, isBuilt, declares, needs, kind = 'Deployment' }: Keys = {},
  ) => {
    const annotations = {
      ...(isBuilt && { 'compose.nestor.dev/image-id': 'sha256:1' }),
      ...(needs && { 'compose.nestor.dev/depends-on': needs }),
      ...(declares && { 'compose.nestor.dev/image-facts': JSON.stringify({ [image]: { volumes: [declares] } }) }),
    };
    const containers = [{ name, image, volumeMounts: path ? [{ name: 'own', mountPath: path }] : [] }];
    const volumes = path ? [{ name: 'own', persistentVolumeClaim: { claimName: name } }] : [];
    const template = { metadata: { labels: labelsOf(name) }, spec: { containers, volumes } };
    return { kind, metadata: { name, labels: labelsOf(name), annotations }, spec: { template } };
  };
  const built = (keys: Keys) => workload('it', 'own', { isBuilt: true, path: '/data', ...keys });
  const domain = { kind: 'Ingress', metadata: { name: 'it', labels: labelsOf('it') } };
  const foreign = workload('it', 'db', { path: '/data' });

  it.each<[string, boolean, Pick<Manifest, 'kind' | 'metadata'>[]]>([
    ["somebody else's image on a volume", true, [foreign]],
    ['that image as a Job', true, [{ ...foreign, kind: 'Job' }]],
    ['that image, which a client without a volume runs too', true, [foreign, workload('dump', 'db', { needs: 'it' })]],
    ['a built image on the VOLUME of its base', true, [built({ declares: '/data' })]],
    ['a built image that others depend on', true, [built({}), workload('web', 'web', { needs: 'it' })]],
    ["a built image on PostgreSQL's path", true, [built({ path: '/var/lib/postgresql/data' }), domain]],
    ['a built image with uploads', false, [built({})]],
    ['a built image with a VOLUME and a domain', false, [built({ declares: '/data' }), domain]],
    [
      'a built image with a VOLUME that needs a server',
      false,
      [built({ declares: '/data', needs: 'db' }), workload('db', 'db')],
    ],
    [
      'an image with a domain that a Job runs too',
      false,
      [foreign, domain, workload('migrate', 'db', { kind: 'Job' })],
    ],
  ])('%s: %s', (_, isOwner, owned) => {
    expect(selectDataOwners({ owned, pods: [] }).map(({ metadata }) => metadata?.name)).toEqual(isOwner ? ['it'] : []);
  });
});
