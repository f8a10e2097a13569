import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(__dirname, '../..');
const page = readFileSync(join(root, 'docs/internals/architecture.md'), 'utf8');

describe.each(['apps', 'libs'])('docs/internals/architecture.md and the folders of %s', (parent) => {
  const folders = readdirSync(join(root, parent), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);
  // A folder counts as named by its path in backticks, or by a path below it.
  const named = [...page.matchAll(new RegExp(`\`${parent}/([\\w-]+)[/\`]`, 'g'))].map(([, name = '']) => name);

  it('names each folder', () => {
    expect(folders.filter((name) => !named.includes(name))).toEqual([]);
  });

  it('names no folder that is gone', () => {
    expect(named.filter((name) => !folders.includes(name))).toEqual([]);
  });
});
