import { isDeepStrictEqual } from 'node:util';
import { type Entry, type LedgerInput, type LedgerOperation } from './ledger';
import { type Batch, type Change } from './observer';
import { type TimedResponse } from './timeline';

type Move = LedgerInput & { readonly type: 'move' };

/** A check that needs the state at one revision, and the state before it. */
type StateCheck = (before: ReadonlyMap<string, Entry>, after: ReadonlyMap<string, Entry>) => void;

export interface LedgerVerdict {
  readonly violations: readonly string[];
  /** Input for `revisionOrderViolations`. */
  readonly responses: readonly TimedResponse[];
}

/**
 * Compares the responses to ledger operations with the history that watches delivered. Each change must belong to one request, be
 * complete, happen once at the acknowledged revision, and only if its condition was met. Each response must show the state of its
 * revision.
 */
export function checkLedger(operations: readonly LedgerOperation[], history: readonly Batch[]): LedgerVerdict {
  const violations: string[] = [];
  const responses: TimedResponse[] = [];
  const checks = new Map<number, StateCheck[]>();
  const addCheck = (revision: number, check: StateCheck): void => {
    const before = checks.get(revision);
    if (before === undefined) checks.set(revision, [check]);
    else before.push(check);
  };
  const writers = new Map<number, LedgerOperation & { readonly input: Move }>();
  for (const operation of operations) {
    const { input } = operation;
    if (isMove(operation))
      for (const [, value] of operation.input.writes) if (value !== 0) writers.set(value, operation);
    const { call, return: end, output } = operation;
    if (output === undefined) continue;
    const isChange = input.type === 'move' && output.succeeded;
    if (input.type === 'move' || input.isSerializable !== true)
      responses.push({ what: JSON.stringify(input), call, return: end, revision: output.revision, isChange });
    const at = (input.type === 'list' ? input.revision : undefined) ?? output.revision;
    addCheck(at, (_before, after) => {
      const entries = [...after.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
      if (!isDeepStrictEqual(output.entries, entries))
        violations.push(
          `at revision ${at} the store had ${JSON.stringify(entries)}, but the response was ${JSON.stringify(operation)}`,
        );
      if (input.type === 'move' && !output.succeeded && isConditionMet(input, after))
        violations.push(`failed although its condition was met: ${JSON.stringify(operation)}`);
    });
  }

  const happened = new Map<LedgerOperation, number>();
  for (const { revision, changes } of history) {
    const writer = changes.map(({ value }) => writers.get(value)).find((found) => found !== undefined);
    if (writer === undefined) {
      violations.push(`no request for revision ${revision}: ${JSON.stringify(changes)}`);
      continue;
    }
    const { input, call, output } = writer;
    const first = happened.get(writer);
    if (first !== undefined) violations.push(`happened in ${first} and again in ${revision}: ${JSON.stringify(input)}`);
    happened.set(writer, revision);
    if (output === undefined)
      responses.push({ what: JSON.stringify(input), call, return: Infinity, revision, isChange: true });
    addCheck(revision, (before) => {
      if (!isConditionMet(input, before))
        violations.push(`happened in ${revision} although its condition failed: ${JSON.stringify(input)}`);
      const expected = input.writes.filter(([key, value]) => value !== 0 || before.has(key));
      const actual = changes.map(({ key, value }) => [key, value]);
      if (!isDeepStrictEqual(sorted(actual), sorted(expected)))
        violations.push(
          `revision ${revision} should contain all of ${JSON.stringify(input)}, but has only ${JSON.stringify(actual)}`,
        );
    });
  }
  for (const operation of operations) {
    const { output } = operation;
    if (output === undefined || !isMove(operation)) continue;
    const revision = happened.get(operation);
    if (output.succeeded !== (revision !== undefined) || (output.succeeded && revision !== output.revision))
      violations.push(`happened in ${revision ?? 'no revision'}: ${JSON.stringify(operation)}`);
  }
  violations.push(...replay(history, checks));
  return { violations, responses };
}

/** Replays the history and runs each check at its revision. @returns violations in the history itself */
function replay(history: readonly Batch[], checks: ReadonlyMap<number, readonly StateCheck[]>): string[] {
  const violations: string[] = [];
  const batches = new Map(history.map((batch) => [batch.revision, batch.changes]));
  let state: ReadonlyMap<string, Entry> = new Map();
  for (const revision of [...new Set([...batches.keys(), ...checks.keys()])].sort((a, b) => a - b)) {
    const before = state;
    const changes = batches.get(revision);
    if (changes !== undefined) {
      const after = new Map(before);
      for (const change of changes) {
        const entry = entryAfter(change, before.get(change.key));
        if (entry === undefined) after.delete(change.key);
        else after.set(change.key, entry);
        if (!isSameMetadata(change, entry))
          violations.push(`${JSON.stringify(change)} should be ${JSON.stringify(entry)}`);
      }
      state = after;
    }
    for (const check of checks.get(revision) ?? []) check(before, state);
  }
  return violations;
}

function entryAfter({ revision, key, value }: Change, before: Entry | undefined): Entry | undefined {
  if (value === 0) return undefined;
  const { createRevision = revision, version = 0 } = before ?? {};
  return { key, value, createRevision, modRevision: revision, version: version + 1 };
}

function isSameMetadata(change: Change, entry: Entry | undefined): boolean {
  return change.createRevision === (entry?.createRevision ?? 0) && change.version === (entry?.version ?? 0);
}

function isMove(operation: LedgerOperation): operation is LedgerOperation & { readonly input: Move } {
  return operation.input.type === 'move';
}

function isConditionMet({ expected }: Move, state: ReadonlyMap<string, Entry>): boolean {
  return expected.every(([key, modRevision]) => (state.get(key)?.modRevision ?? 0) === modRevision);
}

function sorted(pairs: readonly (readonly unknown[])[]): string[] {
  return pairs.map((pair) => JSON.stringify(pair)).sort();
}
