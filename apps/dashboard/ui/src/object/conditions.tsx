import type { Condition } from '#machinery';
import { type Pod } from '../api-types';
import { Age, PlainTable, Section, Status, type Tone } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject } from '../kubernetes';
import { hasStaleStatus } from '../pod-status';
import { conditionTone } from './condition-tone';

const messages = defineMessages({
  en: { title: 'Conditions', type: 'Condition', reason: 'Reason', message: 'Message', since: 'Since' },
  zh: { title: '状况', type: '状况', reason: '原因', message: '消息', since: '持续时间' },
});

export function Conditions({ object }: { object: KubernetesObject & { status?: { conditions?: unknown } } }) {
  const t = useMessages(messages);
  const conditions = object.status?.conditions;
  // Custom resources may use the field for something else.
  if (!Array.isArray(conditions) || conditions.length === 0) return undefined;
  const isStale = object.kind === 'Pod' && hasStaleStatus(object as Pod);
  const toneOf = (condition: Condition): Tone => {
    const tone = conditionTone(condition);
    return isStale && tone === 'success' ? 'neutral' : tone;
  };
  return (
    <Section title={t.title}>
      <PlainTable columns={[t.type, t.reason, t.message, t.since]}>
        {(conditions as Condition[]).map((condition) => (
          <ConditionRow key={condition.type} condition={condition} tone={toneOf(condition)} />
        ))}
      </PlainTable>
    </Section>
  );
}

function ConditionRow({ condition, tone }: { condition: Condition; tone: Tone }) {
  const { type, status, reason, message, lastTransitionTime } = condition;
  return (
    <tr>
      <td>
        <Status tone={tone}>{`${type}: ${status}`}</Status>
      </td>
      <td>{reason}</td>
      <td className="prose">{message}</td>
      <td>
        <Age since={lastTransitionTime} />
      </td>
    </tr>
  );
}
