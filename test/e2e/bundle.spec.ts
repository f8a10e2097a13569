import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

const root = join(__dirname, '../..');

/** In a process of its own, as programs do it: compiled code is only valid for the same V8 flags. */
function evaluate(code: string): string {
  return execFileSync(process.execPath, ['-e', code], { cwd: root, encoding: 'utf8' });
}

describe('dist/bundle.js', () => {
  it('is loaded without compiling it again', () => {
    const code = `
      const { cacheFile, compile } = require('./dist/libs/process/bundle');
      console.log(compile(require('node:fs').readFileSync(cacheFile)).cachedDataRejected);`;
    expect(evaluate(code)).toBe('false\n');
  });

  it('contains the cluster of nestor/testing', () => {
    const code = `console.log(typeof require('./dist/apps/nestor/testing/host.js').startHost);`;
    expect(evaluate(code)).toBe('function\n');
  });
});
