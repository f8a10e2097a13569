import { type Pod, type Service } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { annotations as annotationNames } from './well-known';

interface LastTriggers {
  service: string;
  pods: Map<string, string>;
}

/**
 * Computes the annotation `last-change-trigger-time`, from which upstream derives the network programming latency: the earliest of the changes since the
 * previous pass.
 */
export class TriggerTimes {
  private readonly byKey = new Map<string, LastTriggers>();

  /** The time in RFC 3339, or undefined if there is no new change. Must be called in every pass. */
  next(key: string, service: DeepReadonly<Service>, pods: readonly DeepReadonly<Pod>[]): string | undefined {
    const known = this.byKey.get(key) ?? { service: '', pods: new Map<string, string>() };
    const news: string[] = [];
    const times = new Map<string, string>();
    for (const pod of pods) {
      const time = findCondition(pod.status, 'Ready')?.lastTransitionTime;
      if (time === undefined) continue;
      const name = pod.metadata?.name ?? '';
      times.set(name, time);
      if (time > (known.pods.get(name) ?? '')) news.push(time);
    }
    const created = service.metadata?.creationTimestamp ?? '';
    if (created > known.service) news.push(created);
    this.byKey.set(key, { service: created, pods: times });
    return news.length === 0 ? undefined : news.reduce((a, b) => (a < b ? a : b));
  }

  forget(key: string): void {
    this.byKey.delete(key);
  }
}

export function withTriggerTime(
  before: DeepReadonly<Record<string, string>>,
  time: string | undefined,
): Record<string, string> {
  const annotations = { ...before };
  delete annotations[annotationNames.triggerTime];
  return time === undefined ? annotations : { ...annotations, [annotationNames.triggerTime]: time };
}
