import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeNewCopy, findCopy, findOriginal, listOwningCopies } from './select-copy';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'nestor-copies-')));
const inDirectory = (path: string) => ({ cwd: join(root, path), env: {}, note: () => undefined });
const createCopy = (path: string, copy = 'fix') => describeNewCopy(inDirectory(path), { copy });

beforeAll(() => {
  for (const project of ['shop', 'blog']) {
    mkdirSync(join(root, project, 'src'), { recursive: true });
    writeFileSync(join(root, project, 'compose.yaml'), 'services: { web: { image: web } }');
    writeFileSync(join(root, project, 'src/page'), '');
  }
  const settings = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const command of ['init', 'add .', 'commit -m first', 'worktree add ../shop-fix'])
    execFileSync('git', [...settings, ...command.split(' ')], { cwd: join(root, 'shop'), stdio: 'ignore' });
  symlinkSync(join(root, 'shop-fix'), join(root, 'link'), 'junction');
});
afterAll(() => rmSync(root, { recursive: true }));

it('takes the project of the main worktree as the original, although its directory has another name', async () => {
  expect(await createCopy('shop-fix')).toMatchObject({
    project: 'shop',
    originalNamespace: 'shop',
    directory: join(root, 'shop-fix'),
    ownsDirectory: true,
  });
});

it.each(['shop-fix', 'shop-fix/src'])('finds the copy from %s without a flag', async (path) => {
  const copy = await createCopy('shop-fix');
  expect(findCopy([copy], inDirectory(path), {})).toBe(copy);
});

it("finds the copy through a link to its directory, under the original's name", async () => {
  const copy = await createCopy('shop-fix');
  expect(findCopy([copy], { ...inDirectory('link'), projectName: 'shop' }, {})).toBe(copy);
});

it('finds the copy from another file of the project in its worktree', async () => {
  const copy = await createCopy('shop-fix');
  mkdirSync(join(root, 'shop-fix/docker'));
  writeFileSync(join(root, 'shop-fix/docker/compose.yaml'), 'name: shop');
  expect(findCopy([copy], inDirectory('shop-fix/docker'), {})).toBe(copy);
});

it('finds the copy from the original only with its name', async () => {
  const copy = await createCopy('shop-fix');
  expect(findCopy([copy], inDirectory('shop'), {})).toBeUndefined();
  expect(findCopy([copy], inDirectory('shop'), { copy: 'fix' })).toBe(copy);
});

it('does not take the copy of another project that has the same name', async () => {
  expect(findCopy([await createCopy('shop-fix')], inDirectory('blog'), { copy: 'fix' })).toBeUndefined();
});

it('means the original with --no-copy, and another project with --project-name', async () => {
  const records = [await createCopy('shop-fix')];
  expect(findCopy(records, inDirectory('shop-fix'), { copy: false })).toBeUndefined();
  expect(findCopy(records, { ...inDirectory('shop-fix'), projectName: 'other' }, {})).toBeUndefined();
});

it("means the original's name and namespace with --no-copy, although the copy's directory has another name", async () => {
  const records = [await createCopy('shop-fix'), await createCopy('shop-fix', 'second')];
  const flags = { copy: false } as const;
  expect(findOriginal(records, inDirectory('shop-fix'), flags)).toMatchObject({
    source: { projectName: 'shop', files: [join(root, 'shop-fix/compose.yaml')] },
    namespace: 'shop',
  });
  expect(listOwningCopies(records, inDirectory('shop-fix'), flags)).toEqual(records);
  expect(findOriginal(records, inDirectory('blog'), flags)).toBeUndefined();
  expect(findOriginal(records, { ...inDirectory('shop-fix'), projectName: 'shop-fix' }, flags)).toBeUndefined();
});

it('does not choose between two copies in one directory', async () => {
  const records = [await createCopy('shop-fix'), await createCopy('shop-fix', 'second')];
  expect(() => findCopy(records, inDirectory('shop-fix'), {})).toThrow('has the copies fix and second');
});

it('refuses a name that does not fit into a namespace', async () => {
  await expect(createCopy('shop-fix', 'x'.repeat(58))).rejects.toThrow('at most 57 characters');
});
