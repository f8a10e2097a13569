import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { measureDirectory, removeDirectory } from './directory-trees';

const content = Buffer.alloc(2 ** 20, 1);
let root: string;
let tree: string;
beforeEach(() => {
  root = fs.mkdtempSync(path.join(tmpdir(), 'nestor-trees-'));
  tree = path.join(root, 'tree');
  fs.mkdirSync(tree);
});
afterEach(() => removeDirectory(root));

/** Each makes a tree with one mebibyte of data, and returns the number of its inodes. */
const shapes: Readonly<Record<string, () => number>> = {
  'a hard link': () => {
    fs.writeFileSync(path.join(tree, 'data'), content);
    fs.linkSync(path.join(tree, 'data'), path.join(tree, 'link'));
    return 2;
  },
  'many files': () => {
    for (let index = 0; index < 500; index++) fs.writeFileSync(path.join(tree, String(index)), index ? '' : content);
    return 501;
  },
  'a name that is not UTF-8': () => {
    fs.writeFileSync(Buffer.from(`${tree}/\xff`, 'latin1'), content);
    return 2;
  },
  'a path longer than PATH_MAX': () => {
    const script = 'for i in $(seq 20); do mkdir "$0"; cd -P "$0"; done; cat >data';
    execFileSync('bash', ['-c', script, 'd'.repeat(250)], { cwd: tree, input: content });
    return 22;
  },
};

(process.platform === 'linux' ? it : it.skip).each(Object.entries(shapes))(
  'measures and removes a tree with %s, and follows no link',
  async (_, make) => {
    const inodes = make();
    fs.writeFileSync(path.join(root, 'outside'), content);
    fs.symlinkSync(root, path.join(tree, 'out'));
    const size = await measureDirectory(tree);
    expect(size?.inodesUsed).toBe(inodes + 1);
    expect(Math.floor((size?.usedBytes ?? 0) / content.length)).toBe(1);
    await removeDirectory(tree);
    expect(fs.readdirSync(root)).toEqual(['outside']);
  },
);

it('has no size for a directory that does not exist, and nothing to remove', async () => {
  expect(await measureDirectory(path.join(root, 'missing'))).toBeUndefined();
  await removeDirectory(path.join(root, 'missing'));
});
