import { cpSync, mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadProject, type ProjectOptions } from '#compose';
import { type PlanFlags, RisksNotAcceptedError } from '#plans';
import { down } from '../control/down';
import { rm } from '../control/lifecycle';
import { Shop } from '../engine.fixture';
import { confirmUp } from '../release/confirm-up';
import { up } from '../release/up';
import { type CopyHost } from '../state/copy-host';
import { ProjectObjects } from '../state/project-objects';
import { findProject, type Session } from '../state/session';
import { confirmStart, offerCopy } from './confirm-start';
import { describeNewCopy, describeWorkingDirectory } from './select-copy';

interface Flags extends PlanFlags, Partial<Pick<ProjectOptions, 'projectName' | 'files'>> {
  readonly copy?: false;
  readonly removeOrphans?: boolean;
  /** As version 0.4.0, which has recorded no directory. */
  readonly isOldVersion?: boolean;
}

const db = { image: 'db', restart: 'always', volumes: ['data:/data', '/cache'] };
const withDatabase = { name: 'shop', services: { db }, volumes: { data: {} } };
const withoutData = { name: 'shop', services: { web: { image: 'web', restart: 'always' } } };
const copies: CopyHost = {
  readRecords: async () => [],
  updateRecords: async () => undefined,
  exclusively: (_, work) => work(),
  copyVolumes: async () => 0,
  measureVolumes: async () => ({}),
  removeImages: async () => undefined,
};

let shop: Shop;
let root: string;

function write(directory: string, content: object, file = 'compose.yaml'): void {
  mkdirSync(join(root, directory), { recursive: true });
  writeFileSync(join(root, directory, file), JSON.stringify(content));
}

function open(directory: string, flags: Flags = {}): Session {
  const base = shop.session();
  const { projectName, files } = flags;
  const source = { cwd: join(root, directory), env: {}, projectName, files, note: base.reporter.note };
  const found = findProject(source);
  const { client, clock } = base.objects;
  const here = flags.isOldVersion ? undefined : describeWorkingDirectory(source, flags);
  const objects = new ProjectObjects(client, clock, 'shop', 'shop', found.files, found.files, here);
  const cluster = { ...base.cluster, local: { ...base.cluster.local!, copies } };
  return { ...base, cluster, source, objects, project: found.project };
}

async function upIn(directory: string, flags: Flags = {}): Promise<void> {
  const session = open(directory, flags);
  const project = loadProject(session.source);
  await up(await confirmStart(session, project, flags), project, { waitTimeout: 60, named: [] });
}

const deleteIn = (directory: string, flags: Flags = {}) =>
  down(open(directory, flags), [], { ...flags, volumes: true, yes: true });
const countClaims = async () => (await shop.list('PersistentVolumeClaim')).length;

async function expectRefusal(command: () => Promise<unknown>, text: string): Promise<void> {
  shop.api.takeWrites();
  const refusal = command();
  await expect(refusal).rejects.toThrow(RisksNotAcceptedError);
  await expect(refusal).rejects.toThrow(text);
  expect(shop.api.takeWrites()).toEqual([]);
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), 'nestor-directories-')));
  shop = new Shop();
  shop.useLocalImages([]);
  write('first', withDatabase);
  write('second', withDatabase);
  mkdirSync(join(root, 'empty'));
});
afterEach(() => rmSync(root, { recursive: true }));

describe('a project that the first directory has started', () => {
  beforeEach(() => upIn('first'));

  it.each<[string, () => Promise<unknown>]>([
    ['up', () => upIn('second')],
    ['up --yes', () => upIn('second', { yes: true })],
    ['down', () => down(open('second'), [], {})],
    ['down --volumes', () => deleteIn('second')],
    ['down --volumes with only its name', () => deleteIn('empty', { projectName: 'shop' })],
    ['rm --volumes', () => rm(open('second'), [], { force: true, stop: true, volumes: true })],
  ])('is safe from %s in another directory', async (_, command) => {
    await expectRefusal(command, `the directory ${join(root, 'first')}`);
  });

  it('keeps its volumes safe after down', async () => {
    await down(open('first'), [], {});
    await expectRefusal(() => upIn('second'), '--copy second runs a separate copy');
    await expectRefusal(() => deleteIn('second'), 'add --no-copy');
  });

  it('is safe from an up that was planned before it existed', async () => {
    const session = open('second');
    const failure = up(session, loadProject(session.source), { waitTimeout: 60, named: [] });
    await expect(failure).rejects.toThrow(RisksNotAcceptedError);
  });

  it.each<Flags>([{ copy: false }, { accept: ['other-directory:shop'] }])(
    'lends its volumes to an up with %j, and still owns them',
    async (flags) => {
      await upIn('second', flags);
      await expectRefusal(() => deleteIn('second'), 'delete the data');
      await deleteIn('second', flags);
      expect(await countClaims()).toBe(0);
    },
  );

  it('offers a copy on a terminal', async () => {
    shop.prompt = { isInteractive: true, confirm: async () => true };
    const session = open('second');
    expect(await offerCopy(session, loadProject(session.source), {})).toBe('second');
  });

  it('names the risk in a dry run', async () => {
    const session = open('second');
    await confirmStart(session, loadProject(session.source), { dryRun: true });
    expect(shop.lines).toEqual([expect.stringContaining('needs --no-copy')]);
  });

  it('asks nothing for another file of its own directory, or for its name in a folder of it', async () => {
    write('first', withDatabase, 'test.yaml');
    await upIn('first', { files: ['test.yaml'] });
    mkdirSync(join(root, 'first/src'));
    await deleteIn('first/src', { projectName: 'shop' });
    expect(await countClaims()).toBe(0);
  });

  it('asks nothing if another directory adds other services', async () => {
    write('second', withoutData);
    await upIn('second');
    expect(shop.lines.join()).not.toContain('--remove-orphans');
    await deleteIn('second');
    expect(await countClaims()).toBe(2);
    expect(shop.lines.filter((line) => line.startsWith('Kept'))).toEqual([
      expect.stringMatching(/^Kept the service "db" and the volumes .*"data".* of the directory .*first$/),
    ]);
  });

  it('follows its directory when that is moved', async () => {
    renameSync(join(root, 'first'), join(root, 'empty/moved'));
    await expectRefusal(() => deleteIn('second'), `the directory ${join(root, 'empty/moved')}`);
    await upIn('empty/moved');
    await deleteIn('empty/moved');
    expect(await countClaims()).toBe(0);
  });

  it.each([
    ['empty/moved', 'empty/moved'],
    ['empty/far/away', 'an earlier directory at'],
  ])('is safe from a new clone at its path after a move to %s', async (target, owner) => {
    mkdirSync(join(root, 'empty/far'));
    renameSync(join(root, 'first'), join(root, target));
    cpSync(join(root, 'second'), join(root, 'first'), { recursive: true });
    await expectRefusal(() => deleteIn('first'), owner);
    await expectRefusal(() => upIn('first'), owner);
    await deleteIn(target);
    expect(await countClaims()).toBe(0);
  });

  it('keeps its services when a new clone at its path has others', async () => {
    renameSync(join(root, 'first'), join(root, 'moved'));
    write('first', withoutData);
    await expectRefusal(() => upIn('first'), 'would remove the service "db"');
  });

  it('passes to a new clone at its path that accepts it once', async () => {
    rmSync(join(root, 'first'), { recursive: true });
    cpSync(join(root, 'second'), join(root, 'first'), { recursive: true });
    await upIn('first', { copy: false });
    await deleteIn('first');
    expect(await countClaims()).toBe(0);
  });

  it('says that --remove-orphans would remove its services', async () => {
    write('second', withoutData);
    await expectRefusal(() => upIn('second', { removeOrphans: true }), 'would remove the service "db" of shop');
  });

  it('mentions no releases in the plan of down', async () => {
    await deleteIn('first', { dryRun: true });
    expect(shop.lines.join('\n')).toContain('This removes the services db of shop.\n');
  });

  it('passes to the first directory that accepts it once its own is gone', async () => {
    rmSync(join(root, 'first'), { recursive: true });
    await expectRefusal(() => upIn('second'), 'which was moved or deleted');
    await expectRefusal(() => deleteIn('second', { projectName: 'shop' }), 'which was moved or deleted');
    await upIn('second', { copy: false });
    await deleteIn('second');
    expect(await countClaims()).toBe(0);
  });

  it('can be removed by its name once its directory is gone', async () => {
    rmSync(join(root, 'first'), { recursive: true });
    await deleteIn('empty', { projectName: 'shop' });
    expect(await countClaims()).toBe(0);
  });
});

describe('a dry run of up', () => {
  async function preview(session: Session): Promise<string> {
    shop.api.takeWrites();
    const request = { waitTimeout: 60, named: [], dryRun: true };
    await confirmUp(session, loadProject(session.source), request, () => Promise.reject(new Error('it has started')));
    return shop.lines.join('\n');
  }

  beforeEach(async () => {
    write('first', { ...withDatabase, services: { db, ...withoutData.services } });
    await upIn('first');
  });

  it('shows which services would be replaced, and pulls no missing image', async () => {
    write('first', { ...withDatabase, services: { db: { ...db, image: 'db:2' }, ...withoutData.services } });
    const session = open('first');
    const images = await session.cluster.local!.openImages();
    const inspect: typeof images.inspect = async (image) => (image === 'db:2' ? undefined : images.inspect(image));
    const local = { ...session.cluster.local!, openImages: async () => ({ ...images, inspect }) };
    const plan = await preview({ ...session, cluster: { ...session.cluster, local } });
    expect(plan).toMatch(/db is replaced with db:2 instead of db.*\n {2}web is unchanged/);
    expect(plan).not.toContain('Risks');
    expect(shop.api.takeWrites()).toEqual([]);
  });

  it('names a new copy, its namespace, and the pause of the original', async () => {
    const session = open('second');
    const copy = await describeNewCopy(session.source, { copy: 'fix' });
    const { client, clock, files, directory } = session.objects;
    const objects = new ProjectObjects(client, clock, 'shop', 'shop--fix', files, files, directory);
    expect(await preview({ ...session, objects, copy })).toMatch(
      /the copy fix of shop in the namespace shop--fix:[^]*namespace shop: .*data[^]*paused/,
    );
    expect(shop.api.takeWrites()).toEqual([]);
  });
});

it('keeps another directory from replacing services without volumes', async () => {
  for (const directory of ['first', 'second']) write(directory, withoutData);
  await upIn('first');
  await expectRefusal(() => upIn('second'), 'replace the service "web" of shop. It belongs to');
});

it('recognizes the directory of a project of version 0.4.0, and replaces none of its pods', async () => {
  await upIn('first', { isOldVersion: true });
  await expectRefusal(() => upIn('second'), 'another directory');
  await expectRefusal(() => deleteIn('second', { projectName: 'shop' }), 'another directory');
  expect(await shop.replacedBy(() => upIn('first'))).toEqual([]);
  await expectRefusal(() => upIn('second'), `the directory ${join(root, 'first')}`);
});
