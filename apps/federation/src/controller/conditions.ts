import { type Condition } from '#api/federation';
import { type DeepReadonly, formatTime } from '#machinery';

/** Replaces the condition of the same type. Its transition time stays if the status does. @param now in milliseconds since the epoch */
export function withCondition(
  conditions: DeepReadonly<Condition[]> | undefined,
  next: Omit<Condition, 'lastTransitionTime'>,
  now: number,
): Condition[] {
  const old = conditions?.find(({ type }) => type === next.type);
  const lastTransitionTime = old?.status === next.status ? old.lastTransitionTime : formatTime(now);
  return [...(conditions ?? []).filter(({ type }) => type !== next.type), { ...next, lastTransitionTime }];
}

export function isTrue(conditions: DeepReadonly<Condition[]> | undefined, type: string): boolean {
  return conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;
}
