import { type Path } from './manifests';

/** What is being written at a position. */
export type CursorContext = {
  /** The path of the object that contains the key, or of the field whose value is edited. List indexes are always 0. */
  path: Path;
  /** The position in the text at which the current word starts. */
  from: number;
} & ({ type: 'key'; siblings: readonly string[] } | { type: 'value' });

interface Line {
  /** The columns of the list markers (`-`) at the start of the line. */
  dashes: number[];
  /** The column of the first character after the indentation and list markers. */
  column: number;
  key?: string;
  value: string;
}

/**
 * Finds the place in the object by indentation alone, since a document is seldom valid while somebody writes.
 * @returns undefined in comments and outside of block style
 */
export function contextAt(text: string, position: number): CursorContext | undefined {
  const start = text.lastIndexOf('\n', position - 1) + 1;
  const current = parseLine(text.slice(start, position));
  if (current === undefined || /[#{[&*|>]/.test(current.value)) return undefined;
  const before = linesBefore(text, start);
  if (current.key !== undefined) {
    const { path } = parents(before, current);
    const from = position - current.value.length;
    return { type: 'value', path: [...path, current.key], from };
  }
  const { path, siblings } = parents(before, current);
  const end = text.indexOf('\n', position);
  const after = end < 0 ? [] : siblingsAfter(text.slice(end + 1), current.column);
  return { type: 'key', path, siblings: [...siblings, ...after], from: start + current.column };
}

function parseLine(text: string): Line | undefined {
  const prefix = /^[ ]*(?:-(?:[ ]+|$))*/.exec(text)?.[0] ?? '';
  const rest = text.slice(prefix.length);
  if (rest.startsWith('#') || prefix.startsWith('---')) return undefined;
  const dashes = [...prefix.matchAll(/-/g)].map(({ index }) => index);
  const pair = /^("[^"]*"|'[^']*'|[^\s:#'"{[][^:#]*?):(?:\s+(.*)|$)/.exec(rest);
  const line = { dashes, column: prefix.length };
  if (pair === null) return { ...line, value: rest };
  return { ...line, key: (pair[1] ?? '').replace(/^["']|["']$/g, ''), value: pair[2] ?? '' };
}

/** The lines of the document above, nearest first, without comments and blank ones. */
function* linesBefore(text: string, end: number): Generator<Line> {
  while (end > 0) {
    const start = text.lastIndexOf('\n', end - 2) + 1;
    const content = text.slice(start, end - 1);
    if (/^(---|\.\.\.)(\s|$)/.test(content)) return;
    const line = content.trim() === '' ? undefined : parseLine(content);
    if (line !== undefined) yield line;
    end = start;
  }
}

function parents(before: Iterable<Line>, current: Line): { path: Path; siblings: string[] } {
  const path: (string | number)[] = [];
  const siblings: string[] = [];
  let { column } = current;
  /** Whether the column is the column of a dash. Its list may be indented as little as the key that it belongs to. */
  let isItem = false;
  const enterItems = (dashes: readonly number[]): void => {
    for (const dash of [...dashes].reverse()) {
      if (dash >= column) continue;
      path.unshift(0);
      column = dash;
      isItem = true;
    }
  };
  enterItems(current.dashes);
  for (const { dashes, column: keyColumn, key } of before) {
    const isParent = key !== undefined && dashes.length === 0 && (isItem ? keyColumn <= column : keyColumn < column);
    const isParentInItem = key !== undefined && dashes.length > 0 && keyColumn < column;
    if (!isItem && path.length === 0 && keyColumn === column && key !== undefined) siblings.push(key);
    if (isParent || isParentInItem) {
      path.unshift(key);
      column = keyColumn;
      isItem = false;
      enterItems(dashes);
    } else if (!isItem && keyColumn === column) enterItems(dashes);
    if (column === 0 && !isItem) break;
  }
  return { path, siblings };
}

function siblingsAfter(text: string, column: number): string[] {
  const siblings: string[] = [];
  for (const content of text.split('\n')) {
    if (/^(---|\.\.\.)(\s|$)/.test(content)) break;
    const line = content.trim() === '' ? undefined : parseLine(content);
    if (line === undefined) continue;
    if (line.column < column || (line.dashes[0] ?? column) < column) break;
    if (line.column === column && line.key !== undefined) siblings.push(line.key);
  }
  return siblings;
}
