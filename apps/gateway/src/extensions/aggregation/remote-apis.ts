import { type BeforeApplicationShutdown, Inject, Injectable } from '@nestjs/common';
import { type APIService, type RemoteVersion, resources } from '#api';
import { type DeepReadonly, isConditionTrue, jsonEquals } from '#machinery';
import { type GatewayConfig } from '../../config';
import { ResourceTable } from '../../core/resources/resource-table';
import { CONFIG } from '../../core/tokens';
import { Backends } from '../proxy/backends';
import { ExtensionServer } from './extension-server';

/** A group version that an extension API server serves. */
export interface RemoteApi {
  readonly apiService: DeepReadonly<APIService>;
  readonly server: ExtensionServer;
}

/**
 * The group versions with an APIService that names a Service, except for group versions of built-in resources, which the gateway
 * always serves itself.
 */
@Injectable()
export class RemoteApis implements BeforeApplicationShutdown {
  private readonly byName = new Map<string, RemoteApi>();
  /** The resources of each API in the form of aggregated discovery, while its server responds. */
  private readonly discovered = new Map<string, readonly object[]>();
  private readonly listeners = new Set<(names: readonly string[]) => void>();
  private described: readonly RemoteVersion[] | undefined;
  private readonly end: () => void;

  constructor(
    private readonly table: ResourceTable,
    private readonly backends: Backends,
    @Inject(CONFIG) private readonly config: GatewayConfig,
  ) {
    const { cache } = table.require(resources.apiServices);
    this.end = cache.subscribe({ onEvents: () => this.read(), onReset: () => this.read() });
  }

  get isEmpty(): boolean {
    return this.byName.size === 0;
  }

  get names(): Iterable<string> {
    return this.byName.keys();
  }

  /** @param name of the APIService: `v1beta1.metrics.k8s.io` */
  get(name: string): RemoteApi | undefined {
    return this.byName.get(name);
  }

  /** The API with a path: `/apis/<group>/<version>` or below it. */
  find(path: string): RemoteApi | undefined {
    if (this.byName.size === 0) return undefined;
    const [root, prefix, group = '', version = ''] = path.split('/', 4);
    return root === '' && prefix === 'apis' ? this.byName.get(`${version}.${group}`) : undefined;
  }

  /** For discovery. The array is the same until something changes. */
  get versions(): readonly RemoteVersion[] {
    return (this.described ??= [...this.byName].map(([name, { apiService }]) => {
      const { group = '', version = '', groupPriorityMinimum = 0, versionPriority = 0 } = apiService.spec ?? {};
      const found = isAvailable(apiService) ? this.discovered.get(name) : undefined;
      return { group, version, groupPriorityMinimum, versionPriority, ...(found && { resources: found }) };
    }));
  }

  /** @param found undefined if the server does not respond */
  describe(name: string, found: readonly object[] | undefined): void {
    if (jsonEquals(found, this.discovered.get(name))) return;
    if (found === undefined) this.discovered.delete(name);
    else this.discovered.set(name, found);
    this.described = undefined;
  }

  /** Calls the listener with the names of APIs that are new, removed, or served by another server than before. */
  onChange(listener: (names: readonly string[]) => void): void {
    this.listeners.add(listener);
  }

  beforeApplicationShutdown(): void {
    this.end();
    for (const { server } of this.byName.values()) server.close();
  }

  private read(): void {
    const { cache } = this.table.require(resources.apiServices);
    const seen = new Set<string>();
    const changed: string[] = [];
    for (const { object } of cache.range(cache.prefix)) {
      const apiService = object as DeepReadonly<APIService>;
      const { spec, metadata } = apiService;
      if (spec?.service === undefined || this.table.hasGroupVersion(spec.group ?? '', spec.version ?? '')) continue;
      const name = metadata?.name ?? '';
      seen.add(name);
      const known = this.byName.get(name);
      const isSameServer = known !== undefined && jsonEquals(known.apiService.spec, spec);
      if (!isSameServer) {
        known?.server.retire();
        changed.push(name);
      }
      const server = isSameServer
        ? known.server
        : new ExtensionServer(apiService, this.backends, this.config.frontProxy);
      this.byName.set(name, { apiService, server });
    }
    for (const [name, { server }] of this.byName) {
      if (seen.has(name)) continue;
      server.retire();
      this.byName.delete(name);
      this.discovered.delete(name);
      changed.push(name);
    }
    this.described = undefined;
    if (changed.length > 0) for (const listener of this.listeners) listener(changed);
  }
}

export function isAvailable({ status }: DeepReadonly<APIService>): boolean {
  return isConditionTrue(status, 'Available');
}
