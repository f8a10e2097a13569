import { type DeepReadonly } from '#machinery';
import { type RequestInfo } from '../../core/request/request-info';

/** What a request costs, by upstream's estimate. */
export interface WorkEstimate {
  readonly seats: number;
  /** How long the request keeps its seats after the response, because watchers are told about its write. */
  readonly extraMs: number;
  readonly isList: boolean;
}

/** What is known about a resource. */
export interface ResourceLoad {
  readonly objects: number;
  /** Only lists need it. */
  readonly averageBytes: () => number;
  readonly watchers: number;
}

const bytesPerSeat = 100_000;
/** Lists from the cache are sent in pieces. */
const maximumCachedBytes = 1_000_000;
const maximumListSeats = 100;
const maximumWriteSeats = 10;
const watchersPerSeat = 10;
const millisecondsPerEvent = 5;
const writes = new Set(['create', 'update', 'patch', 'delete']);
const single: WorkEstimate = { seats: 1, extraMs: 0, isList: false };

/** @param maximumSeats of the priority level */
export function estimateWork(
  info: RequestInfo,
  query: URLSearchParams,
  loadOf: () => DeepReadonly<ResourceLoad>,
  maximumSeats: number,
): WorkEstimate {
  if (writes.has(info.verb)) return info.isResourceRequest ? estimateWrite(loadOf().watchers) : single;
  const isList = info.verb === 'list' || (info.verb === 'watch' && isWithInitialState(query));
  if (!isList || info.name !== '') return single;
  const load = loadOf();
  const { objects } = load;
  const averageBytes = load.averageBytes();
  const limit = Math.min(objects, Number(query.get('limit') ?? 0) || Infinity);
  const isCached = !query.has('continue') && query.get('resourceVersionMatch') !== 'Exact';
  const isFiltered = query.has('labelSelector') || query.has('fieldSelector');
  const bytes = isCached
    ? Math.min(limit * averageBytes, maximumCachedBytes)
    : (isFiltered ? Math.max(limit, objects / 2) : limit) * averageBytes;
  const seats = Math.min(Math.ceil(bytes / bytesPerSeat), maximumSeats, maximumListSeats);
  return { seats: Math.max(seats, 1), extraMs: 0, isList: true };
}

function estimateWrite(watchers: number): WorkEstimate {
  if (watchers < watchersPerSeat) return single;
  const wanted = Math.ceil(watchers / watchersPerSeat);
  const seats = Math.min(wanted, maximumWriteSeats);
  return { seats, extraMs: (wanted * millisecondsPerEvent) / seats, isList: false };
}

function isWithInitialState(query: URLSearchParams): boolean {
  return ['', '0'].includes(query.get('resourceVersion') ?? '') || query.get('sendInitialEvents') === 'true';
}
