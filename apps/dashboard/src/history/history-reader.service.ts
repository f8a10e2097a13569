import { Injectable } from '@nestjs/common';
import { type GroupResource } from '#machinery';
import { type Incarnation } from '#teams';
import { DatabaseService } from '../database/database.service';
import { type HistoryQuery } from './history-query';
import { usageLevels } from './history-retention.service';

export interface EventRow {
  readonly id: string;
  readonly time: string;
  readonly firstTime: string;
  readonly namespace: string;
  readonly kind: string;
  readonly name: string;
  readonly type: string;
  readonly reason: string;
  readonly message: string;
  readonly source: string;
  readonly count: number;
}

export interface ChangeRow {
  readonly id: string;
  readonly time: string;
  readonly user: string;
  readonly manager: string;
  readonly verb: string;
  readonly group: string;
  readonly resource: string;
  readonly subresource: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly resourceVersion: string;
  readonly changes: readonly { readonly path: string; readonly before?: unknown; readonly after?: unknown }[];
  readonly isTruncated: boolean;
}

export interface UsageRow {
  readonly time: string;
  readonly namespace: string;
  readonly name: string;
  /** Cores. */
  readonly cpu: number;
  /** Bytes. */
  readonly memory: number;
  /** Network traffic in bytes a second. null where it was not measured. */
  readonly received: number | null;
  readonly sent: number | null;
  /** The bytes in a claim's volume. null for pods and nodes. */
  readonly storage: number | null;
}

/** RFC 3339 with microseconds. A JavaScript `Date` would round them, and the next page starts at the exact time. */
const time = (column: string): string => `to_char(${column} AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"')`;

const columns = {
  events: `id, ${time('time')} AS time, ${time('first_time')} AS "firstTime", namespace, kind, name, type, reason, message, source, count`,
  changes: `id, ${time('time')} AS time, user_name AS user, manager, verb, api_group AS "group", resource, subresource, kind, namespace, name,
    resource_version AS "resourceVersion", changes, is_truncated AS "isTruncated"`,
} as const;

/** Matches the user names of controllers, nodes and the API server, so that the history can hide their changes. */
const ownUsers = '^system:(serviceaccount:kube-system:|apiserver$|kube-|node:)';

/** The texts that senders of requests can make as long as a request. */
const longText = { events: 'message', changes: 'changes::text' } as const;
/** Of the long texts in a page, except for the last one. */
const MAX_PAGE_BYTES = 8 << 20;

export interface Page<T> {
  readonly rows: readonly T[];
  readonly isLast: boolean;
}

/** The resources whose changes a user may see. */
export interface VisibleChanges {
  /** In all incarnations of the query's namespace. */
  readonly everywhere: readonly GroupResource[];
  /** Only in `incarnation`. */
  readonly inNamespace: readonly GroupResource[];
  readonly incarnation: Incarnation;
}

/**
 * How `belongsTo` of `#teams` is decided for a row without a `namespace_uid`: a condition on the row and on a `lifetime` of the incarnation.
 * The end of a lifetime is null while it lasts.
 */
const isWithinLifetime = {
  events: 'first_time >= lifetime.since AND (first_time <= lifetime.until) IS NOT FALSE',
  changes: 'time >= lifetime.since AND (time <= lifetime.until) IS NOT FALSE',
  usage: 'time >= lifetime.since AND (time + make_interval(secs => resolution) <= lifetime.until) IS NOT FALSE',
} as const;

/** A condition for `Conditions.add` that selects the rows of an incarnation. */
function inIncarnation(table: keyof typeof isWithinLifetime, incarnation: Incarnation): [string, ...unknown[]] {
  return [
    `(namespace_uid = ANY(?) OR namespace_uid IS NULL AND EXISTS (
      SELECT FROM unnest(?::timestamptz[], ?::timestamptz[]) AS lifetime (since, until) WHERE ${isWithinLifetime[table]}))`,
    incarnation.map(({ uid }) => uid),
    incarnation.map(({ from }) => new Date(from)),
    incarnation.map(({ until }) => (until === Infinity ? null : new Date(until))),
  ];
}

/** Conditions of a statement, with their parameters. */
class Conditions {
  private readonly texts: string[] = [];
  readonly values: unknown[] = [];

  /** `?` in the text stands for the next value. */
  add(text: string, ...values: readonly unknown[]): void {
    let next = 0;
    this.texts.push(text.replaceAll('?', () => `$${this.values.push(values[next++])}`));
  }

  toString(): string {
    return this.texts.join(' AND ');
  }
}

/** Reads the history, newest first. */
@Injectable()
export class HistoryReader {
  constructor(private readonly database: DatabaseService) {}

  /** @param incarnation of the query's namespace; undefined for all */
  events(query: HistoryQuery, incarnation: Incarnation | undefined): Promise<Page<EventRow>> {
    const conditions = new Conditions();
    if (incarnation !== undefined) conditions.add(...inIncarnation('events', incarnation));
    return this.page('events', query, conditions);
  }

  async changes(query: HistoryQuery, visible: VisibleChanges): Promise<Page<ChangeRow>> {
    const conditions = new Conditions();
    const isOfResources = `(api_group || '/' || resource) = ANY(?)`;
    const incarnation = await this.withExactStarts(query.namespace, visible.incarnation);
    const [isOwn, ...lifetimes] = inIncarnation('changes', incarnation);
    conditions.add(
      `(${isOfResources} OR ${isOfResources} AND ${isOwn})`,
      visible.everywhere.map(keyOf),
      visible.inNamespace.map(keyOf),
      ...lifetimes,
    );
    if (query.isByUsers === true) conditions.add('user_name !~ ?', ownUsers);
    return this.page('changes', query, conditions);
  }

  /** The resources that have recorded changes for the query. */
  resources(query: HistoryQuery): Promise<readonly GroupResource[]> {
    const conditions = conditionsOf(query);
    const statement = `SELECT DISTINCT api_group AS "group", resource FROM changes WHERE ${conditions.toString()}`;
    return this.database.source.query(statement, conditions.values);
  }

  /**
   * Samples in the best resolution that still has the beginning of the time. Oldest first.
   * @param incarnation of the query's namespace; undefined for all
   */
  async usage(
    query: HistoryQuery,
    now: number,
    incarnation: Incarnation | undefined,
  ): Promise<{ readonly resolution: number; readonly rows: readonly UsageRow[] }> {
    const { resolution } = usageLevels.find(({ keptMs }) => query.since.getTime() >= now - keptMs) ?? usageLevels[2];
    const conditions = conditionsOf({ ...query, kind: query.kind ?? 'Pod' });
    conditions.add('resolution = ?', resolution);
    if (incarnation !== undefined) conditions.add(...inIncarnation('usage', incarnation));
    const statement = `SELECT ${time('time')} AS time, namespace, name, cpu, memory::float8 AS memory, received, sent, storage
      FROM usage WHERE ${conditions.toString()} ORDER BY usage.time, namespace, name LIMIT ${MAX_SAMPLES}`;
    return { resolution, rows: await this.database.source.query(statement, conditions.values) };
  }

  /**
   * A `creationTimestamp` has whole seconds, and the objects of an earlier namespace may have been deleted in that second. The recorded
   * creation of the Namespace has milliseconds.
   */
  private async withExactStarts(namespace: string, incarnation: Incarnation): Promise<Incarnation> {
    if (incarnation.length === 0) return incarnation;
    const creations = await this.database.source.query<{ readonly time: Date }[]>(
      `SELECT time FROM changes
       WHERE namespace = '' AND name = $1 AND api_group = '' AND resource = 'namespaces' AND verb = 'create'
         AND date_trunc('second', time) = ANY($2::timestamptz[])`,
      [namespace, incarnation.map(({ from }) => new Date(from))],
    );
    const times = creations.map((creation) => creation.time.getTime());
    return incarnation.map((lifetime) => ({
      ...lifetime,
      from: Math.max(lifetime.from, ...times.filter((one) => one < lifetime.from + 1000)),
    }));
  }

  /** Reads up to `limit` rows, or fewer if they are long. */
  private async page<T>(table: keyof typeof columns, query: HistoryQuery, conditions: Conditions): Promise<Page<T>> {
    conditionsOf(query, conditions);
    if (query.after !== undefined) conditions.add('(time, id) < (?, ?)', query.after.time, query.after.id);
    const order = `${table}.time DESC, id DESC`;
    const bytes = `octet_length(${longText[table]})`;
    const statement = `SELECT ${columns[table]}, total FROM (
        SELECT *, ${bytes} AS bytes, sum(${bytes}) OVER (ORDER BY ${order}) AS total
        FROM ${table} WHERE ${conditions.toString()} ORDER BY ${order} LIMIT ${query.limit}
      ) AS ${table} WHERE total - bytes < ${MAX_PAGE_BYTES} ORDER BY ${order}`;
    const found = await this.database.source.query<(T & { readonly total: string })[]>(statement, conditions.values);
    const isLast = found.length < query.limit && Number(found.at(-1)?.total ?? 0) < MAX_PAGE_BYTES;
    return { rows: found.map(({ total: _total, ...row }) => row as unknown as T), isLast };
  }
}

const MAX_SAMPLES = 200_000;

function conditionsOf(
  { namespace, kind, name, since, until }: HistoryQuery,
  conditions = new Conditions(),
): Conditions {
  conditions.add('time >= ? AND time <= ?', since, until);
  if (namespace !== '') conditions.add('namespace = ?', namespace);
  if (kind !== undefined) conditions.add('kind = ?', kind);
  if (name !== undefined) conditions.add('name = ANY(?)', name.split(','));
  return conditions;
}

export function keyOf({ group, resource }: GroupResource): string {
  return `${group}/${resource}`;
}
