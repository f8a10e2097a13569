import { type DeepReadonly, keyOf } from '#machinery';
import { httpPort, httpsPort } from '../ports';
import { type Outcome } from './conditions';
import { certificatesOf, clientAuthenticationOf } from './listener-references';
import { type Gateway, gatewayGroup, type GatewayListener, type ListenerSet } from './types';
import { type ListenerParent, type ListenerState, type ListenerContext } from './listener-state';

interface Protocol {
  readonly kinds: readonly string[];
  /** Listeners can share a port if their protocols have the same one. */
  readonly layer: 'http' | 'tls' | 'tcp' | 'udp';
}

const protocols: Readonly<Record<string, Protocol>> = {
  HTTP: { kinds: ['HTTPRoute', 'GRPCRoute'], layer: 'http' },
  HTTPS: { kinds: ['HTTPRoute', 'GRPCRoute'], layer: 'tls' },
  TLS: { kinds: ['TLSRoute'], layer: 'tls' },
  TCP: { kinds: ['TCPRoute'], layer: 'tcp' },
  UDP: { kinds: ['UDPRoute'], layer: 'udp' },
};

/**
 * Checks the listeners of all Gateways, the oldest first.
 * @param setsOf the ListenerSets that a Gateway allows, in the order of their precedence
 */
export function listenerStates(
  gateways: readonly DeepReadonly<Gateway>[],
  setsOf: (gateway: DeepReadonly<Gateway>) => readonly DeepReadonly<ListenerSet>[],
  context: ListenerContext,
): readonly ListenerState[] {
  /** What ports are used for, as of `placeOf`. Without an address: the ports that all Gateways share. */
  const ports = new Map<string, Protocol['layer']>([
    [`:${httpPort}`, 'http'],
    [`:${httpsPort}`, 'tls'],
  ]);
  const states: ListenerState[] = [];
  for (const gateway of gateways) {
    const parents: readonly ListenerParent[] = [
      { kind: 'Gateway', namespace: gateway.metadata?.namespace ?? '', object: gateway },
      ...setsOf(gateway).map((object) => ({
        kind: 'ListenerSet' as const,
        namespace: object.metadata?.namespace ?? '',
        object,
      })),
    ];
    for (const parent of parents) {
      for (const listener of parent.object.spec.listeners) {
        states.push(stateOf(gateway, parent, listener, states, ports, context));
      }
    }
  }
  return states;
}

function stateOf(
  gateway: DeepReadonly<Gateway>,
  parent: ListenerParent,
  listener: GatewayListener,
  others: readonly ListenerState[],
  ports: Map<string, Protocol['layer']>,
  context: ListenerContext,
): ListenerState {
  const addresses = context.addresses.get(keyOf(gateway)) ?? { own: [] };
  const base = { gateway, parent, addresses, listener, attached: new Set<string>() };
  const none = { ...base, certificates: [], supportedKinds: [] };
  const refusal = parametersProblem(gateway) ?? addresses.rejected;
  if (refusal !== undefined) return { ...none, rejected: refusal };
  const protocol = protocols[listener.protocol];
  if (protocol === undefined) {
    const message = `${listener.protocol} is not supported: use ${Object.keys(protocols).join(', ')}`;
    return { ...none, rejected: { reason: 'UnsupportedProtocol', message } };
  }
  if (listener.protocol === 'HTTPS' && listener.tls?.mode === 'Passthrough') {
    const message = 'HTTPS needs the TLS mode Terminate';
    return { ...none, rejected: { reason: 'UnsupportedValue', message } };
  }
  const conflict = conflictOf(base, protocol, others);
  if (conflict !== undefined) return { ...none, conflict, rejected: conflict };
  const common = { ...none, ...allowedKinds(listener, protocol) };
  const unavailable = (cause: string): Outcome => ({
    reason: 'PortUnavailable',
    message: `port ${listener.port} cannot be used: ${cause}`,
  });
  const place = placeOf(common);
  const layer = ports.get(place);
  const isShared = protocol.layer === 'http' || protocol.layer === 'tls';
  if (layer !== undefined && (layer !== protocol.layer || !isShared)) {
    return { ...common, rejected: unavailable('it is in use with another protocol or by another Gateway') };
  }
  ports.set(place, protocol.layer);
  const cause = context.failedPorts.get(isDatagram(listener) ? `${listener.port}/udp` : listener.port);
  return {
    ...common,
    ...(terminatesTls(listener) ? certificatesOf(parent, listener, context) : {}),
    ...(listener.protocol === 'HTTPS' ? clientAuthenticationOf(gateway, listener, context) : {}),
    ...(cause === undefined ? {} : { failure: unavailable(cause) }),
  };
}

/** Why a listener cannot be used beside the former ones of its Gateway. */
function conflictOf(
  { gateway, listener }: Pick<ListenerState, 'gateway' | 'listener'>,
  { layer }: Protocol,
  others: readonly ListenerState[],
): Outcome | undefined {
  const { port, hostname = '' } = listener;
  const neighbours = others.filter(
    (one) =>
      one.gateway === gateway &&
      one.rejected === undefined &&
      one.listener.port === port &&
      isDatagram(one.listener) === isDatagram(listener),
  );
  if (neighbours.some((one) => protocols[one.listener.protocol]?.layer !== layer)) {
    return { reason: 'ProtocolConflict', message: `another listener has port ${port} with another protocol` };
  }
  if (neighbours.some((one) => (one.listener.hostname ?? '') === hostname)) {
    return { reason: 'HostnameConflict', message: `another listener has the same port and hostname` };
  }
  return undefined;
}

/** Listeners with the same place share a port of the same addresses. */
export function placeOf({ addresses, listener }: Pick<ListenerState, 'addresses' | 'listener'>): string {
  return `${addresses.own.join()}:${listener.port}${isDatagram(listener) ? '/udp' : ''}`;
}

export function isDatagram({ protocol }: GatewayListener): boolean {
  return protocol === 'UDP';
}

export function terminatesTls({ protocol, tls }: GatewayListener): boolean {
  return protocol === 'HTTPS' || (protocol === 'TLS' && tls?.mode !== 'Passthrough');
}

/** Why a Gateway is not accepted. There is no kind of parameters for Gateways. */
export function parametersProblem({ spec }: DeepReadonly<Gateway>): Outcome | undefined {
  const reference = spec.infrastructure?.parametersRef;
  if (reference === undefined) return undefined;
  const message = `infrastructure.parametersRef: the kind ${reference.kind} is not supported`;
  return { reason: 'InvalidParameters', message };
}

function allowedKinds(
  { allowedRoutes }: GatewayListener,
  { kinds: own }: Protocol,
): Pick<ListenerState, 'supportedKinds' | 'unresolved'> {
  const kinds = allowedRoutes?.kinds ?? [];
  if (kinds.length === 0) return { supportedKinds: own };
  const isSupported = ({ group = gatewayGroup, kind }: { group?: string; kind: string }): boolean =>
    group === gatewayGroup && own.includes(kind);
  const wrong = kinds.find((kind) => !isSupported(kind));
  const supportedKinds = kinds.filter(isSupported).map(({ kind }) => kind);
  if (wrong === undefined) return { supportedKinds };
  return {
    supportedKinds,
    unresolved: { reason: 'InvalidRouteKinds', message: `routes of the kind ${wrong.kind} are not supported` },
  };
}

/** The key of the object that declares a listener: `Gateway/namespace/name`. */
export function parentKey({ kind, object }: ListenerParent): string {
  return `${kind}/${keyOf(object)}`;
}
