import { countOf, isObject, jsonEquals, keyOf } from '#machinery';
import { type Change } from './change-stream';
import { type SubjectChange } from './watch-bus';

const deepestPath = 2;
const mostPaths = 3;
const longestValue = 40;
/** These change with other fields. */
const ignoredPaths = new Set(['metadata.resourceVersion', 'metadata.generation']);

/** Fixed, because the lines are printed as they come. */
const columnWidths = [8, 6, 8, 13, 30];

export function formatChange(change: Change, receivedAt: Date): string {
  const { type, revision, object } = change;
  const time = receivedAt.toTimeString().slice(0, 8);
  const cells = [time, String(revision), type, object.kind ?? '', keyOf(object), describeChange(change)];
  const padded = cells.map((cell, column) => cell.padEnd(columnWidths[column] ?? 0));
  return padded.join('  ').trimEnd();
}

export function formatChangeAsJson({ subject, type, revision, isListed, object }: SubjectChange): string {
  return JSON.stringify({ subject, type, revision, isListed, object });
}

export function formatSubjects(subjects: readonly string[]): string {
  return subjects.length <= 3 ? subjects.join(', ') : countOf(subjects.length, 'subject');
}

/** The fields in which an object differs from its last state, with their new values where these are short: `spec.nodeName=node-0`. */
function describeChange({ type, object, previous }: Change): string {
  if (type !== 'MODIFIED') return '';
  const paths = listDifferences(previous, object, []);
  const more = paths.length > mostPaths ? [`and ${paths.length - mostPaths} more`] : [];
  return [...paths.slice(0, mostPaths), ...more].join(' ');
}

function listDifferences(before: unknown, after: unknown, path: readonly string[]): string[] {
  const name = path.join('.');
  if (ignoredPaths.has(name) || jsonEquals(before, after)) return [];
  if (path.length < deepestPath && isObject(after)) {
    const old = isObject(before) ? before : {};
    const keys = new Set([...Object.keys(after), ...Object.keys(old)]);
    return [...keys].flatMap((key) => listDifferences(old[key], after[key], [...path, key]));
  }
  const isScalar = typeof after === 'string' || typeof after === 'number' || typeof after === 'boolean';
  // ConfigMaps often hold what should not appear on a screen unasked.
  const isShown = isScalar && (path[0] === 'spec' || path[0] === 'status') && /^\S+$/.test(String(after));
  return [isShown && String(after).length <= longestValue ? `${name}=${after}` : name];
}
