import { type EndpointSlice, resources } from '#api';
import { type CacheView, type Informer, type Watches } from '#controller';
import { type Stored, formatKey, parseKey } from '#machinery';
import { labels } from '../well-known';

const BY_SERVICE = 'slices by service';

/** The slices of one manager, by Service. */
export class SliceIndex {
  private readonly informer: Informer<EndpointSlice>;

  /** Enqueues the Service for every change of its slices, since another client may have made it. */
  constructor(
    watches: Watches,
    private readonly manager: string,
  ) {
    this.informer = watches.mapped(resources.endpointSlices, (slice, old) =>
      [slice, old].flatMap((state) => (state !== undefined && this.isOurs(state) ? serviceOf(state) : [])),
    );
    this.informer.addIndex(BY_SERVICE, serviceOf);
  }

  /** The slices of a Service that are not being deleted. @param key of the Service */
  of(key: string): Stored<EndpointSlice>[] {
    return this.all(key).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  }

  /** The view that `Expectations` compares with the last writes. */
  view(key: string): CacheView {
    return {
      revision: this.informer.revision(),
      isGone: (uid) => !this.of(key).some(({ metadata }) => metadata.uid === uid),
    };
  }

  private all(key: string): Stored<EndpointSlice>[] {
    const { namespace, name } = parseKey(key);
    return this.informer.lister.byIndex(BY_SERVICE, formatKey(namespace, name)).filter((slice) => this.isOurs(slice));
  }

  private isOurs({ metadata }: Stored<EndpointSlice>): boolean {
    return metadata.labels?.[labels.sliceManagedBy] === this.manager;
  }
}

function serviceOf({ metadata }: Stored<EndpointSlice>): string[] {
  const service = metadata.labels?.[labels.serviceName];
  return service === undefined || service === '' ? [] : [formatKey(metadata.namespace ?? '', service)];
}
