import { type ProblemText } from '#servers-api';
import { type Alert, type Ledger } from '#servers-api/operations';
import { type Findings, toText } from '../health/findings';

/** The IDs of the causes of `nestor why` begin with this. */
export const causePrefix = 'why/';
/** Further changes wait for the next check. */
const MAX_CHANGES = 20;
/** Applies to causes and to the problems of the status separately, so that broken workloads cannot hide a broken cluster. */
const MAX_FIRING = 200;
/** So that the causes in one namespace cannot hide the causes in all others. */
const MAX_FIRING_IN_NAMESPACE = 40;
/** Resolved alerts are kept, so that a returning server with an old copy does not make them fire again. */
const MAX_RESOLVED = 300;
const MAX_TEXT_LENGTH = 900;

/** The alerts that fire or are resolved now. Two checks in a row must agree, so that a restart or an election alerts nobody. */
export function planChanges({ alerts }: Ledger, previous: Findings, current: Findings, now: number): Alert[] {
  const known = new Map(alerts.map((alert) => [alert.id, alert]));
  const index = (findings: Findings) => new Map(findings.found.map((finding) => [finding.key, toText(finding)]));
  const [before, found] = [index(previous), index(current)];
  const unchecked = [...previous.unchecked, ...current.unchecked];
  // The clock of an earlier sender may have been ahead.
  const changeTime = (id: string): number => Math.max(now, (known.get(id)?.changedAt ?? 0) + 1);
  const firing = alerts.filter(({ isResolved }) => !isResolved);
  const resolved = firing
    .filter(({ id }) => !found.has(id) && !before.has(id) && !unchecked.some((prefix) => id.startsWith(prefix)))
    .map((alert) => ({ ...alert, isResolved: true, changedAt: changeTime(alert.id) }));
  const counts = new Map<string, number>();
  const takePlace = ({ id }: ProblemText): boolean => {
    if (!id.startsWith(causePrefix)) return true;
    const [, namespace = ''] = id.split('/');
    counts.set(namespace, (counts.get(namespace) ?? 0) + 1);
    return counts.get(namespace)! <= MAX_FIRING_IN_NAMESPACE;
  };
  firing.forEach(takePlace);
  const fresh = [...found.values()]
    .filter(({ id }) => before.has(id) && known.get(id)?.isResolved !== false)
    .filter(takePlace)
    .map(({ id, summary, nextStep }) => ({
      id,
      summary: summary.slice(0, MAX_TEXT_LENGTH),
      nextStep: nextStep.slice(0, MAX_TEXT_LENGTH),
      since: now,
      isResolved: false,
      changedAt: changeTime(id),
    }));
  const changes = [false, true].flatMap((isCause) => {
    const isInGroup = ({ id }: Alert): boolean => id.startsWith(causePrefix) === isCause;
    const room = Math.max(0, MAX_FIRING - firing.filter(isInGroup).length);
    return [...fresh.filter(isInGroup).slice(0, room), ...resolved.filter(isInGroup)];
  });
  return changes.slice(0, MAX_CHANGES);
}

/** Combines two copies, also those from the two sides of a partition. */
export function mergeLedgers(own: Ledger | undefined, other: Ledger | undefined): Ledger | undefined {
  if (own === undefined || other === undefined) return own ?? other;
  const newer = other.createdAt > own.createdAt ? other : own;
  if (own.receiver !== other.receiver) return newer;
  const byTime = (a: Alert, b: Alert): number => a.changedAt - b.changedAt || a.id.localeCompare(b.id);
  const latest = new Map([...own.alerts, ...other.alerts].sort(byTime).map((alert) => [alert.id, alert]));
  const all = [...latest.values()].sort(byTime);
  const resolved = all.filter(({ isResolved }) => isResolved).slice(-MAX_RESOLVED);
  return { ...newer, alerts: [...resolved, ...all.filter(({ isResolved }) => !isResolved)] };
}
