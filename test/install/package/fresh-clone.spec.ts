/** @needs network most-cpu */
// The README's commands in a copy of the sources. They run on the Node in NESTOR_TEST_NODE, if that is set.
import { spawnSync } from 'node:child_process';
import { chmodSync, cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join, relative } from 'node:path';

const NOT_SOURCES = /^(\.git|dist|release|coverage|test-results)$|(^|\/)(node_modules|src\/generated)$/;
const LIMIT_MS = 1_050_000;

const root = join(__dirname, '../../..');
const node = process.env['NESTOR_TEST_NODE'] ?? process.execPath;
const version = spawnSync(node, ['--version'], { encoding: 'utf8' }).stdout.trim();
const directory = mkdtempSync(join(tmpdir(), 'nestor-clone-'));
const clone = join(directory, 'nestor');

function inClone(program: string, ...args: string[]): string {
  const PATH = `${dirname(node)}${delimiter}${process.env['PATH']}`;
  const env = { ...process.env, PATH, NODE_OPTIONS: '', NESTOR_HOME: join(directory, 'home') };
  const options = { cwd: clone, env, encoding: 'utf8', timeout: LIMIT_MS, maxBuffer: 1 << 26 } as const;
  const { status, error, stdout, stderr } = spawnSync(program, args, options);
  if (status === 0) return stderr + stdout;
  throw new Error(`${program} ${args.join(' ')} ended with ${error ?? status}:\n${(stderr + stdout).slice(-6000)}`);
}

const isInstalled = (name: string): boolean => existsSync(join(clone, 'node_modules', name));

beforeAll(() => {
  // Some tests run programs as another user.
  chmodSync(directory, 0o755);
  cpSync(root, clone, { recursive: true, filter: (path) => !NOT_SOURCES.test(relative(root, path)) });
  inClone('git', 'init', '--quiet');
  inClone('git', 'add', '--all');
});
afterAll(() => {
  const [report, copy] = [join(clone, 'test-results/report.json'), process.env['NESTOR_TEST_CLONE_REPORT']];
  if (copy !== undefined && existsSync(report)) cpSync(report, copy);
  rmSync(directory, { recursive: true });
});

describe(`a fresh clone on Node ${version}`, () => {
  test('npm run up installs no packages for tests, npx jest adds them, and they stay', () => {
    const up = inClone('npm', 'run', 'up', '--', '--detach', '--runtime', 'fake', '--port', '0');
    inClone('npm', 'run', 'down', '--', '--purge');
    expect(up).toContain('Cluster     ready');
    expect(['jest', 'typescript', '@aws-cdk'].filter(isInstalled)).toEqual([]);

    expect(inClone('npx', 'jest', '--runTestsByPath', 'tools/generate-api/go-fields.spec.ts')).toContain('1 passed');
    inClone(node, 'scripts/prepare.mjs', '--light');
    expect(isInstalled('jest')).toBe(true);
  });

  test('npm test passes, and changes no file of the repository', () => {
    expect(inClone('npm', 'test')).toMatch(/ \d{4,} passed, 0 failed/);
    expect(inClone('git', 'ls-files', '--modified', '--others', '--exclude-standard')).toBe('');
  });
});
