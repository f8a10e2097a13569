import { type ReactNode } from 'react';
import type { ControlPlane, Service } from '../../../src/control-plane/model';
import { Icon, type IconName } from '../components';
import { useMessages } from '../i18n';
import { formatFigure, sumKnown } from './figures';
import { messages } from './messages';
import { BrokerCard, ServiceCard } from './service-card';

type Place = 'clients' | 'api' | 'store' | 'bus' | 'controllers' | 'nodes' | 'addOns';

const places: Partial<Record<string, Place>> = {
  'load-balancer': 'clients',
  gateway: 'api',
  store: 'store',
  broker: 'bus',
  scheduler: 'controllers',
  autoscaler: 'controllers',
  'node-agent': 'nodes',
};

const findPlace = ({ name }: Service): Place =>
  places[name] ?? (name.endsWith('-controller') ? 'controllers' : 'addOns');

/** Draws the control plane: clients, gateways and the store above the bus, and nodes, controllers and other services below it. */
export function Diagram({ plane }: { plane: ControlPlane }) {
  const t = useMessages(messages);
  const { otherNodes, writes } = plane;
  const at = (place: Place) => plane.services.filter((service) => findPlace(service) === place);
  const cards = (place: Place) => at(place).map((service) => <ServiceCard key={service.name} service={service} />);
  const brokers = at('bus').flatMap(({ replicas }) => replicas);
  return (
    <div className="plane">
      <Zone place="clients" icon="user">
        <p className="muted small">{t.clientKinds}</p>
        {cards('clients')}
      </Zone>
      <div className="plane-link across to-api">
        <Wire />
      </div>
      <Zone place="api" icon="network">
        {cards('api')}
      </Zone>
      <div className="plane-link across to-store">
        <Wire rate={writes}>{t.writes(formatFigure(writes))}</Wire>
      </div>
      <Zone place="store" icon="disk">
        {cards('store')}
      </Zone>

      <BusLink place="api" services={at('api')} />
      <Zone place="bus" icon="layers">
        {brokers.length === 0 && <p className="muted">{t.inMemory}</p>}
        {brokers.map((broker) => (
          <BrokerCard key={broker.name} broker={broker} />
        ))}
      </Zone>

      <BusLink place="controllers" services={at('controllers')} />
      <Zone place="controllers" icon="settings">
        {cards('controllers')}
      </Zone>
      <BusLink place="nodes" services={at('nodes')} />
      <Zone place="nodes" icon="server">
        {at('nodes').length === 0 && <p className="muted">{t.noNodes}</p>}
        {cards('nodes')}
        {otherNodes.total > 0 && <p className="muted">{t.otherNodes(otherNodes.ready, otherNodes.total)}</p>}
      </Zone>
      <BusLink place="addOns" services={at('addOns')} />
      <Zone place="addOns" icon="box">
        {cards('addOns')}
      </Zone>
    </div>
  );
}

function Zone({ place, icon, children }: { place: Place; icon: IconName; children: ReactNode }) {
  const t = useMessages(messages);
  return (
    <section className={`plane-zone at-${place}`} aria-labelledby={`plane-${place}`}>
      <h2 id={`plane-${place}`}>
        <Icon name={icon} />
        {t[place]}
      </h2>
      <div className="plane-cards">{children}</div>
    </section>
  );
}

/** The messages between the services of a zone and the bus. The gateways are above the bus, and the others below it. */
function BusLink({ place, services }: { place: Place; services: readonly Service[] }) {
  const t = useMessages(messages);
  const ends = `${t[place]} – ${t.bus}`;
  const directions = [
    { label: t.toBus, rate: sumKnown(services.map(({ sent }) => sent)), isUpward: place !== 'api' },
    { label: t.fromBus, rate: sumKnown(services.map(({ received }) => received)), isUpward: place === 'api' },
  ];
  return (
    <div className={`plane-link with-bus of-${place}`} role="group" aria-label={ends}>
      <span className="plane-ends" aria-hidden="true">
        {ends}
      </span>
      {directions.map(({ label, rate, isUpward }) => (
        <Wire key={label} rate={rate} isUpward={isUpward}>
          {t.perSecond(formatFigure(rate))}
          <span className="visually-hidden"> {label}</span>
        </Wire>
      ))}
    </div>
  );
}

/** An arrow whose dashes move faster with more traffic. It stands still without traffic, and if the rate is unknown. */
function Wire({ rate = 0, isUpward, children }: { rate?: number; isUpward?: boolean; children?: ReactNode }) {
  const pace = rate === 0 ? '' : rate < 100 ? 'flowing' : 'flowing busy';
  return (
    <span className={`plane-wire ${pace} ${isUpward ? 'upward' : ''}`}>
      <span className="plane-arrow" aria-hidden="true" />
      {children && <span className="plane-rate">{children}</span>}
    </span>
  );
}
