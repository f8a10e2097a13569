import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type ProgramResult, tryProgram } from '#host';

/** `a` imports a type from a subfolder of `b`, which loads `c` on demand. */
const project = {
  '.dependency-cruiser.cjs': readFileSync(join(__dirname, '../../.dependency-cruiser.cjs'), 'utf8'),
  'tsconfig.json': '{}',
  'libs/x/src/a/leaf.ts': '',
  'libs/x/src/a/user.ts': "import type { T } from '../b/deep/type';",
  'libs/x/src/b/deep/type.ts': 'export type T = 1;',
  'libs/x/src/b/loader.ts': "void import('../c/leaf.js');",
  'libs/x/src/c/leaf.ts': '',
};

function check(files: Record<string, string>): Promise<ProgramResult> {
  const cwd = mkdtempSync(join(tmpdir(), 'nestor-layers-'));
  for (const [path, text] of Object.entries({ ...project, ...files })) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  const args = [join(__dirname, '../../tools/layers/check-layers.mjs'), 'libs'];
  return tryProgram(process.execPath, args, { cwd }).finally(() => rmSync(cwd, { recursive: true }));
}

describe('check:layers', () => {
  it('fails on a cycle between folders whose files form none', async () => {
    const { code, stdout } = await check({ 'libs/x/src/c/back.ts': "import '../a/leaf';" });
    expect(stdout).toContain('no-folder-cycle: libs/x/src/a → libs/x/src/b → libs/x/src/c → libs/x/src/a');
    expect(code).toBe(1);
  });

  it('fails on the rules of dependency-cruiser, and finds no cycle in the imports of a test', async () => {
    const { code, stdout } = await check({ 'libs/x/src/c/back.spec.ts': "import '../a/leaf'; import './missing';" });
    expect(stdout).toContain('not-to-unresolvable');
    expect(stdout).not.toContain('no-folder-cycle');
    expect(code).toBe(1);
  });
});
