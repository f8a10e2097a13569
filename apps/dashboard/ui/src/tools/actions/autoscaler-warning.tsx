import { Notice } from '../../components';
import { defineMessages, useMessages } from '../../i18n';
import { type KubernetesObject, type ResourceType } from '../../kubernetes';
import { useAutoscalers } from '../common/autoscalers';

const messages = defineMessages({
  en: {
    overrides: (name: string, min: number, max: number) =>
      `The HorizontalPodAutoscaler ${name} will override this number, with one from ${min} to ${max}. Change its limits instead.`,
    stops: (name: string) => `At 0 replicas, the HorizontalPodAutoscaler ${name} stops until you scale up again.`,
    others: (count: number) => `Further autoscalers are affected: ${count}.`,
    unknown: (reason: string) => `An autoscaler may override this number. The autoscalers could not be read: ${reason}`,
  },
  zh: {
    overrides: (name, min, max) =>
      `HorizontalPodAutoscaler ${name} 会用 ${min} 到 ${max} 之间的数值覆盖此数值。请改为修改它的上下限。`,
    stops: (name) => `副本数为 0 时，HorizontalPodAutoscaler ${name} 会停止工作，直到您再次扩容。`,
    others: (count) => `另有 ${count} 个自动扩缩器受到影响。`,
    unknown: (reason) => `自动扩缩器可能会覆盖此数值。无法读取自动扩缩器：${reason}`,
  },
});

const shownAutoscalers = 5;

interface AutoscalerWarningProps {
  type: ResourceType;
  objects: readonly KubernetesObject[];
  /** As the user has typed it. */
  replicas: string;
}

/** Says what autoscalers will do when these objects are scaled by hand. */
export function AutoscalerWarning({ type, objects, replicas }: AutoscalerWarningProps) {
  const t = useMessages(messages);
  const { autoscalersOf, error } = useAutoscalers(type, objects);
  const autoscalers = objects.flatMap(autoscalersOf);
  if (autoscalers.length === 0) return error && <Notice kind="info">{t.unknown(error.message)}</Notice>;
  return (
    <Notice kind="warning">
      {autoscalers.slice(0, shownAutoscalers).map(({ metadata: { uid, name = '' }, spec }) => {
        const { minReplicas = 1, maxReplicas = 0 } = spec ?? {};
        const isStopped = /^0+$/.test(replicas) && minReplicas > 0;
        return <p key={uid}>{isStopped ? t.stops(name) : t.overrides(name, minReplicas, maxReplicas)}</p>;
      })}
      {autoscalers.length > shownAutoscalers && <p>{t.others(autoscalers.length - shownAutoscalers)}</p>}
    </Notice>
  );
}
