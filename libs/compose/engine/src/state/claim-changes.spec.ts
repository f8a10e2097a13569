import { type PersistentVolumeClaim, resources } from '#api';
import { claimSettingsAnnotation, digestOf } from '#compose';
import { apiError } from '#testing';
import { convert } from '../../../src/project.fixture';
import { Shop } from '../engine.fixture';
import { digestAnnotation } from './project-objects';

const file = (data: object) => ({
  services: { db: { image: 'db', restart: 'always', volumes: ['data:/data'] } },
  volumes: { data },
});
const withSize = (size: string) => file({ 'x-nestor': { size } });

let shop: Shop;
beforeEach(() => {
  shop = new Shop();
});

const readClaim = () => shop.api.get(resources.persistentVolumeClaims, 'shop/data')!;
const readSize = () => readClaim().spec?.resources?.requests?.['storage'];

function editClaim(edit: (claim: PersistentVolumeClaim) => unknown): void {
  shop.api.edit(resources.persistentVolumeClaims, 'shop/data', edit);
}

function expandByHand(storage: string): void {
  editClaim(({ spec }) => Object.assign(spec!, { resources: { requests: { storage } } }));
}

it('grows a volume without replacing its service', async () => {
  await shop.up(withSize('1g'));
  expect(await shop.replacedBy(() => shop.up(withSize('2g')))).toEqual([]);
  expect(readSize()).toBe('2Gi');
});

it('leaves the size when the file no longer has one', async () => {
  await shop.up(withSize('1g'));
  await shop.up(file({}));
  expect(readSize()).toBe('1Gi');
});

it.each([withSize('2g'), file({})])('refuses to shrink a volume: %j', async (first) => {
  await shop.up(first);
  await expect(shop.up(withSize('1g'))).rejects.toThrow(/cannot shrink to 1Gi; set x-nestor.size to (2|10)Gi or more/);
});

it.each(['this', 'an earlier'])(
  'accepts an unchanged size of a claim of %s version that was expanded',
  async (version) => {
    await shop.up(withSize('1g'));
    if (version !== 'this') {
      const { objects } = convert(JSON.stringify(withSize('1g')), { namespace: 'shop', isManaged: false });
      editClaim(({ metadata }) => {
        delete metadata!.annotations![claimSettingsAnnotation];
        metadata!.annotations![digestAnnotation] = digestOf(
          objects.find(({ kind }) => kind === 'PersistentVolumeClaim'),
        );
      });
    }
    expandByHand('5Gi');
    await shop.up(withSize('1g'));
    expect(readSize()).toBe('5Gi');
  },
);

it('fails with the reason for which the volume has not grown, and fails again', async () => {
  await shop.up(withSize('1g'));
  editClaim((claim) => Object.assign(claim, { status: { phase: 'Bound', capacity: { storage: '1Gi' } } }));
  await shop.api.client.create(resources.events, {
    metadata: { namespace: 'shop', name: 'failed' },
    involvedObject: { uid: readClaim().metadata?.uid },
    type: 'Warning',
    message: 'the pool is full',
  });
  for (let attempt = 0; attempt < 2; attempt++)
    await expect(shop.up(withSize('2g'))).rejects.toThrow('shop_data cannot grow to 2Gi: the pool is full');
  await shop.up(withSize('1g'));
});

it('changes no service if the API refuses the size', async () => {
  await shop.up(withSize('1g'));
  jest.spyOn(shop.session().objects.client, 'patch').mockRejectedValueOnce(apiError(403, 'Forbidden'));
  await expect(shop.up(withSize('2g'))).rejects.toThrow('Set x-nestor.size back to 1Gi');
});

it('names the command that deletes a claim which never got storage', async () => {
  await shop.up(file({ 'x-nestor': { class: 'replicatd' } }));
  editClaim((claim) => Object.assign(claim, { status: { phase: 'Pending' } }));
  await expect(shop.up(file({ 'x-nestor': { class: 'replicated' } }))).rejects.toThrow(
    'kubectl delete pvc data -n shop',
  );
});

it("changes and removes the file's labels, and keeps those of others", async () => {
  await shop.up(file({ labels: { tier: 'gold', gone: 'yes', text: 'no label' } }));
  editClaim(({ metadata }) => Object.assign(metadata!.labels!, { foreign: 'yes' }));
  await shop.up(file({ labels: { tier: 'silver' } }));
  const { labels, annotations } = readClaim().metadata!;
  expect(labels).toEqual({ tier: 'silver', foreign: 'yes', 'compose.nestor.dev/project': 'shop' });
  expect(annotations).not.toHaveProperty('text');
});

it('refuses a size on an external volume', async () => {
  await expect(shop.up(file({ external: true, 'x-nestor': { size: '1g' } }))).rejects.toThrow('x-nestor has no effect');
});
