import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  dataDirectory,
  ensureDataDirectory,
  inspectDirectory,
  purge,
  removeData,
  type VolumeSelection,
} from '#cluster';
import { down } from './down';
import fs from 'node:fs/promises';

const cluster = { 'cluster.json': '{"name":"0123abcd","plan":0}\n' };
let root: string;

function create(files: Readonly<Record<string, string>>): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), content);
  }
}
const purgeAt = async (path: string): Promise<void> =>
  purge(dataDirectory(path), await inspectDirectory(path), 'all', () => undefined);
const everything = (): string[] => readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'nestor-contents-'));
});
afterEach(() => {
  rmSync(root, { recursive: true, force: true });
});

it('names the volumes in a dry run of a purge, and deletes nothing', async () => {
  create({ ...cluster, 'nodes/a/local-volumes/pvc-1/note': '' });
  const before = everything();
  const log = jest.spyOn(console, 'log').mockImplementation(() => undefined);
  await down({ dataDir: root, purge: true, timeout: 1, dryRun: true });
  expect(log.mock.calls.join()).toMatch(/pvc-1.*nestor snapshot restore[^]*dry run/);
  expect(everything()).toEqual(before);
  log.mockRestore();
});

describe.each<[string, Record<string, string>]>([
  ['a project', { '.git/HEAD': '', 'nestor.log': '' }],
  ['folders with the names of ours', { 'images/logo.png': '', 'nodes/a/index.ts': '', 'store/index.ts': '' }],
  ["another cluster's credentials", { kubeconfig: '', 'pki/ca.key': '' }],
  ["another program's cluster.json", { 'cluster.json': '{"name":"production"}' }],
])('a directory with %s', (_, files) => {
  beforeEach(() => create(files));

  it('is not purged', async () => {
    const before = everything();
    await expect(down({ dataDir: root, purge: true, timeout: 1 })).rejects.toThrow(
      `${root} is not a data directory of Nestor`,
    );
    expect(everything()).toEqual(before);
  });

  it('does not become a data directory', async () => {
    const { mode } = statSync(root);
    await expect(ensureDataDirectory(dataDirectory(root))).rejects.toThrow('it has files that Nestor did not create');
    expect(statSync(root).mode).toBe(mode);
  });
});

it("tells a cluster's files from those that the user has added", async () => {
  create({
    ...cluster,
    kubeconfig: '',
    'nestor.log.1': '',
    'store/wal/1.wal': '',
    'notes.txt': '',
    'images/a.png': '',
  });
  symlinkSync('store', join(root, 'pki'));
  expect(await inspectDirectory(root)).toEqual({
    isDataDirectory: true,
    own: ['cluster.json', 'kubeconfig', 'nestor.log.1', 'store'],
    foreign: ['images', 'notes.txt', 'pki'],
  });
});

it('accepts seccomp profiles and the data directory of another cluster, and keeps them in a purge', async () => {
  create({ 'seccomp/audit.json': '', 'federation/cluster.json': cluster['cluster.json'], 'images/images.json': '' });
  await ensureDataDirectory(dataDirectory(root));
  await purgeAt(root);
  expect(everything()).toEqual(['federation', 'federation/cluster.json', 'seccomp', 'seccomp/audit.json']);
});

it('follows no link below a data directory that is itself named by a link', async () => {
  create({ 'data/nodes/a/pods/file': '', 'mine/file': '' });
  symlinkSync(join(root, 'mine'), join(root, 'data/nodes/a/pods/link'));
  symlinkSync('data', join(root, 'link'));
  await purgeAt(join(root, 'link'));
  expect(everything()).toEqual(['data', 'link', 'mine', 'mine/file']);
});

it('recognises the identity of an agent that has only requested its serving certificate', async () => {
  create({ 'identity/serving.pem': '' });
  expect(await inspectDirectory(root)).toMatchObject({ own: ['identity'], foreign: [] });
});

it('accepts a directory in which another process is just creating the cluster', async () => {
  const { readdir } = fs;
  const listing = jest.spyOn(fs, 'readdir').mockImplementationOnce((...args) => {
    create({ ...cluster, 'pki/ca.key': '' });
    return readdir(...args);
  });
  try {
    expect(await inspectDirectory(root)).toEqual({ isDataDirectory: true, own: ['cluster.json', 'pki'], foreign: [] });
  } finally {
    listing.mockRestore();
  }
});

it('recognises a cluster.json with its keys in any order', async () => {
  create({ 'cluster.json': '{ "plan": 0, "podPrefix": 24, "name": "0123abcd" }', 'store/wal/1.wal': '' });
  expect(await inspectDirectory(root)).toMatchObject({ own: ['cluster.json', 'store'], foreign: [] });
});

describe('removing data', () => {
  const remove = async (volumes: VolumeSelection): Promise<string[]> => {
    const lines: string[] = [];
    expect(await removeData(root, (await inspectDirectory(root)).own, volumes, (line) => lines.push(line))).toEqual([]);
    return lines.map((line) => line.replace(realpathSync(root), ''));
  };
  beforeEach(() =>
    create({
      ...cluster,
      'nodes/a/pods/1': '',
      'nodes/a/local-volumes/copy/1': '',
      'nodes/a/local-volumes/mine/1': '',
    }),
  );

  it('deletes only the selected volumes, and names both kinds', async () => {
    expect(await remove(['copy'])).toEqual([
      'deleted the local volumes copy in /nodes/a/local-volumes',
      'kept the local volumes mine in /nodes/a/local-volumes',
    ]);
    expect(everything().filter((path) => path.endsWith('1'))).toEqual(['nodes/a/local-volumes/mine/1']);
  });

  it('does not call a volume deleted that is behind a link', async () => {
    renameSync(join(root, 'nodes/a/local-volumes'), join(root, 'disk'));
    symlinkSync('../../disk', join(root, 'nodes/a/local-volumes'));
    expect(await remove('all')).toEqual(['kept the local volumes copy, mine in /disk']);
  });

  it('deletes a volume with paths that are too long for the kernel', async () => {
    execFileSync('mkdir', ['-p', `${'d'.repeat(200)}/`.repeat(30)], { cwd: join(root, 'nodes/a/local-volumes/mine') });
    await remove('all');
    expect(everything()).toEqual([]);
  });
});
