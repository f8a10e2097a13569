import { resources } from '#api';
import { localSnapshots } from '#volumes';
import { volumeSnapshots } from '#volumes/replicated';
import { ShopWithData } from './volume-snapshots.fixture';

interface Versions {
  readonly db?: string;
  readonly app?: string;
  readonly migrate?: string;
  readonly web?: object;
}

const server = (image: string, keys = {}) => ({ image, restart: 'always', ...keys });
const file = ({ db = 'db:1', app = 'app:1', migrate = 'migrate:1', web = {} }: Versions = {}) => ({
  services: {
    db: server(db, { volumes: ['data:/data', 'wal:/wal'] }),
    migrate: { image: migrate, restart: 'no' },
    web: server(app, { volumes: ['uploads:/uploads'], depends_on: ['db'], ...web }),
    worker: server(app),
  },
  volumes: { data: {}, wal: {}, uploads: {} },
});

let shop: ShopWithData;
const requested = () =>
  shop.requests.map(({ claims, onlyIfSmall }) => `${claims.join()}${onlyIfSmall ? ' if small' : ''}`);

describe('local volumes', () => {
  beforeEach(async () => {
    shop = new ShopWithData();
    await shop.up(file());
  });

  it.each<[string, Versions, string[]]>([
    ['nothing for a Job that runs again as it was', { web: { environment: { A: 'b' } } }, []],
    ["a database's volumes together before its new image", { db: 'db:2' }, ['data,wal']],
    ['the databases, and no other volume, before a changed Job', { migrate: 'migrate:2' }, ['data,wal']],
    ["the application's volume only if it is small", { app: 'app:2' }, ['uploads if small']],
    ['the databases before a new hook', { web: { pre_start: [{ command: ['migrate'] }] } }, ['data,wal', 'uploads']],
  ])('copies %s', async (_, versions, expected) => {
    await shop.up(file(versions));
    expect(requested()).toEqual(expected);
    expect(shop.lines.filter((line) => /^Note.*snapshot/.test(line))).toEqual([]);
    const annotations = shop.api.list(resources.persistentVolumeClaims).map(({ metadata }) => metadata?.annotations);
    expect(annotations.filter((one) => one?.[localSnapshots.claimRequest])).toEqual([]);
  });

  it('copies the volumes that a down has left, whose last image is unknown', async () => {
    await shop.down(file());
    await shop.up({ ...file({ db: 'db:2' }), services: { db: file({ db: 'db:2' }).services.db } });
    expect(requested()).toEqual(['data', 'wal']);
  });

  it('fails before it changes a service if a copy fails, and deploys with --no-snapshot', async () => {
    shop.result = { error: 'its disk has no room' };
    const failing = () =>
      expect(shop.up(file({ db: 'db:2', app: 'app:2' }))).rejects.toThrow(
        /data, wal: its disk has no room\. --no-snapshot[^]*release 1 is still/,
      );
    expect(await shop.replacedBy(failing)).toEqual([]);
    await shop.up(file({ db: 'db:2' }), { snapshot: false });
    expect([requested(), shop.imageOf('db')]).toEqual([[], 'db:2']);
  });

  it('keeps the earlier snapshots while releases fail', async () => {
    const failing = (migrate: string) =>
      expect(shop.up(file({ migrate, app: 'missing' }))).rejects.toThrow('shop/data before-');
    await failing('migrate:2');
    expect(shop.requests[0]?.isRetry).toBe(false);
    await failing('migrate:3');
    expect(shop.requests[0]?.isRetry).toBe(true);
  });

  it('copies nothing on a cluster without servers', async () => {
    shop.unclaimed = undefined;
    await shop.up(file({ db: 'db:2' }));
    expect(requested()).toEqual([]);
  });
});

describe('replicated volumes', () => {
  const listSources = () => shop.api.list(volumeSnapshots).map(({ spec }) => spec.source.persistentVolumeClaimName);
  const withoutJob = (db: string) => ({ ...file(), services: { db: file({ db }).services.db } });

  it('takes a snapshot of each before any Job, because that costs nothing', async () => {
    shop = new ShopWithData('replicated');
    await shop.up(file());
    await shop.up(file({ web: { environment: { A: 'b' } } }));
    expect([new Set(listSources()), requested()]).toEqual([new Set(['data', 'uploads', 'wal']), []]);
  });

  it("takes snapshots before their owner's new image, also if only the servers know their driver", async () => {
    shop = new ShopWithData('restored-with-a-custom-class');
    await shop.up(withoutJob('db:1'));
    const { client } = shop.session().cluster;
    const raw = client.raw.bind(client);
    const items = [{ claim: 'shop/data', kind: 'replicated' }];
    jest
      .spyOn(client, 'raw')
      .mockImplementation(async (request) =>
        request.path.endsWith('/volumes') ? { items, unclaimed: [] } : raw(request),
      );
    await shop.up(withoutJob('db:2'));
    expect(listSources()).toEqual(['data']);
  });
});
