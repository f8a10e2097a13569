import { labelMatcher } from '#serving/extension-server';
import { badRequest, durationMs } from '#machinery';
import { parseQuery, type Query, QueryError } from '../query/parse-query';
import { type Place } from './search';
import { type SourceSelection } from './sources';

/** The parameters of a request, as strings from the URL. */
export type Parameters = Readonly<Record<string, string | readonly string[] | undefined>>;

/** What both entries and histograms can be selected by. */
export interface Selection {
  readonly query: Query;
  readonly sources: SourceSelection;
  /** Microseconds since the epoch. */
  readonly since?: number;
  readonly until?: number;
}

/** Where a list continues. */
export interface ContinueToken extends Place {
  /** Only lines that were stored when the list began. */
  readonly below: number;
}

/** @throws BadRequest */
export function selectionOf(parameters: Parameters, namespace: string | undefined, now: number): Selection {
  const text = (name: string): string | undefined => textOf(parameters, name);
  const since = timeOf(parameters, 'since', now);
  const until = timeOf(parameters, 'until', now);
  const labels = text('labelSelector');
  const names = { pod: text('pod'), container: text('container'), node: text('node'), workload: text('workload') };
  return {
    query: queryOf(text('query') ?? ''),
    sources: { namespace, ...names, ...(labels === undefined ? {} : { labels: labelMatcher(labels) }) },
    ...(since === undefined ? {} : { since }),
    ...(until === undefined ? {} : { until }),
  };
}

function queryOf(text: string): Query {
  try {
    return parseQuery(text);
  } catch (error) {
    throw error instanceof QueryError ? badRequest(`query: ${error.message}`) : error;
  }
}

/** Undefined if the parameter is absent or empty. */
export function textOf(parameters: Parameters, name: string): string | undefined {
  const value = parameters[name];
  if (value === undefined || value === '') return undefined;
  if (typeof value !== 'string') throw badRequest(`${name}: given more than once`);
  if (value.includes('\0')) throw badRequest(`${name}: has a NUL character`);
  return value;
}

/** @throws BadRequest */
export function countOf(parameters: Parameters, name: string, absent: number, most: number): number {
  const text = textOf(parameters, name);
  if (text === undefined) return absent;
  if (!/^\d{1,15}$/.test(text)) throw badRequest(`${name}: must be a number`);
  return Math.min(Number(text), most);
}

/** `true`, `1` */
export function flagOf(parameters: Parameters, name: string): boolean {
  return ['true', '1'].includes(textOf(parameters, name) ?? '');
}

/** A time as `2026-12-23T10:00:00Z`, or how long ago as `90s`, `15m`, `2h`, `1h30m`, `7d`. */
function timeOf(parameters: Parameters, name: string, now: number): number | undefined {
  const text = textOf(parameters, name);
  if (text === undefined) return undefined;
  const agoMs = durationMs(text);
  if (agoMs !== undefined) return Math.max(0, Math.round((now - agoMs) * 1000));
  const time = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : NaN;
  if (Number.isNaN(time))
    throw badRequest(`${name}: must be a time such as 2026-12-23T10:00:00Z, or a duration such as 2h`);
  const [, microseconds = '0'] = /\.\d{3}(\d{1,3})/.exec(text) ?? [];
  return time * 1000 + Number(microseconds.padEnd(3, '0'));
}

export function writeToken(token: ContinueToken): string {
  return Buffer.from(JSON.stringify([token.time, token.number, token.below])).toString('base64url');
}

/** @throws BadRequest */
export function readToken(text: string): ContinueToken {
  try {
    const [time, number, below] = JSON.parse(Buffer.from(text, 'base64url').toString()) as number[];
    if ([time, number, below].every(Number.isSafeInteger)) return { time: time!, number: number!, below: below! };
  } catch {
    // Reported below.
  }
  throw badRequest('continue: is not a token of this API');
}
