import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { resources } from '#api';
import { loadProject, projectLabel } from '#compose';
import { type PlanFlags } from '#plans';
import { Shop } from '../engine.fixture';
import { type CopyHost, type CopyRecord } from '../state/copy-host';
import { digestAnnotation } from '../state/project-objects';
import { identifyDirectory } from '../state/working-directory';
import { recordCopy } from './record-copy';
import { pruneCopies } from './remove-copies';
import { describeNewCopy, followWorktree } from './select-copy';

const metadata = { namespace: 'shop--fix', labels: { [projectLabel]: 'shop' } };
const refusal = 'add --accept moved-copy:shop--fix';

let shop: Shop;
let root: string;
let records: readonly CopyRecord[];

function git(command: string): void {
  const settings = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  execFileSync('git', [...settings, ...command.split(' ')], { cwd: join(root, 'shop'), stdio: 'ignore' });
}

function openHost(directory: string): CopyHost {
  const read = () => records.map((copy) => followWorktree(copy, join(root, directory)));
  return {
    readRecords: async () => read(),
    updateRecords: async (change) => {
      records = change(read());
    },
    exclusively: (_, work) => work(),
    copyVolumes: async () => 0,
    measureVolumes: async () => ({}),
    removeImages: async () => undefined,
  };
}

function prune(flags: PlanFlags, directory = ''): Promise<CopyRecord[]> {
  const session = shop.session();
  return pruneCopies(session, openHost(directory), session.objects.clock, flags);
}

const moveFar = () => renameSync(join(root, 'shop-fix'), join(root, 'far/away/fix'));
const countClaims = () => shop.api.list(resources.persistentVolumeClaims).length;

beforeEach(async () => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'nestor-prune-')));
  for (const directory of ['shop/app', 'far/away']) mkdirSync(join(root, directory), { recursive: true });
  writeFileSync(join(root, 'shop/app/compose.yaml'), '{ name: shop, services: { web: { image: web } } }');
  for (const command of ['init', 'add .', 'commit -m first', 'worktree add ../shop-fix']) git(command);
  const cwd = join(root, 'shop-fix/app');
  const copy = await describeNewCopy({ cwd, env: {}, note: () => undefined }, { copy: 'fix' });
  records = [{ ...copy, directoryId: identifyDirectory(cwd).id }];
  shop = new Shop();
  shop.useLocalImages([]);
  const claim = { ...metadata, name: 'data', annotations: { [digestAnnotation]: '1' } };
  shop.api.add({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: claim });
});
afterEach(() => rmSync(root, { recursive: true }));

it('deletes a copy whose worktree git has removed', async () => {
  git('worktree remove ../shop-fix');
  await expect(prune({})).rejects.toThrow('add --yes');
  expect(await prune({ yes: true })).toHaveLength(1);
  expect([countClaims(), records]).toEqual([0, []]);
});

it('deletes a copy whose directory may have moved only if the risk is accepted', async () => {
  moveFar();
  await expect(prune({ yes: true })).rejects.toThrow(refusal);
  expect(countClaims()).toBe(1);
  await prune({ yes: true, accept: ['moved-copy:shop--fix'] });
  expect(countClaims()).toBe(0);
});

it('does not take a repository that has moved with its worktree for a removal', async () => {
  moveFar();
  renameSync(join(root, 'shop'), join(root, 'far/away/shop'));
  await expect(prune({ yes: true })).rejects.toThrow(refusal);
});

it('does not delete a running copy unasked, also if git has forgotten its worktree', async () => {
  shop.api.add({ apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, name: 'db' } });
  moveFar();
  git('worktree prune');
  await expect(prune({ yes: true })).rejects.toThrow('the running copy fix');
});

it.each(['far/away/fix', 'far/away/fix/app'])('keeps a moved copy when it runs in %s', async (directory) => {
  moveFar();
  expect(await prune({ yes: true }, directory)).toEqual([]);
});

it('keeps a moved copy from anywhere after an up in its new place', async () => {
  moveFar();
  const source = { cwd: join(root, 'far/away/fix/app'), env: {}, note: () => undefined };
  await recordCopy(openHost('far/away/fix/app'), records[0]!, loadProject(source), source);
  expect(await prune({ yes: true })).toEqual([]);
});

it('follows a moved directory, and not a new one at its path', () => {
  renameSync(join(root, 'shop-fix/app'), join(root, 'shop-fix/old'));
  mkdirSync(join(root, 'shop-fix/app'));
  expect(followWorktree(records[0]!, root).directory).toBe(join(root, 'shop-fix/old'));
});
