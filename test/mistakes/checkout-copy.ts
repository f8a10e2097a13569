import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  closeSync,
  copyFileSync,
  cpSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { root } from '../../tools/test-runner/job';
import { type SourceEdit } from '../standalone/control-plane/world/modules';

const NOT_SOURCES = /^(\.git|\.prepare\.lock|dist|release|coverage|test-results)$|(^|\/)node_modules$/;

/** A temporary copy of the checkout, with its uncommitted changes and a build of its own. */
export class CheckoutCopy {
  readonly directory = mkdtempSync(join(tmpdir(), 'nestor-mistakes-'));

  fill(): void {
    const filter = (path: string): boolean => !NOT_SOURCES.test(relative(root, path));
    cpSync(root, this.directory, { recursive: true, verbatimSymlinks: true, filter });
    linkPackages(join(root, 'node_modules'), join(this.directory, 'node_modules'));
    // Some tests run programs as another user.
    chmodSync(this.directory, 0o755);
  }

  /**
   * @returns a function that undoes the edit
   * @throws Error unless the file has the text exactly once
   */
  plant({ file, right, wrong }: SourceEdit): () => void {
    const path = join(this.directory, file);
    const original = readFileSync(path, 'utf8');
    const parts = original.split(right);
    if (parts.length !== 2) throw new Error(`${file} must have this text once: ${right}`);
    writeFileSync(path, parts.join(wrong));
    return () => writeFileSync(path, original);
  }

  /** Runs a script of the copy, and appends its output to `log`. Resolves with whether it has succeeded. */
  async run(script: string, args: readonly string[], log: string): Promise<boolean> {
    const output = openSync(log, 'a');
    // With NESTOR_BIN, the tests would use another build.
    const env = { ...process.env, NESTOR_BIN: undefined };
    const child = spawn(process.execPath, [script, ...args], {
      cwd: this.directory,
      env,
      stdio: ['ignore', output, output],
    });
    closeSync(output);
    await once(child, 'exit');
    return child.exitCode === 0;
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }
}

/**
 * Shares the installed packages by hard links. Symbolic links would lead into the checkout, which another user may be unable to read. The
 * folder `.cache` is left out, because the stamps in it describe the checkout's build.
 */
function linkPackages(from: string, to: string): void {
  mkdirSync(to);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    if (entry.name === '.cache') continue;
    const source = join(from, entry.name);
    const target = join(to, entry.name);
    if (entry.isDirectory()) linkPackages(source, target);
    else if (entry.isSymbolicLink()) symlinkSync(readlinkSync(source), target);
    else linkOrCopy(source, target);
  }
}

function linkOrCopy(source: string, target: string): void {
  try {
    linkSync(source, target);
  } catch (error) {
    // The copy is on another file system, or the file belongs to another user.
    if (!['EXDEV', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
    copyFileSync(source, target);
  }
}
