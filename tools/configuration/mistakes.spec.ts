import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { mistakes } from '../../test/mistakes/mistakes';
import { judge } from '../../test/mistakes/verdict';
import { root } from '../test-runner/job';
import { type Failure } from '../test-runner/results';
import { listSuites } from '../test-runner/suites';

const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** The suite, and the files in test/ that it imports directly or through other files. */
function listTestFiles(suite: string): string[] {
  const files = new Set([suite]);
  // The loop also visits the files that it adds.
  for (const file of files) {
    for (const [, specifier] of read(file).matchAll(/ from '(\.[^']+)';$/gm)) {
      const imported = posix.join(posix.dirname(file), `${specifier}.ts`);
      if (imported.startsWith('test/') && existsSync(join(root, imported))) files.add(imported);
    }
  }
  return [...files];
}

const gateSuites = listSuites('e2e');

describe.each(Object.entries(mistakes))('the mistake %s in test/mistakes/mistakes.ts', (_, mistake) => {
  it('replaces a text that its file has exactly once', () => {
    expect(read(mistake.file).split(mistake.right).length - 1).toBe(1);
  });

  it('names a suite of the gate', () => {
    expect(gateSuites).toContain(mistake.suite);
  });

  it('names a test that its suite declares or imports', () => {
    expect(listTestFiles(mistake.suite).filter((file) => read(file).includes(mistake.test))).not.toEqual([]);
  });
});

describe('the verdict on a mistake', () => {
  const mistake = { ...Object.values(mistakes)[0]!, test: 'keeps data', symptom: /toEqual/ };

  it.each<[string, string, number, Failure[]]>([
    ['found', 'the named test fails with its symptom', 0, [{ name: 'a > keeps data', message: 'toEqual' }]],
    ['OTHER', 'the named test fails in its setup', 0, [{ name: 'a > keeps data', message: 'no cluster' }]],
    ['OTHER', 'another test fails', 1, [{ name: 'a > starts', message: 'toEqual' }]],
    ['MISSED', 'the tests pass', 1, []],
    ['NOT RUN', 'the tests are skipped', 0, []],
  ])('is %s if %s', (outcome, _, passed, failures) => {
    const result = { path: 'a', seconds: 1, passed, skipped: 1, long: 0, failures };
    expect(judge(mistake, [result]).outcome).toBe(outcome);
  });
});
