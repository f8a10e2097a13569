import { findCondition } from '#machinery';
import { type Moment } from '#timeline/texts';
import { type Occurrence } from './event-log';
import { lastOf, parseSecond, shift } from './moments';
import { type PodRecord } from './records';

/** How the clock of a pod's node relates to the API server's. */
export interface NodeClock {
  /** 0 unless the records prove a difference. */
  readonly aheadMs: number;
  toApiTime(moment: Moment): Moment;
}

/** Clocks that NTP keeps in step differ by less. */
const TOLERANCE_MS = 50;

/**
 * A node cannot start a pod before the API server has bound it, and the API server cannot store a report before the node has made it.
 * These two facts bound the offset of the node's clock.
 */
export function estimateNodeClock(pod: PodRecord, nodeEvents: readonly Occurrence[], bound: Moment): NodeClock {
  const statusWrites = pod.metadata?.managedFields?.filter(({ subresource }) => subresource === 'status') ?? [];
  const accepted = parseSecond(pod.status?.startTime);
  const statusReport = {
    at: lastOf([accepted, parseSecond(findCondition(pod.status, 'ContainersReady')?.lastTransitionTime)]),
    storedAt: lastOf(statusWrites.map(({ time }) => parseSecond(time))),
  };
  const reports = [...nodeEvents, statusReport];
  const lows = reports.flatMap(({ at, storedAt }) => (at && storedAt ? at.earliest - storedAt.latest : []));
  const highs = [accepted, nodeEvents[0]?.at].flatMap((at) => (at ? at.latest - bound.earliest : []));
  const low = Math.max(...lows);
  const high = Math.min(...highs);
  if (low <= TOLERANCE_MS && high >= -TOLERANCE_MS) return { aheadMs: 0, toApiTime: (moment) => moment };

  const bounds = [low, high].filter(Number.isFinite);
  const aheadMs = Math.round((bounds[0]! + bounds.at(-1)!) / 2);
  const clockErrorMs = bounds.length === 2 ? Math.ceil(Math.abs(high - low) / 2) : 1000;
  return { aheadMs, toApiTime: (moment) => ({ ...shift(moment, -aheadMs), clockErrorMs }) };
}
