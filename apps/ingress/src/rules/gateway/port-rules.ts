import { getOrCreate } from '#machinery';
import {
  type Certificate,
  type ClientAuthentication,
  type DatagramListener,
  type Listener,
  type Route,
  type VirtualHost,
} from '../../table/routing-table';
import { covers } from './hostnames';
import { isDatagram, terminatesTls } from './listeners';
import { type ListenerState } from './listener-state';
import { bySpecificity } from './route-rules';
import { type GatewayListener } from './types';

/** The routes of all listeners that share a port of the same addresses. */
export class PortRules {
  private readonly hosts = new Map<string, Route[]>();
  /** For TLSRoutes: by whether the port ends TLS. */
  private readonly streams = { passed: new Map<string, Route[]>(), ended: new Map<string, Route[]>() };
  /** For TCP and UDP. */
  private any: Route | undefined;

  /** @param states of the listeners, at least one */
  constructor(private readonly states: readonly ListenerState[]) {
    // A listener without routes for a host also keeps the others of its Gateway from serving it.
    for (const state of states) if (this.siblings(state).length > 0) this.routesOf(state, hostOf(state));
  }

  /**
   * Adds routes for a host that the listener accepts, unless a more specific listener of its Gateway is responsible for the host. Without a
   * certificate a listener for HTTPS has no routes.
   */
  add(state: ListenerState, host: string, routes: readonly Route[]): void {
    if (terminatesTls(state.listener) && state.certificates.length === 0) return;
    if (takesAny(state.listener)) {
      this.any ??= routes[0];
      return;
    }
    const own = hostOf(state);
    const isOfOther = this.siblings(state).some((sibling) => {
      const other = hostOf(sibling);
      return other !== own && covers(own, other) && covers(other, host);
    });
    if (!isOfOther) this.routesOf(state, host).push(...routes);
  }

  listeners(): readonly Listener[] {
    if (this.isDatagram) return [];
    if (this.any !== undefined) return this.forAddresses({ port: this.port, hosts: [], connections: this.any });
    const served = this.states.filter(({ listener }) => !takesAny(listener));
    if (served.length === 0) return [];
    const names = new Set(served.filter((state) => !isStream(state)).map(hostOf));
    const isTls = served.some(({ listener }) => terminatesTls(listener));
    const authentication = clientAuthentication(served);
    const streams = [
      ...virtualHosts(this.streams.passed),
      ...virtualHosts(this.streams.ended).map((host) => ({ ...host, terminatesTls: true })),
    ];
    return this.forAddresses({
      port: this.port,
      hosts: virtualHosts(this.hosts),
      ...(served.some(isStream) ? { streams } : {}),
      ...(isTls ? { certificates: this.certificates } : {}),
      ...(isTls && (names.size > 1 || authentication.length > 0) ? { serverNames: [...names] } : {}),
      ...(authentication.length > 0 ? { clientAuthentication: authentication } : {}),
    });
  }

  datagramListeners(): readonly DatagramListener[] {
    return this.isDatagram && this.any !== undefined ? this.forAddresses({ port: this.port, route: this.any }) : [];
  }

  private get port(): number {
    return this.states[0]?.listener.port ?? 0;
  }

  private get isDatagram(): boolean {
    return this.states.some(({ listener }) => isDatagram(listener));
  }

  private forAddresses<T extends object>(listener: T): readonly (T & { readonly address?: string })[] {
    const { own = [] } = this.states[0]?.addresses ?? {};
    return own.length === 0 ? [listener] : own.map((address) => ({ ...listener, address }));
  }

  private get certificates(): readonly Certificate[] {
    return this.states.flatMap(({ certificates }) => certificates);
  }

  private siblings(state: ListenerState): readonly ListenerState[] {
    return this.states.filter((one) => one !== state && one.gateway === state.gateway);
  }

  private routesOf(state: ListenerState, host: string): Route[] {
    const streams = terminatesTls(state.listener) ? this.streams.ended : this.streams.passed;
    const hosts = isStream(state) ? streams : this.hosts;
    return getOrCreate(hosts, host, () => []);
  }
}

function isStream({ listener }: ListenerState): boolean {
  return listener.protocol === 'TLS';
}

/** Whether the listener forwards whatever clients send. */
function takesAny({ protocol }: GatewayListener): boolean {
  return protocol === 'TCP' || protocol === 'UDP';
}

/**
 * Names the hosts without authentication, too, so that a wildcard of the same Gateway does not apply to them. What another Gateway demands for a
 * host applies to all: otherwise anyone could disable it with a listener for that host.
 */
function clientAuthentication(states: readonly ListenerState[]): readonly ClientAuthentication[] {
  if (states.every(({ caBundlePem }) => caBundlePem === undefined)) return [];
  const byHost = new Map<string, ClientAuthentication>();
  for (const state of states) {
    const host = hostOf(state);
    if (byHost.has(host)) continue;
    const others = states.filter((one) => one.gateway !== state.gateway && covers(hostOf(one), host));
    const demanded = [state, ...others].flatMap(({ caBundlePem }) => caBundlePem ?? []);
    // Empty: the certificate is optional.
    const caBundlePem = demanded.find((pem) => pem !== '') ?? demanded[0];
    byHost.set(host, { hosts: [host], ...(caBundlePem === undefined ? {} : { caBundlePem }) });
  }
  return [...byHost.values()];
}

function virtualHosts(hosts: ReadonlyMap<string, Route[]>): readonly VirtualHost[] {
  return [...hosts].map(([name, routes]) => ({ name, matchesSubdomains: true, routes: routes.sort(bySpecificity) }));
}

function hostOf({ listener }: ListenerState): string {
  return listener.hostname === undefined || listener.hostname === '' ? '*' : listener.hostname;
}
