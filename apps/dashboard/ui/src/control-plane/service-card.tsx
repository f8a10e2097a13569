import type { Figures, Health, Replica, Service } from '../../../src/control-plane/model';
import { Status, type Tone } from '../components';
import { useMessages } from '../i18n';
import { countMessages, formatFigure } from './figures';
import { messages } from './messages';

const tones: Record<Health, Tone> = { working: 'success', degraded: 'progress', down: 'danger', unknown: 'neutral' };

/** A service with its replicas. */
export function ServiceCard({ service }: { service: Service }) {
  const t = useMessages(messages);
  const { name, health, replicas, lacksLeader, detail } = service;
  return (
    <article className={`plane-service ${health}`} aria-label={name}>
      <header>
        <h3>
          <Status tone={tones[health]}>{name}</Status>
        </h3>
        <span className={health === 'working' ? 'visually-hidden' : 'plane-health'}>{t[health]}</span>
      </header>
      {lacksLeader && <p className="plane-detail">{t.noLeader}</p>}
      {detail && <Detail text={detail} />}
      <ul>
        {replicas.map((replica, index) => (
          <ReplicaRow key={index} replica={replica} leaderLabel={name === 'gateway' ? t.publisher : t.leader} />
        ))}
      </ul>
      <FigureList figures={service} />
    </article>
  );
}

/** A broker stands alone on the bus, without a card around all of them. */
export function BrokerCard({ broker }: { broker: Replica }) {
  const t = useMessages(messages);
  return (
    <article className={`plane-service ${broker.health}`} aria-label={broker.name}>
      <ul>
        <ReplicaRow replica={broker} />
      </ul>
      <span className="plane-rate">{t.perSecond(formatFigure(countMessages(broker)))}</span>
    </article>
  );
}

function ReplicaRow({ replica, leaderLabel }: { replica: Replica; leaderLabel?: string }) {
  const t = useMessages(messages);
  const { name, health, isLeading, version, detail } = replica;
  const hasResponded = health === 'working' || health === 'degraded';
  const state = health === 'down' ? t.replicaDown : t[health];
  return (
    <li>
      <div className="plane-replica" title={name}>
        <Status tone={tones[health]}>{name || (hasResponded ? t.inProcess : t.replica)}</Status>
        {isLeading && <span className="plane-leader">{leaderLabel}</span>}
        <span className={health === 'working' ? 'visually-hidden' : 'plane-version'}>{state}</span>
        {health === 'working' && <span className="plane-version">{version ?? '–'}</span>}
      </div>
      {detail && <Detail text={detail} />}
    </li>
  );
}

/** Components report their errors in English. */
function Detail({ text }: { text: string }) {
  return (
    <p className="plane-detail" lang="en" title={text}>
      {text}
    </p>
  );
}

function FigureList({ figures }: { figures: Figures }) {
  const t = useMessages(messages);
  const rows = [
    [t.queue, figures.queued],
    [t.lag, figures.lag],
    [t.messages, countMessages(figures)],
  ] as const;
  return (
    <dl className="plane-figures">
      {rows.map(([label, value]) => (
        <div key={label}>
          <dt>{label}</dt>
          <dd>{formatFigure(value)}</dd>
        </div>
      ))}
    </dl>
  );
}
