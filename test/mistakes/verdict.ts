import { stripVTControlCharacters } from 'node:util';
import { type SuiteResult } from '../../tools/test-runner/results';
import { type Mistake } from './mistakes';

export interface Verdict {
  /** `OTHER`: something has failed, but not the named test with its symptom. */
  readonly outcome: 'found' | 'MISSED' | 'OTHER' | 'NOT RUN';
  readonly detail: string;
}

/** Decides from the runner's report whether the named test has found the mistake. */
export function judge({ suite, test, symptom }: Mistake, results: readonly SuiteResult[]): Verdict {
  const failures = results.flatMap((result) => result.failures);
  const named = failures.filter(({ name }) => name.includes(test));
  const finder = named.find(({ message }) => symptom.test(stripVTControlCharacters(message)));
  if (finder !== undefined) return { outcome: 'found', detail: `by ${finder.name}` };

  const other = named[0] ?? failures[0];
  if (other !== undefined) {
    const [firstLine] = stripVTControlCharacters(other.message).trim().split('\n');
    const reason = named.length > 0 ? `failed without ${String(symptom)}` : 'failed instead of the named test';
    return { outcome: 'OTHER', detail: `${other.name} ${reason}: ${firstLine}` };
  }
  if (results.some(({ passed }) => passed > 0)) return { outcome: 'MISSED', detail: `by ${suite}` };
  return { outcome: 'NOT RUN', detail: `${suite} has skipped the test, or does not have it` };
}
