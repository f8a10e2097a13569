import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { dockerArchive } from '#images';
import { imageRoot, installedFiles } from './installed-files';

const scratch = mkdtempSync(join(tmpdir(), 'nestor-installed-'));
afterAll(() => rmSync(scratch, { recursive: true }));

function write(path: string, content: string): void {
  mkdirSync(dirname(join(scratch, path)), { recursive: true });
  writeFileSync(join(scratch, path), content);
}

/** A package as pnpm installs it. It exports its version and the exports of its dependencies. */
function install(name: string, version: string, dependencies: Record<string, string> = {}): string {
  const folder = `store/${name}@${version}/node_modules`;
  const loads = Object.keys(dependencies).map((other) => `require('${other}')`);
  write(`${folder}/${name}/package.json`, JSON.stringify({ dependencies }));
  write(`${folder}/${name}/index.js`, `module.exports = ['${name}@${version}', ${loads.join()}]`);
  for (const [other, wanted] of Object.entries(dependencies))
    symlinkSync(`../../${other}@${wanted}/node_modules/${other}`, join(scratch, folder, other));
  return `${folder}/${name}`;
}

test('in the image, each package finds the versions that it finds on this machine', async () => {
  for (const version of ['1', '2']) install('leaf', version);
  install('middle', '1', { leaf: '1' });
  install('other', '1', { leaf: '2', middle: '1' });
  const root = install('nestor', '1', { leaf: '1', other: '1' });
  write(`${root}/bin/nestor`, "console.log(JSON.stringify([require('leaf'), require('other')]))");
  write(`${root}/dist/${'long/'.repeat(60)}snow ☃.js`, '');
  write(`${root}/dist/bundle.js.map`, '');
  const files = installedFiles(join(scratch, root));
  expect(files.filter(({ path }) => path.endsWith('.map'))).toEqual([]);

  const archive = await buffer(dockerArchive({ architecture: 'x64', tags: ['a:b'], files, config: {} }));
  const layer = execFileSync('tar', ['-xO', 'layer.tar'], { input: archive });
  execFileSync('tar', ['-xC', scratch], { input: layer });
  const output = execFileSync(process.execPath, [join(scratch, imageRoot, 'bin/nestor')], { encoding: 'utf8' });
  expect(JSON.parse(output)).toEqual([['leaf@1'], ['other@1', ['leaf@2'], ['middle@1', ['leaf@1']]]]);
});
