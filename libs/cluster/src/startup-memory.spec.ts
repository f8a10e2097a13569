import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { transformFileSync } from '@swc/core';

/** Runs a script after the module, in a process whose heap no other suite uses. */
function runAlone(script: string): string {
  const { code } = transformFileSync(join(__dirname, 'startup-memory.ts'));
  return execFileSync(process.execPath, ['--eval', `${code}\n${script}`], { encoding: 'utf8' });
}

it('returns the memory of unused objects to the operating system', () => {
  const freed = runAlone(`
    const heapSize = () => process.memoryUsage().heapTotal;
    const use = () => Array.from({ length: 500_000 }, (_, index) => ({ index, text: String(index) })).length && heapSize();
    const before = use();
    collectGarbage();
    process.stdout.write(String(before - heapSize()));`);
  expect(Number(freed)).toBeGreaterThan(10 * 2 ** 20);
});
