import { Inject, Injectable } from '@nestjs/common';
import { ipFamily } from '#network';
import { ClusterView } from './cluster-view';
import { CONFIG, DEPENDENCIES, type DnsConfig, type DnsDependencies, ZONE } from './config';
import { chain, type DnsResponse, type DnsRequest, type Handler } from './handler';
import { cache } from './handlers/cache';
import { ednsVersion } from './handlers/edns-version';
import { forward } from './handlers/forward';
import { hostNames } from './handlers/host-names';
import { internetOnly } from './handlers/internet-only';
import { kubernetes } from './handlers/kubernetes';
import { DnsMetrics } from './metrics';
import { watchedResolvConf } from './resolv-conf';
import { resolveAddresses } from './resolve-addresses';
import { createUpstream, type UpstreamAddress } from './upstream';

/** The chain of handlers. Until the informers have synced, queries for the zone get SERVFAIL, which clients retry. */
@Injectable()
export class Resolver {
  /** Where the server listens, with the actual ports. */
  readonly ownAddresses: UpstreamAddress[] = [];
  readonly resolve: (request: DnsRequest) => Promise<DnsResponse>;

  constructor(
    @Inject(CONFIG) config: DnsConfig,
    @Inject(ZONE) zone: string,
    @Inject(DEPENDENCIES) { clock, random, logger }: DnsDependencies,
    view: ClusterView,
    metrics: DnsMetrics,
  ) {
    const named = config.upstreams;
    const fromHost = watchedResolvConf(config.resolvConf ?? '/etc/resolv.conf', clock, logger);
    // The host's resolv.conf may name this very server, which must not forward to itself.
    const isSelf = (one: UpstreamAddress): boolean =>
      this.ownAddresses.some(
        ({ address, port }) => port === one.port && (address === one.address || address === '0.0.0.0'),
      );
    const upstreams = async (): Promise<ReturnType<typeof createUpstream>[]> =>
      (named ?? (await fromHost())).filter((one) => !isSelf(one)).map((one) => createUpstream(one, clock));

    const forwarding: readonly Handler[] = [
      ...(config.hostAddress === undefined ? [] : [hostNames(config.hostAddress, config.ttl ?? 5)]),
      cache({
        maxEntries: 4096,
        maxTtl: 30,
        monotonic: () => clock.monotonic(),
        onLookup: (isHit) => metrics.cacheLookup(isHit),
      }),
      forward({ upstreams, clock, maxExchanges: 1000, maxWaiting: 2000, maxWaitingPerSource: 500 }),
    ];
    // In the order in which a query passes through them.
    const handlers: readonly Handler[] = [
      ednsVersion,
      internetOnly,
      kubernetes({
        zone,
        ttl: config.ttl ?? 5,
        nameServerAddresses: config.listen
          .map(({ address }) => address)
          .filter((address) => ipFamily(address) !== undefined),
        view,
        resolve: (name, type, source) => resolveAddresses(chain(forwarding), name, type, source),
        now: () => Math.floor(clock.now() / 1000),
        random,
      }),
      ...forwarding,
    ];

    this.resolve = chain(handlers);
  }
}
