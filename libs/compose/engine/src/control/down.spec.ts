import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resources } from '#api';
import { NotConfirmedError, PlanChangedError } from '#plans';
import { Shop } from '../engine.fixture';
import { rm } from './lifecycle';

const db = { image: 'db', restart: 'always', volumes: ['data:/data'] };
const web = { image: 'web', restart: 'always', depends_on: ['db'], volumes: ['files:/files'] };
const file = { services: { db, web }, volumes: { data: {}, files: {} } };
const [data, files] = ['persistentvolumeclaim/data', 'persistentvolumeclaim/files'];

let shop: Shop;
beforeEach(async () => {
  shop = new Shop();
  await shop.up(file);
});

it('removes each service before its dependency, and keeps only the volumes', async () => {
  await shop.down(file);
  expect(await shop.list()).toEqual([data, files]);
  expect(shop.lines).toEqual([
    'Service web removed',
    'Service db removed',
    'Releases of shop removed',
    'Kept the volumes data, files; down --volumes deletes them',
  ]);
});

it('deletes the volumes with --volumes', async () => {
  await shop.down(file, { volumes: true });
  expect(await shop.list()).toEqual([]);
});

it('deletes only the named service and its volumes', async () => {
  await shop.down(file, { named: ['web'], volumes: true });
  expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toEqual(['deployment/db', data]);
});

it.each([
  ['that the file calls external', { ...file, volumes: { files: {}, data: { external: true, name: 'shop_data' } } }],
  ['that no service mounts any more', { ...file, services: { web, db: { ...db, volumes: [] } } }],
])('keeps a volume %s', async (_, changed) => {
  await shop.down(changed, { volumes: true });
  expect(await shop.list()).toEqual([data]);
});

it('keeps a volume that a pod of someone else mounts', async () => {
  const spec = { containers: [], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] };
  await shop.api.client.create(resources.pods, { metadata: { namespace: 'shop', name: 'backup' }, spec });
  await shop.down(file, { volumes: true });
  expect(await shop.list()).toEqual([data]);
  expect(shop.lines).toContain('Kept the volume data, which pod/backup still uses');
});

it('keeps a service of an inactive profile, with its volume', async () => {
  await shop.down({ ...file, services: { db, web: { ...web, profiles: ['front'] } } }, { volumes: true });
  expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toEqual(['deployment/web', files]);
});

it('removes the services of another file only with --remove-orphans, and never their volumes', async () => {
  const other = { services: { mail: { image: 'mail' } } };
  await shop.down(other, { file: 'other.yaml', volumes: true });
  expect(await shop.list('Deployment')).toEqual(['deployment/db', 'deployment/web']);
  await shop.down(other, { file: 'other.yaml', volumes: true, removeOrphans: true });
  expect(await shop.list()).toEqual([data, files]);
});

it('removes the services of an invalid file, but refuses to delete volumes by it', async () => {
  const invalid = { ...file, services: { db, web: { ...web, colour: 'red' } } };
  await expect(shop.down(invalid, { volumes: true })).rejects.toThrow('colour');
  expect(await shop.list('Deployment')).toHaveLength(2);
  await shop.down(invalid);
  expect(await shop.list()).toEqual([data, files]);
});

describe('in Git repositories', () => {
  let root: string;
  const named = { ...file, name: 'shop' };
  const inRepository = (name: string) => ({ projectDirectory: join(root, name), file: `${name}.yaml` });

  beforeEach(async () => {
    root = mkdtempSync(join(tmpdir(), 'repositories-'));
    for (const name of ['shop', 'unrelated']) {
      execFileSync('git', ['init', '--quiet', join(root, name)], { stdio: 'pipe' });
      const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
      execFileSync('git', [...identity, '-C', join(root, name), 'commit', '--allow-empty', '--message', 'First']);
    }
    shop = new Shop();
    await shop.up(named, inRepository('shop'));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it.each(['unrelated', '.'])(
    "deletes another repository's volumes from %s only if that is accepted",
    async (folder) => {
      const flags = { ...inRepository(folder), volumes: true, yes: true };
      await expect(shop.down(named, flags)).rejects.toThrow('--accept other-repository:shop');
      expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toHaveLength(4);
      await shop.down(named, { ...flags, accept: ['other-repository:shop'] });
      expect(await shop.list()).toEqual([]);
    },
  );

  it('deletes the volumes by another file of the same repository', async () => {
    await shop.down(named, { ...inRepository('shop'), file: 'renamed.yaml', volumes: true });
    expect(await shop.list()).toEqual([]);
  });
});

describe('on a terminal', () => {
  const answer = (confirm: () => Promise<boolean>): unknown => (shop.prompt = { confirm, isInteractive: true });

  it('asks before it deletes volumes, and not before it only removes services', async () => {
    answer(async () => false);
    await expect(shop.down(file, { volumes: true })).rejects.toThrow(NotConfirmedError);
    expect(shop.lines.join()).toContain('the volume data, with its data. It cannot be brought back');
    expect(await shop.list('Deployment')).toHaveLength(2);
    await shop.down(file);
    expect(await shop.list()).toEqual([data, files]);
  });

  it('removes nothing if another claim has taken a name during the question', async () => {
    answer(async () => {
      shop.api.edit(resources.persistentVolumeClaims, 'shop/data', ({ metadata }) => (metadata!.uid = 'later'));
      return true;
    });
    await expect(shop.down(file, { volumes: true })).rejects.toThrow(PlanChangedError);
    expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toHaveLength(4);
  });
});

it('changes nothing in a dry run of down or rm, or if rm gets no answer', async () => {
  shop.api.takeWrites();
  await shop.down(file, { volumes: true, dryRun: true });
  await rm(shop.session(), [], { stop: true, force: true, dryRun: true });
  await rm(shop.session(), [], { stop: true });
  expect(shop.lines).toEqual([expect.stringMatching(/^Going to remove/)]);
  expect(shop.api.takeWrites()).toEqual([]);
});

it('names the data that servers retain, and so does the next up', async () => {
  shop.unclaimed = [];
  await shop.down(file, { volumes: true });
  expect(shop.lines.join()).toMatch(/To bring it back: .* nestor volume undelete shop\/data/);
  shop.unclaimed = [{ claim: 'shop/data', nodes: ['host1'] }];
  const advice = (): string[] => shop.lines.filter((line) => line.includes('undelete'));
  await shop.up(file);
  expect(advice()).toEqual([expect.stringMatching(/data starts empty.*undelete shop\/data$/)]);
  await shop.up(file);
  expect(advice()).toEqual([]);
});
