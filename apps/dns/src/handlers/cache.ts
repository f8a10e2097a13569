import { type Handler } from '../handler';
import { rcodes } from '../wire/constants';
import { type Query } from '../wire/query';
import { readResponse, type RawRecord } from '../wire/records';

export interface CacheOptions {
  readonly maxEntries: number;
  /** Upper limit for the TTL of entries, in seconds. */
  readonly maxTtl: number;
  readonly monotonic: () => number;
  readonly onLookup: (isHit: boolean) => void;
}

/** Longer responses are not cached: they are rare, and a few would use as much memory as all others. */
const MAX_MESSAGE = 4096;

interface Entry {
  readonly message: Buffer;
  readonly ttlOffsets: readonly { readonly at: number; readonly ttl: number }[];
  readonly rcode: number;
  readonly storedAt: number;
  readonly expiresAt: number;
}

/** Caches messages of upstream servers and reduces their TTLs by the time spent in the cache. Records of the zone are never cached. */
export function cache({ maxEntries, maxTtl, monotonic, onLookup }: CacheOptions): Handler {
  /** Least recently stored first. */
  const entries = new Map<string, Entry>();

  return async ({ query }, next) => {
    const key = keyOf(query);
    const now = monotonic();
    const entry = entries.get(key);
    const isHit = entry !== undefined && entry.expiresAt > now;
    onLookup(isHit);
    if (isHit) return { by: 'cache', kind: 'message', rcode: entry.rcode, message: replay(entry, query, now) };
    entries.delete(key);
    const response = await next();
    if (response.kind !== 'message') return response;
    const fresh = entryFor(response.message, maxTtl, monotonic());
    if (fresh !== undefined) {
      const [oldest] = entries.keys();
      if (entries.size >= maxEntries && oldest !== undefined) entries.delete(oldest);
      entries.set(key, fresh);
    }
    return response;
  };
}

/** All parts of a query on which the response may depend. */
function keyOf({ name, question, isRecursionDesired, isCheckingDisabled, edns }: Query): string {
  const typeAndClass = question.readUInt32BE(question.length - 4);
  return `${name} ${typeAndClass} ${Number(isRecursionDesired)}${Number(isCheckingDisabled)}${edns === undefined ? '' : Number(edns.isDnssecOk)}`;
}

function entryFor(message: Buffer, maxTtl: number, now: number): Entry | undefined {
  if (message.length > MAX_MESSAGE) return undefined;
  const { rcode, isTruncated, answers, authorities, additionals } = readResponse(message);
  if (isTruncated || (rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN)) return undefined;
  // In OPT records the TTL field holds flags.
  const timed = [...answers, ...authorities, ...additionals].filter(({ type }) => type !== 41);
  const deciding: readonly RawRecord[] = answers.length > 0 ? answers : authorities;
  // A negative response without an SOA has no TTL and must not be cached (RFC 2308, 5).
  if (deciding.length === 0) return undefined;
  const ttl = Math.min(maxTtl, ...deciding.map((record) => record.ttl));
  if (ttl <= 0) return undefined;
  return {
    message,
    ttlOffsets: timed.map((record) => ({ at: record.ttlOffset, ttl: record.ttl })),
    rcode,
    storedAt: now,
    expiresAt: now + ttl * 1000,
  };
}

function replay({ message, ttlOffsets, storedAt }: Entry, query: Query, now: number): Buffer {
  const copy = Buffer.from(message);
  copy.writeUInt16BE(query.id, 0);
  query.question.copy(copy, 12);
  const age = Math.floor((now - storedAt) / 1000);
  for (const { at, ttl } of ttlOffsets) copy.writeUInt32BE(Math.max(0, ttl - age), at);
  return copy;
}
