import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lowerFile } from './lower-layers';

const home = mkdtempSync(join(tmpdir(), 'nestor-layers-'));
afterAll(() => rmSync(home, { recursive: true }));

/** Creates a layer. @param make creates its `etc` */
function layer(name: string, make: (etc: string) => void): string {
  const root = join(home, name);
  mkdirSync(root);
  make(join(root, 'etc'));
  return root;
}

const withFile = (text: string) => (etc: string) => {
  mkdirSync(etc);
  writeFileSync(join(etc, 'passwd'), text);
};

const low = layer('low', withFile('low'));
const high = layer('high', withFile('higher'));
const none = layer('none', (etc) => mkdirSync(etc));
const linked = layer('linked', (etc) => {
  mkdirSync(etc);
  symlinkSync('/etc/passwd', join(etc, 'passwd'));
});
const linkedAbove = layer('linked-above', (etc) => symlinkSync('/etc', etc));
const elsewhere = layer('elsewhere', (etc) => {
  withFile('elsewhere')(`${etc}.real`);
  symlinkSync('../../etc.real', etc);
});

test.each([
  ['through a link, which cannot leave the root', [elsewhere, low], 'elsewhere'],
  ['from the highest layer', [high, low], 'higher'],
  ['from a lower layer', [none, low], 'low'],
  ['missing', [none], undefined],
  ['hidden by a link', [linked, low], undefined],
  ['in a directory that a link hides', [linkedAbove, low], undefined],
  ['too large', [high], undefined, 5],
])('reads a file: %s', async (_, layers, text, most = 100) => {
  expect(await lowerFile(layers, 'etc/passwd', most)).toBe(text);
});
