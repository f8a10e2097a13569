import { Inject, Injectable } from '@nestjs/common';
import { type EndpointSlice, resources, type Service } from '#api';
import { type DeepReadonly } from '#machinery';
import { canonicalIp, dnsAliasesAnnotation, serviceNameLabel } from '#network';
import { DEPENDENCIES, type DnsDependencies } from './config';

const BY_CLUSTER_IP = 'dns/cluster-ip';
const BY_ADDRESS = 'dns/address';
const BY_ALIAS = 'dns/alias';
const BY_SERVICE = 'dns/service';

/** Indexes use canonical text, since an IPv6 address can be written in several ways. */
function canonical(addresses: readonly string[]): string[] {
  return addresses.flatMap((address) => canonicalIp(address) ?? []);
}

/** The objects from which records are computed, in shared informers. */
@Injectable()
export class ClusterView {
  /** Whether the caches are complete. */
  isSynced = false;
  readonly synced: Promise<unknown>;
  private readonly namespaces;
  private readonly services;
  private readonly endpointSlices;

  constructor(@Inject(DEPENDENCIES) { informers, logger }: Pick<DnsDependencies, 'informers' | 'logger'>) {
    const namespaces = informers.informer(resources.namespaces);
    const services = informers.informer(resources.services);
    const slices = informers.informer(resources.endpointSlices);
    services.addIndex(BY_CLUSTER_IP, ({ spec }) =>
      canonical(spec?.clusterIPs ?? (spec?.clusterIP === undefined ? [] : [spec.clusterIP])),
    );
    services.addIndex(BY_ALIAS, ({ metadata }) =>
      (metadata?.annotations?.[dnsAliasesAnnotation]?.split(',') ?? []).map(
        (alias) => `${metadata?.namespace}/${alias.trim().toLowerCase()}`,
      ),
    );
    slices.addIndex(BY_ADDRESS, ({ endpoints }) => (endpoints ?? []).flatMap(({ addresses }) => canonical(addresses)));
    slices.addIndex(BY_SERVICE, ({ metadata }) => {
      const service = metadata?.labels?.[serviceNameLabel];
      return service === undefined ? [] : [`${metadata?.namespace}/${service}`];
    });
    this.namespaces = namespaces.lister;
    this.services = services.lister;
    this.endpointSlices = slices.lister;
    this.synced = Promise.all([namespaces, services, slices].map((informer) => informer.waitFor(0))).then(
      () => (this.isSynced = true),
      (error: unknown) => logger.debug({ err: error }, 'stopped before the informers had synced'),
    );
  }

  hasNamespace(name: string): boolean {
    return this.namespaces.get('', name) !== undefined;
  }

  service(namespace: string, name: string): DeepReadonly<Service> | undefined {
    return this.services.get(namespace, name);
  }

  /** @param alias in lower case */
  servicesByAlias(namespace: string, alias: string): readonly DeepReadonly<Service>[] {
    return this.services.byIndex(BY_ALIAS, `${namespace}/${alias}`);
  }

  slices(namespace: string, service: string): readonly DeepReadonly<EndpointSlice>[] {
    return this.endpointSlices.byIndex(BY_SERVICE, `${namespace}/${service}`);
  }

  /** @param ip in canonical form; see `canonicalIp` */
  servicesByClusterIp(ip: string): readonly DeepReadonly<Service>[] {
    return this.services.byIndex(BY_CLUSTER_IP, ip);
  }

  slicesByAddress(ip: string): readonly DeepReadonly<EndpointSlice>[] {
    return this.endpointSlices.byIndex(BY_ADDRESS, ip);
  }
}
