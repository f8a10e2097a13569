import { resources } from '#api';
import { releases } from '#compose/releases';
import { forbidden, serviceUnavailable } from '#machinery';
import { Shop } from '../engine.fixture';
import { ShopOnServers } from '../servers.fixture';
import { listReleases } from './list-releases';
import { rollback } from './rollback';

const version = (number: number) => ({ services: { web: { image: `web:${number}`, restart: 'always' } } });
const fullQuota = forbidden({ group: '', resource: 'secrets' }, 'any', 'exceeded quota');

async function listHistory(shop: Shop): Promise<string[]> {
  const listed = await listReleases(shop.session().objects);
  return listed.map(({ number, status, isCurrent }) => `${number} ${status}${isCurrent ? ' current' : ''}`);
}

function readImage(shop: Shop): string | undefined {
  return shop.api.get(resources.deployments, 'shop/web')?.spec?.template.spec?.containers[0]?.image;
}

it('has a release that was cut off, without any Release object, and gives its number to no other', async () => {
  const shop = new Shop();
  await shop.up(version(1));
  shop.api.failNext('update', resources.secrets, serviceUnavailable('no response'));
  await expect(shop.up(version(2))).rejects.toThrow('no response');
  expect(await listHistory(shop)).toEqual(['1 deployed', '2 unfinished']);
  await shop.up(version(3));
  expect(await listHistory(shop)).toEqual(['1 deployed', '2 unfinished', '3 deployed current']);
  await expect(rollback(shop.session(), { release: 2, waitTimeout: 60 })).rejects.toThrow('has no release 2');
});

it('keeps ten records, also of releases that were all cut off', async () => {
  const shop = new Shop();
  for (let number = 1; number <= 14; number++) {
    shop.api.failNext('update', resources.secrets, serviceUnavailable('no response'));
    await expect(shop.up(version(number))).rejects.toThrow('no response');
  }
  expect(await listHistory(shop)).toHaveLength(11);
});

describe('on servers', () => {
  let shop: ShopOnServers;
  beforeEach(async () => {
    shop = new ShopOnServers();
    await shop.up(version(1));
  });

  it('has a failure that changed nothing, also when its Release is gone', async () => {
    const resume = shop.holdQueue();
    const submitted = shop.nextSubmission();
    const failing = shop.up(version(2)).catch((error: unknown) => error);
    await submitted;
    shop.api.failNext('update', resources.deployments, fullQuota);
    resume();
    expect(await failing).toMatchObject({ outcome: { phase: 'Failed', number: 2 } });
    for (const { metadata } of shop.api.list(releases)) shop.api.remove(releases, `shop/${metadata?.name}`);
    expect(await listHistory(shop)).toEqual(['1 deployed current', '2 failed']);
  });

  it('fails before it changes a service if the record has no room', async () => {
    shop.refuse = (verb, kind) => (verb === 'create' && kind === 'ConfigMap' ? fullQuota : undefined);
    await expect(shop.up(version(2))).rejects.toThrow(/cannot record the release.*exceeded quota/);
    expect([readImage(shop), await listHistory(shop)]).toEqual(['web:1', ['1 deployed current']]);
  });

  it('fails and returns if the record cannot be completed', async () => {
    shop.api.failNext('update', resources.secrets, fullQuota);
    await expect(shop.up(version(2))).rejects.toThrow(/cannot record the release[^]*Release 1 serves now/);
    expect([readImage(shop), await listHistory(shop)]).toEqual(['web:1', ['1 deployed current', '2 failed']]);
  });

  it('fails if what ran before cannot be recorded, unless the rollback is waived', async () => {
    shop.api.edit(resources.deployments, 'shop/web', ({ spec }) => (spec!.template.spec!.containers[0]!.image = 'own'));
    shop.api.failNext('create', resources.configMaps, fullQuota);
    await expect(shop.up(version(2))).rejects.toThrow(/cannot record what runs now.*--no-rollback/);
    expect(readImage(shop)).toBe('own');
    shop.api.failNext('create', resources.configMaps, fullQuota);
    await shop.up(version(2), { rollback: false });
    expect(readImage(shop)).toBe('web:2');
  });

  it('refuses a rollback whose volume a down ahead of it has deleted', async () => {
    const withData = (number: number) => ({
      services: { web: { ...version(1).services.web, environment: { number }, volumes: ['data:/data'] } },
      volumes: { data: {} },
    });
    for (const number of [1, 2]) await shop.up(withData(number));
    const resume = shop.holdQueue();
    let submitted = shop.nextSubmission();
    const removal = shop.down(withData(2), { volumes: true });
    await submitted;
    submitted = shop.nextSubmission();
    const late = rollback(shop.session(), { release: 2, waitTimeout: 60 }).catch(String);
    await submitted;
    resume();
    await removal;
    expect(await late).toContain('needs what has been deleted');
    expect(await shop.list()).toEqual([]);
  });
});
