import { renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { convertProject, loadProject } from '#compose';
import { localCluster, withFiles } from '../../../src/project.fixture';
import { checkSharedFiles } from './shared-files';

/** The warnings for a service that mounts `./data` at `/data`. */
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
    const names = { name: 'fix', project: 'shop', originalNamespace: 'shop', projectNames: [], images: [] };
    const warnings: string[] = [];
    checkSharedFiles(services, {
      project,
      copy: { ...names, directory, ownsDirectory },
      imageVolumes: new Map([['db', imageVolumes]]),
      isNew: true,
      note: (_, text) => void warnings.push(text),
    });
    return warnings;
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

it('names any other directory that it shares', () => {
  expect(check('file', [], false)).toEqual([expect.stringContaining('shares the files')]);
});

it('says that a data directory of its own starts without the data', () => {
  expect(check('file', ['/data'], true)).toEqual([expect.stringContaining('gets no data from the original')]);
});
