import type { Evidence } from '#diagnosis';
import { Age, Icon } from '../components';
import { defineMessages, type Language, useLanguage, useMessages } from '../i18n';
import { printable } from '../tools/logs/log-line';
import { type OpenStep, StepList } from './step-list';
import { ObjectLink, Subject } from './subject';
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
    details: 'Details',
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
    details: '详情',
    affects: '影响',
    nextStep: '下一步',
    more: (count) => `以及另外 ${count.toLocaleString()} 个`,
  },
});

const uid = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/;
const isoTime = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g;

export function CauseRow({ cause, open }: { cause: ShownCause; open: OpenStep }) {
  const t = useMessages(messages);
  const language = useLanguage();
  const { severity, object, summary, evidence, affected, affectedCount, nextStep, since } = cause;
  return (
    <li className={`cause ${severity}`}>
      <Icon name={severity === 'critical' ? 'error' : 'warning'} />
      <div className="cause-text">
        <p className="cause-object">
          <span className="visually-hidden">{t[severity]}: </span>
          <Subject target={object} />
          <span className="spacer" />
          <span className="muted small">{since && <Age since={since} />}</span>
        </p>
        <p className="cause-summary">{localizeTimes(summary, language)}</p>
        <dl>
          {evidence.map(({ source, text }, index) => (
            <div key={index}>
              <dt>{t[source]}</dt>
              <dd>
                <Quotation source={source} text={text} />
              </dd>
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
            <dd>
              {localizeTimes(nextStep, language)}
              {cause.steps.length > 0 && <StepList cause={cause} open={open} />}
            </dd>
          </div>
        </dl>
      </div>
    </li>
  );
}

/** Errors and UIDs are for whoever digs deeper, so they start hidden. */
function Quotation({ source, text }: Evidence) {
  const t = useMessages(messages);
  const quotation = <div className="cause-evidence mono">{text.split('\n').map(printable).join('\n')}</div>;
  if (source !== 'error' && !uid.test(text)) return quotation;
  return (
    <details>
      <summary>{t.details}</summary>
      {quotation}
    </details>
  );
}

function localizeTimes(text: string, language: Language): string {
  const style = { dateStyle: 'medium', timeStyle: 'medium' } as const;
  return text.replaceAll(isoTime, (time) => new Date(time).toLocaleString(language, style));
}
