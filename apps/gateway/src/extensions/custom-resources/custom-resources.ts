import { Inject, Injectable } from '@nestjs/common';
import { customResources, resources, storedVersion } from '#api';
import { jsonEquals } from '#machinery';
import { type Logger } from '#telemetry';
import { type CacheEvent } from '../../core/cache/resource-cache';
import { ResourceTable } from '../../core/resources/resource-table';
import { LOGGER } from '../../core/tokens';
import { WebhookCaller } from '../proxy/webhook-caller';
import type * as strategies from './custom-strategy';
import { type Crd, isTerminating } from './crd-status';

/** Loads the validation of custom resources on demand: most clusters have none. */
function loadStrategies(): typeof strategies {
  // Not `import()`: the tools disagree about the file extension that it needs for TypeScript sources.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./custom-strategy') as typeof strategies;
}

/** Keeps the resource table in step with the established CustomResourceDefinitions. */
@Injectable()
export class CustomResources {
  private readonly served = new Map<string, Crd>();

  /** @param webhooks calls the webhooks that convert objects between versions */
  constructor(
    private readonly table: ResourceTable,
    private readonly webhooks: WebhookCaller,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    const { cache } = table.require(resources.customResourceDefinitions);
    cache.subscribe({
      onEvents: (events) => events.forEach((event) => this.follow(event)),
      onReset: () => this.readAll(),
    });
  }

  private readAll(): void {
    const { cache } = this.table.require(resources.customResourceDefinitions);
    const found = [...cache.range(cache.prefix)].map(({ object }) => object as Crd);
    const names = new Set(found.map(({ metadata }) => metadata?.name));
    for (const name of this.served.keys()) if (!names.has(name)) this.remove(name);
    for (const crd of found) this.serve(crd);
  }

  private follow({ type, object }: CacheEvent): void {
    const crd = object.object as Crd;
    if (type === 'DELETED') this.remove(crd.metadata?.name ?? '');
    else this.serve(crd);
  }

  /** A CRD that cannot be served must not keep the API from starting, or it could never be deleted. */
  private serve(crd: Crd): void {
    const name = crd.metadata?.name ?? '';
    try {
      this.replace(name, crd);
    } catch (error) {
      this.logger.error({ err: error, name }, 'cannot serve a CRD; correct or delete it');
      this.remove(name);
    }
  }

  private replace(name: string, crd: Crd): void {
    const old = this.served.get(name);
    if (old !== undefined && isSame(old, crd)) return;
    const served = customResources(crd);
    const [first] = served;
    if (first === undefined) return;
    const stored = { ...first, version: storedVersion(crd).name };
    this.served.set(name, crd);
    const { customStrategy, VersionConversion } = loadStrategies();
    const conversions = new VersionConversion(crd, this.webhooks);
    this.table.replace(
      name,
      crd.spec.versions.flatMap((version) => {
        const resource = served.find((one) => one.version === version.name);
        if (resource === undefined) return [];
        const { typed: schema } = conversions.schemaOf(`${resource.group}/${resource.version}`);
        const conversion = conversions.to(resource, stored);
        return [
          {
            definition: resource,
            strategy: customStrategy({ custom: crd, version, resource, conversion }),
            schema,
          },
        ];
      }),
    );
  }

  private remove(name: string): void {
    if (this.served.delete(name)) this.table.replace(name, []);
  }
}

/** Whether two states of a CRD are served in the same way. */
function isSame(a: Crd, b: Crd): boolean {
  return (
    jsonEquals(a.spec, b.spec) &&
    jsonEquals(a.status?.acceptedNames, b.status?.acceptedNames) &&
    isTerminating(a) === isTerminating(b)
  );
}
