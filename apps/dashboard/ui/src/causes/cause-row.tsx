import type { ObjectRef } from '#diagnosis';
import { nameOfType } from '../cluster';
import { Age, Icon } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { useCluster } from '../kubernetes-react';
import { Link, objectPath } from '../router';
import { printable } from '../tools/logs/log-line';
import { type ShownCause } from './use-causes';

const messages = defineMessages({
  en: {
    critical: 'Critical',
    warning: 'Warning',
    event: 'Event',
    log: 'Log',
    status: 'Status',
    spec: 'Spec',
    request: 'Request',
    listens: 'Listens',
    change: 'Last change',
    error: 'Error',
    affects: 'Affects',
    nextStep: 'Next step',
    more: (count: number) => `and ${count.toLocaleString()} more`,
  },
  zh: {
    critical: '严重',
    warning: '警告',
    event: '事件',
    log: '日志',
    status: '状态',
    spec: '规约',
    request: '请求',
    listens: '监听',
    change: '最近变更',
    error: '错误',
    affects: '影响',
    nextStep: '下一步',
    more: (count) => `以及另外 ${count.toLocaleString()} 个`,
  },
});

export function CauseRow({ cause }: { cause: ShownCause }) {
  const t = useMessages(messages);
  const { severity, object, summary, evidence, affected, affectedCount, nextStep, since } = cause;
  return (
    <li className={`cause ${severity}`}>
      <Icon name={severity === 'critical' ? 'error' : 'warning'} />
      <div className="cause-text">
        <p className="cause-object">
          <span className="visually-hidden">{t[severity]}: </span>
          <ObjectLink target={object} />
          <span className="muted small">{[object.kind, object.namespace].filter(Boolean).join(' · ')}</span>
          <span className="spacer" />
          <span className="muted small">{since && <Age since={since} />}</span>
        </p>
        <p className="cause-summary">{summary}</p>
        <dl>
          {evidence.map(({ source, text }, index) => (
            <div key={index}>
              <dt>{t[source]}</dt>
              <dd className="cause-evidence mono">{text.split('\n').map(printable).join('\n')}</dd>
            </div>
          ))}
          {affected.length > 0 && (
            <div>
              <dt>{t.affects}</dt>
              <dd className="cause-affected">
                {affected.map((target, index) => (
                  <ObjectLink key={index} target={target} text={`${target.kind.toLowerCase()}/${target.name}`} />
                ))}
                {affectedCount > affected.length && (
                  <span className="muted">{t.more(affectedCount - affected.length)}</span>
                )}
              </dd>
            </div>
          )}
          <div>
            <dt>{t.nextStep}</dt>
            <dd>{nextStep}</dd>
          </div>
        </dl>
      </div>
    </li>
  );
}

function ObjectLink({ target, text = target.name }: { target: ObjectRef; text?: string }) {
  const type = useCluster().discovery.forObject(target);
  if (!type) return <span>{text}</span>;
  return (
    <Link to={objectPath({ resource: nameOfType(type), namespace: target.namespace, name: target.name })}>{text}</Link>
  );
}
