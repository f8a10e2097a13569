import { type Segment } from './follower';
import { checkLinearizability, partition } from './linearizability';
import { type Batch, type Observer } from './observer';
import { registerModel } from './register';
import { type Acknowledged, type RegisterOperation } from './workload';

const MAX_SHOWN_OPERATIONS = 10;

/** Checks that the operations on each key are linearizable. */
export function linearizabilityViolations(operations: readonly RegisterOperation[]): string[] {
  const violations: string[] = [];
  for (const [key, history] of partition(operations, (input) => input.key)) {
    const verdict = checkLinearizability(registerModel, history);
    if (verdict.isLinearizable === true) continue;
    if (verdict.isLinearizable === undefined) violations.push(`${key}: undecided after ${verdict.steps} steps`);
    else {
      const stuck = JSON.stringify(verdict.stuckAt);
      const before = verdict.longest.slice(-MAX_SHOWN_OPERATIONS).map((each) => JSON.stringify(each));
      violations.push(`${key}: not linearizable at ${stuck}, after:\n  ${before.join('\n  ')}`);
    }
  }
  return violations;
}

/** Checks that every acknowledged write is in the history at its revision. */
export function lostWrites(acknowledged: readonly Acknowledged[], history: readonly Batch[]): string[] {
  const happened = new Map(history.map(({ revision, changes }) => [revision, changes]));
  return acknowledged.flatMap((write) => {
    const changes = happened.get(write.revision);
    if (changes?.some(({ key, value }) => key === write.key && value === write.value) === true) return [];
    return [`acknowledged ${JSON.stringify(write)}, but the revision has ${JSON.stringify(changes)}`];
  });
}

/** Checks that no write was applied twice. Each value is written only once. */
export function repeatedWrites(history: readonly Batch[]): string[] {
  const seen = new Map<number, number>();
  const violations: string[] = [];
  for (const { revision, changes } of history) {
    for (const { key, value } of changes) {
      if (value === 0) continue;
      const before = seen.get(value);
      if (before !== undefined)
        violations.push(`${value} was written to ${key} in revision ${before}, and again in ${revision}`);
      seen.set(value, revision);
    }
  }
  return violations;
}

export interface History {
  /** All changes that any observer saw, by revision. */
  readonly batches: readonly Batch[];
  readonly violations: readonly string[];
}

/**
 * Merges what the observers saw. Checks that all watches agree, and that each delivered every revision once, in order and without
 * gaps.
 */
export function historyOf(observers: readonly Pick<Observer, 'name' | 'from' | 'batches' | 'violations'>[]): History {
  const seen = new Map<number, { readonly batch: Batch; readonly by: string }>();
  const violations = observers.flatMap((observer) => observer.violations);
  for (const { name, batches } of observers) {
    for (const batch of batches) {
      const first = seen.get(batch.revision);
      if (first === undefined) seen.set(batch.revision, { batch, by: name });
      else if (JSON.stringify(first.batch) !== JSON.stringify(batch))
        violations.push(`${first.by} saw ${JSON.stringify(first.batch)}, ${name} ${JSON.stringify(batch)}`);
    }
  }
  const batches = [...seen.values()].map(({ batch }) => batch).sort((a, b) => a.revision - b.revision);
  for (const { name, from, batches: own } of observers)
    violations.push(...gaps({ name, start: from, batches: own }, batches));
  return { batches, violations };
}

/** Checks that a watch delivered exactly the expected revisions. @param history all changes in its range */
export function gaps({ name, start, batches }: Segment, history: readonly Batch[]): string[] {
  const last = batches.at(-1)?.revision ?? 0;
  const expected = history.filter(({ revision }) => revision >= start && revision <= last);
  const at = expected.findIndex((batch, index) => JSON.stringify(batch) !== JSON.stringify(batches[index]));
  if (at === -1 && expected.length === batches.length) return [];
  const [ours, theirs] = [batches[at], expected[at]].map((batch) => JSON.stringify(batch));
  return [
    `${name} saw ${batches.length} of ${expected.length} revisions from ${start} to ${last}; at position ${at} it saw ${ours} instead of ${theirs}`,
  ];
}
