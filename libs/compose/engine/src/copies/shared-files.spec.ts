import { renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { convertProject, loadProject } from '#compose';
import { localCluster, withFiles } from '../../../src/project.fixture';
import { checkSharedFiles, findSharedFiles } from './shared-files';

const names = { name: 'fix', project: 'shop', originalNamespace: 'shop', projectNames: [], images: [] };

/** The notes and the names of the risks for a service that mounts `./data` at `/data`. */
function check(
  file: string,
  imageVolumes: string[],
  ownsDirectory: boolean,
  environment = {},
  prepare?: (directory: string) => void,
): string[] {
  const db = { image: 'db', volumes: ['./data:/data'], environment };
  const files = { 'compose.yaml': JSON.stringify({ services: { db } }), [`data/${file}`]: '' };
  return withFiles(files, (directory) => {
    prepare?.(directory);
    const project = loadProject({ cwd: directory, env: {}, note: () => undefined });
    const { services } = convertProject({ project, target: localCluster, note: () => undefined });
    const copy = { ...names, directory, ownsDirectory };
    const found = findSharedFiles(project, copy, []).map(({ name }) => name);
    checkSharedFiles(services, {
      project,
      copy,
      imageVolumes: new Map([['db', imageVolumes]]),
      isNew: true,
      note: (_, text) => void found.push(text),
    });
    return found;
  });
}

it.each([
  ['is a VOLUME of the image', 'file', ['/data']],
  ['has the files of a database', 'PG_VERSION', []],
  ['has a database in a subdirectory', '18/docker/PG_VERSION', []],
])('refuses to share a directory that %s', (_, file, imageVolumes) => {
  expect(() => check(file, imageVolumes, false)).toThrow('would write to the data of the original');
});

it.each([
  [{ PGDATA: '/data/a/b/c' }, 'file'],
  [{ DATA_DIR: '/data/a/b/c' }, 'a/b/c/ibdata1'],
])('refuses to share a directory in which %j has a database', (environment, file) => {
  expect(() => check(file, [], false, environment)).toThrow('would write to the data of the original');
});

it("refuses a symbolic link from the copy's own directory to a database elsewhere", () => {
  withFiles({ 'compose.yaml': '' }, (original) => {
    const link = (directory: string): void => {
      renameSync(join(directory, 'data'), join(original, 'data'));
      symlinkSync(join(original, 'data'), join(directory, 'data'), 'junction');
    };
    expect(() => check('PG_VERSION', [], true, {}, link)).toThrow('would write to the data of the original');
  });
});

it('makes a risk of any other directory that it shares', () => {
  expect(check('file', [], false)).toEqual(['shared-files:db/data']);
});

it.each([
  ['a path outside its directory', '/srv/uploads:/files', 1],
  ['a volume that binds a directory', 'bound:/files', 1],
  ['an NFS export', 'remote:/files', 1],
  ['a read-only mount', '/srv/uploads:/files:ro', 0],
  ['a socket', '/var/run/docker.sock:/docker.sock', 0],
  ['its own directory', '.:/app', 0],
])('counts the risks of %s, and asks only before the copy has the mount', (_, mount, count) => {
  const volumes = {
    bound: { driver_opts: { type: 'none', o: 'bind', device: '/srv/uploads' } },
    remote: { driver_opts: { type: 'nfs', o: 'addr=nas', device: ':/uploads' } },
  };
  withFiles(JSON.stringify({ services: { web: { image: 'web', volumes: [mount] } }, volumes }), (directory) => {
    const project = loadProject({ cwd: directory, env: {}, note: () => undefined });
    const { services } = convertProject({ project, target: localCluster, note: () => undefined });
    const copy = { ...names, directory, ownsDirectory: true };
    expect(findSharedFiles(project, copy, [])).toHaveLength(count);
    expect(
      findSharedFiles(
        project,
        copy,
        services.map(({ workload }) => workload),
      ),
    ).toEqual([]);
  });
});

it("makes one risk of a path that a service's pre_start hooks share, and refuses a database there", () => {
  const find = (environment: object) => {
    const hook = { command: ['migrate'], volumes: ['/srv/shared:/shared'], environment };
    return withFiles(JSON.stringify({ services: { web: { image: 'web', pre_start: [hook, hook] } } }), (directory) => {
      const project = loadProject({ cwd: directory, env: {}, note: () => undefined });
      return findSharedFiles(project, { ...names, directory, ownsDirectory: true }, []);
    });
  };
  expect(find({})).toMatchObject([{ name: 'shared-files:web/shared' }]);
  expect(() => find({ PGDATA: '/shared' })).toThrow('would write to the data of the original');
});

it('says that a data directory of its own starts without the data', () => {
  expect(check('file', ['/data'], true)).toEqual([expect.stringContaining('gets no data from the original')]);
});
