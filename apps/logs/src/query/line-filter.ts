import { fieldAt, fieldsOf } from '../lines/fields';
import { type Level, levels } from '../lines/level';
import { type LogLine } from '../lines/log-line';
import { type Query, type Term } from './parse-query';
import { beginsWord, prefixesOf } from './words';

export interface FilteredLine extends Pick<LogLine, 'text' | 'stream'> {
  readonly level: Level;
}

/** Whether a line matches a query. */
export type LineFilter = (line: FilteredLine) => boolean;

export function lineFilter(query: Query): LineFilter {
  const alternatives = query.map((terms) => terms.map(termFilter));
  return (line) => alternatives.some((filters) => filters.every((matches) => matches(line)));
}

/**
 * A condition for the index of words that all matching lines fulfil, in PostgreSQL's `tsquery` syntax. Undefined if there is none.
 */
export function indexCondition(query: Query): string | undefined {
  const conditions = query.map((terms) => {
    const positive = terms.filter(({ isNegated, field }) => !isNegated && field !== 'level' && field !== 'stream');
    const prefixes = new Set(positive.flatMap(({ text }) => prefixesOf(text)));
    return [...prefixes].map((prefix) => `'${prefix}':*`).join(' & ');
  });
  return conditions.includes('') ? undefined : conditions.map((one) => `(${one})`).join(' | ');
}

function termFilter(term: Term): LineFilter {
  const matches = positiveFilter(term);
  return term.isNegated ? (line) => !matches(line) : matches;
}

function positiveFilter({ field, text }: Term): LineFilter {
  const contains = textFilter(text);
  if (field === undefined) return (line) => contains(line.text);
  const isWritten = textFilter(`${field}:${text}`);
  if (field === 'level') {
    const level = levels.indexOf(text.toLowerCase() as Level);
    if (level >= 0) return (line) => line.level === levels[level];
  }
  if (field === 'stream') return (line) => line.stream === text.toLowerCase();
  const isAssigned = textFilter(`${field}=${text}`);
  const isAssignedInQuotes = textFilter(`${field}="${text}`);
  return (line) => {
    const fields = fieldsOf(line.text);
    if (fields === undefined) return isAssigned(line.text) || isAssignedInQuotes(line.text) || isWritten(line.text);
    const value = fieldAt(fields, field);
    if (typeof value === 'string') return contains(value);
    if (typeof value === 'object' && value !== null) return contains(JSON.stringify(value));
    return value !== undefined && JSON.stringify(value) === text;
  };
}

/** Whether a text contains another one at the beginning of a word, in upper or lower case. */
function textFilter(wanted: string): (text: string) => boolean {
  const lower = wanted.toLowerCase();
  return (text) => {
    const searched = text.toLowerCase();
    // A few characters change their length with their case. Then only the beginnings of words count, and not the beginnings of their parts.
    const original = searched.length === text.length ? text : searched;
    for (let at = searched.indexOf(lower); at >= 0; at = searched.indexOf(lower, at + 1)) {
      if (beginsWord(original, at)) return true;
    }
    return false;
  };
}
