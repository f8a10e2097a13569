import { type PersistentVolumeClaim, resources } from '#api';
import { type ObjectClient } from '#client';
import { ComposeError, projectLabel } from '#compose';
import { localPath, volumeAnnotations } from '#volumes';
import { load } from '../../../src/project.fixture';
import { Shop } from '../engine.fixture';
import { type CopyHost, type CopyRecord } from '../state/copy-host';
import { seedAnnotation } from '../state/import-state';
import { digestAnnotation, ProjectObjects } from '../state/project-objects';
import { seedCopy } from './seed-copy';

const copy: CopyRecord = {
  name: 'fix',
  project: 'shop',
  originalNamespace: 'shop',
  directory: '/fix',
  projectNames: [],
  ownsDirectory: true,
  images: [],
};

let shop: Shop;

function addOriginal(name: string, isExternal = false): void {
  const marks = { labels: { [projectLabel]: 'shop' }, annotations: { [digestAnnotation]: '1' } };
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['n1'] }];
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name, ...(!isExternal && marks) },
    spec: { volumeName: name },
  };
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name, annotations: { [volumeAnnotations.provisionedBy]: localPath.provisioner } },
    spec: { nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } } },
  };
  shop.api.add(claim, volume);
}

/** Resolves with the volumes that were copied. */
async function seed({ externals = [], isInterrupted = false }: { externals?: string[]; isInterrupted?: boolean } = {}) {
  const session = shop.session();
  const client: ObjectClient = {
    ...shop.api.client,
    create: async (resource, object, options) => {
      const created = await shop.api.client.create(resource, object, options);
      const bind = (claim: PersistentVolumeClaim) => Object.assign(claim.spec!, { volumeName: 'new' });
      shop.api.edit(resources.persistentVolumeClaims, `shop--fix/${object.metadata?.name}`, bind);
      return created;
    },
  };
  let copied: string[] = [];
  const host: CopyHost = {
    readRecords: async () => [copy],
    updateRecords: async () => undefined,
    exclusively: (_, work) => work(),
    copyVolumes: async (pairs) => {
      if (isInterrupted) throw new Error('interrupted');
      copied = pairs.map(({ from }) => from).sort();
      return 0;
    },
    measureVolumes: async () => ({}),
    removeImages: async () => undefined,
  };
  const objects = new ProjectObjects(client, session.objects.clock, 'shop', 'shop--fix');
  const error = new ComposeError(undefined, 'missing');
  await seedCopy({ ...session, objects, copy }, host, copy, {
    project: load('services: { db: { image: db } }'),
    externals: externals.map((name) => ({ kind: 'PersistentVolumeClaim', name, error })),
    emptyVolumes: false,
  });
  return copied;
}

const readClaim = (name: string) => shop.api.get(resources.persistentVolumeClaims, `shop--fix/${name}`)?.metadata;

beforeEach(() => {
  shop = new Shop();
  addOriginal('data');
  addOriginal('uploads');
  addOriginal('media', true);
});

it('copies all volumes again after an interrupted first attempt, and then never again', async () => {
  await expect(seed({ isInterrupted: true })).rejects.toThrow('interrupted');
  expect(await seed()).toEqual(['data', 'uploads']);
  expect(await seed()).toEqual([]);
});

it("keeps the copy's own volumes if the copying of a later external volume is interrupted", async () => {
  await seed();
  const { uid } = readClaim('data')!;
  await expect(seed({ externals: ['media'], isInterrupted: true })).rejects.toThrow('interrupted');
  expect(await seed({ externals: ['media'] })).toEqual(['media']);
  expect(readClaim('data')?.uid).toBe(uid);
});

it('copies nothing again if only the last marks were left', async () => {
  await seed();
  shop.api.edit(resources.persistentVolumeClaims, 'shop--fix/uploads', ({ metadata }) => {
    metadata!.annotations![seedAnnotation] = 'copied';
  });
  expect(await seed()).toEqual([]);
  expect(readClaim('uploads')?.annotations).not.toHaveProperty([seedAnnotation]);
});
