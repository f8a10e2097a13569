import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type ProgramResult, tryProgram } from '#host';

/** `a` imports a type from a subfolder of `b`, which loads `c` on demand. */
const project = {
  '.dependency-cruiser.cjs': readFileSync(join(__dirname, '../../.dependency-cruiser.cjs'), 'utf8'),
  'tsconfig.json': '{}',
  'apps/test-kit/src/inner.ts': '',
  'libs/terminal/index.ts': '',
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
  const args = [join(__dirname, '../../tools/layers/check-layers.mjs'), 'apps', 'libs'];
  return tryProgram(process.execPath, args, { cwd }).finally(() => rmSync(cwd, { recursive: true }));
}

describe('check:layers', () => {
  it('fails on a cycle between folders whose files form none', async () => {
    const { code, stdout } = await check({ 'libs/x/src/c/back.ts': "import '../a/leaf';" });
    expect(stdout).toContain('no-folder-cycle: libs/x/src/a → libs/x/src/b → libs/x/src/c → libs/x/src/a');
    expect(code).toBe(1);
  });

  it('fails on a cycle between the files of one folder, also if it only imports a type', async () => {
    const { code, stdout } = await check({
      'libs/x/src/c/leaf.ts': "import './other'; export type T = 1;",
      'libs/x/src/c/other.ts': "import type { T } from './leaf';",
    });
    expect(stdout).toContain('no-circular: libs/x/src/c/leaf.ts → libs/x/src/c/other.ts → libs/x/src/c/leaf.ts');
    expect(code).toBe(1);
  });

  it('fails on the rules of dependency-cruiser, and finds no cycle in the imports of a test', async () => {
    const { code, stdout } = await check({ 'libs/x/src/c/back.spec.ts': "import '../a/leaf'; import './missing';" });
    expect(stdout).toContain('not-to-unresolvable');
    expect(stdout).not.toContain('no-folder-cycle');
    expect(code).toBe(1);
  });

  it('keeps the command line small, the index of the server narrow, and apps and libraries apart', async () => {
    const names = Array.from({ length: 31 }, (_, index) => `name${index}`);
    const { code, stdout } = await check({
      'apps/nestor/src/large.ts': `import '../../test-kit/src/inner';${'\n'.repeat(6001)}`,
      'apps/server/src/all.ts': '',
      'apps/server/index.ts': `export {\n  ${names.join(',\n  ')},\n} from './src/all';`,
      'libs/x/src/prints.ts': "import '../../terminal';",
    });
    expect(stdout).toContain('lines-of-apps/nestor: 6001, and the limit is 6000');
    expect(stdout).toContain('exports-of-apps/server: 31, and the limit is 30');
    expect(stdout).toContain('apps-by-their-index');
    expect(stdout).toContain('terminal-is-not-for-general-helpers');
    expect(code).toBe(1);
  });
});
