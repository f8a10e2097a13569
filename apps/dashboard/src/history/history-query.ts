import { badRequest, durationMs } from '#machinery';

/** Parameters of requests for the history. */
export interface HistoryQuery {
  /** '': all namespaces. */
  readonly namespace: string;
  /** `Pod` */
  readonly kind?: string;
  readonly name?: string;
  /** Only changes by people and their ServiceAccounts, not by the cluster itself. */
  readonly isByUsers?: boolean;
  readonly since: Date;
  readonly until: Date;
  readonly limit: number;
  readonly format: 'json' | 'csv';
  /** Continues after this row. */
  readonly after?: { readonly time: string; readonly id: string };
}

type Parameters = Readonly<Record<string, string | undefined>>;

const DEFAULT_LIMIT = 500;
const MAX_LIMIT = 5_000;

/** @throws BadRequest that names the invalid parameter */
export function readHistoryQuery(parameters: Parameters, now: number): HistoryQuery {
  const { namespace = '', kind, name, since = '24h', until, limit, by, format = 'json', continue: token } = parameters;
  for (const [parameter, value] of Object.entries(parameters)) {
    if (typeof value !== 'string' || value.includes('\0')) throw badRequest(`${parameter} is not a text`);
  }
  if (format !== 'json' && format !== 'csv') throw badRequest('format must be json or csv');
  if (by !== undefined && by !== 'users') throw badRequest('by must be users, or absent');
  const count = limit === undefined ? DEFAULT_LIMIT : Number(limit);
  if (!Number.isInteger(count) || count < 1) throw badRequest('limit must be a positive number');
  return {
    namespace,
    ...(kind === undefined || kind === '' ? {} : { kind }),
    ...(name === undefined || name === '' ? {} : { name }),
    ...(by === undefined ? {} : { isByUsers: true }),
    since: readTime('since', since, now),
    until: until === undefined || until === '' ? new Date(now) : readTime('until', until, now),
    limit: Math.min(count, MAX_LIMIT),
    format,
    ...(token === undefined || token === '' ? {} : { after: readToken(token) }),
  };
}

/** The token for the rows after this one. */
export function continueToken(row: { readonly time: string; readonly id: string }): string {
  return Buffer.from(JSON.stringify([row.time, row.id])).toString('base64url');
}

function readToken(token: string): { readonly time: string; readonly id: string } {
  try {
    const [time, id] = JSON.parse(Buffer.from(token, 'base64url').toString('utf8')) as readonly unknown[];
    if (typeof time === 'string' && !Number.isNaN(Date.parse(time)) && typeof id === 'string') return { time, id };
  } catch {
    // As any other invalid token.
  }
  throw badRequest('continue is not a token of an earlier response');
}

/** `2h`, or RFC 3339. */
function readTime(parameter: string, text: string, now: number): Date {
  const agoMs = durationMs(text);
  const time = agoMs === undefined ? Date.parse(text) : now - agoMs;
  // PostgreSQL and JavaScript agree about these years.
  if (!(time > 0 && time < Date.UTC(10_000, 0))) throw badRequest(`${parameter} must be a time, or a duration like 2h`);
  return new Date(time);
}
