import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nameInRepository } from './git-state';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'git-state-'));
});
afterEach(() => rmSync(root, { recursive: true }));

it.each([
  ['shop', undefined],
  ['ann', 'git@example.com:shop.git'],
  ['bob', 'https://token@example.com/bob/shop/'],
  ['ci', '/srv/shop/.git'],
])('gives a file the same name in the clone %s, whose remote is %s', async (directory, remote) => {
  const cwd = join(root, directory, 'deploy');
  mkdirSync(cwd, { recursive: true });
  execFileSync('git', ['init', '--quiet', '..'], { cwd });
  if (remote) execFileSync('git', ['remote', 'add', 'origin', remote], { cwd });
  expect(await nameInRepository(join(cwd, 'compose.yaml'))).toBe('shop:deploy/compose.yaml');
});

it('names a file outside a repository by its path', async () => {
  expect(await nameInRepository(join(root, 'compose.yaml'))).toBe(join(root, 'compose.yaml'));
});
