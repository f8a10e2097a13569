import { Icon, isPartlyReady, Section, Status, statusTone } from '../components';
import { defineMessages, useMessages } from '../i18n';
import { type KubernetesObject, type ResourceType } from '../kubernetes';
import { Link } from '../router';
import { type RelatedGroup } from './related-object';
import { useRelated } from './use-related';

const messages = defineMessages({
  en: { title: 'Related objects', uses: 'Uses', all: (count: number) => `Show all ${count.toLocaleString()}` },
  zh: { title: '相关对象', uses: '使用', all: (count) => `显示全部 ${count.toLocaleString()} 个` },
});

const shownObjects = 5;

export function Relations({ type, object }: { type: ResourceType; object: KubernetesObject }) {
  const t = useMessages(messages);
  const { steps, uses } = useRelated(type, object);
  if (steps.length < 2 && uses.length === 0) return undefined;
  return (
    <Section title={t.title}>
      <ol className="relations">
        {steps.map((groups, index) => (
          <li key={index}>
            <div className="relation-step">
              {groups.map((group) => (
                <Group key={group.kind} group={group} />
              ))}
            </div>
            {index < steps.length - 1 && <Icon name="chevron-right" />}
          </li>
        ))}
      </ol>
      {uses.length > 0 && (
        <div className="uses">
          <span className="muted">{t.uses}</span>
          {uses.flatMap(({ kind, objects }) =>
            objects.map(({ name, path = '' }) => (
              <span key={path}>
                <span className="muted">{kind}</span> <Link to={path}>{name}</Link>
              </span>
            )),
          )}
        </div>
      )}
    </Section>
  );
}

function Group({ group: { kind, kinds, objects, path, isSelf } }: { group: RelatedGroup }) {
  const t = useMessages(messages);
  // Those with a problem first.
  const ordered = [...objects].sort((a, b) => Number(isFine(a.status)) - Number(isFine(b.status)));
  return (
    <div className={isSelf ? 'relation self' : 'relation'}>
      <h3>{objects.length === 1 ? kind : kinds}</h3>
      <ul>
        {ordered.slice(0, shownObjects).map(({ name, path: target, status }) => (
          <li key={name}>
            {isSelf ? <span aria-current="true">{name}</span> : target ? <Link to={target}>{name}</Link> : name}
            {status && !isFine(status) && (
              <Status tone={isPartlyReady(status) ? 'progress' : statusTone(status)}>{status}</Status>
            )}
          </li>
        ))}
      </ul>
      {objects.length > shownObjects && path && <Link to={path}>{t.all(objects.length)}</Link>}
      {objects.length > shownObjects && !path && <span className="muted">+{objects.length - shownObjects}</span>}
    </div>
  );
}

const isFine = (status: string | undefined) =>
  !status ||
  /^(Running|Completed|Complete|Ready|Active)$/.test(status) ||
  (/^\d/.test(status) && !isPartlyReady(status));
