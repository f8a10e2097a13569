import { type BeforeApplicationShutdown, Inject, Injectable, type OnApplicationBootstrap } from '@nestjs/common';
import { type APIService, type EndpointSlice, type ResourceDefinition, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import { WorkQueue } from '#controller';
import {
  type Clock,
  type DeepReadonly,
  findCondition,
  hasReason,
  type KubernetesObject,
  withCondition,
} from '#machinery';
import { serviceNameLabel } from '#network';
import { type Logger } from '#telemetry';
import { type CacheEvent } from '../../core/cache/resource-cache';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLIENT, CLOCK, LOGGER, RANDOM } from '../../core/tokens';
import { checkDiscovery, type DiscoveryCheck } from './discovery-check';
import { AggregationMetrics } from './metrics';
import { isAvailable, type RemoteApi, RemoteApis } from './remote-apis';
import { type Availability, checkService } from './service-check';

/** A server may become unreachable without any change in the cluster. */
const recheckMs = 30_000;
const workers = 4;

/**
 * Checks whether extension API servers answer, and reports it in the condition `Available` of their APIServices. As
 * upstream, every gateway does this, because each needs the resources for its discovery documents.
 */
@Injectable()
export class AvailabilityController implements OnApplicationBootstrap, BeforeApplicationShutdown {
  private readonly queue: WorkQueue;
  private readonly ends: (() => void)[] = [];
  private readonly running: Promise<void>[] = [];

  constructor(
    private readonly apis: RemoteApis,
    private readonly table: ResourceTable,
    private readonly metrics: AggregationMetrics,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(RANDOM) random: () => number,
  ) {
    this.queue = new WorkQueue({ clock, random, maxDelayMs: recheckMs });
  }

  /** Checks begin with the first APIService that names a Service. */
  onApplicationBootstrap(): void {
    this.start();
    this.apis.onChange(() => this.start());
  }

  /** Resolves when running checks have ended. They end at once, since `RemoteApis` closes their connections. */
  async beforeApplicationShutdown(): Promise<void> {
    for (const end of this.ends) end();
    this.queue.close();
    await Promise.all(this.running);
  }

  private start(): void {
    const { apis } = this;
    if (apis.isEmpty || this.running.length > 0) return;
    this.follow(resources.services, ({ metadata }) => metadata?.name);
    this.follow(resources.endpointSlices, ({ metadata }) => metadata?.labels?.[serviceNameLabel]);
    apis.onChange((names) => names.forEach((name) => this.queue.add(name)));
    for (const name of apis.names) this.queue.add(name);
    for (let worker = 0; worker < workers; worker++) this.running.push(this.work());
  }

  /** Checks an API again when its Service or the Service's endpoints change. */
  private follow(
    definition: ResourceDefinition,
    serviceOf: (object: DeepReadonly<KubernetesObject>) => string | undefined,
  ): void {
    const { apis, table } = this;
    const onEvents = (events: readonly CacheEvent[]): void => {
      const changed = new Set(events.map(({ object: { object } }) => serviceKey(object, serviceOf(object))));
      for (const name of apis.names) {
        const { namespace = '', name: service = '' } = apis.get(name)?.apiService.spec?.service ?? {};
        if (changed.has(`${namespace}/${service}`)) this.queue.add(name);
      }
    };
    const onReset = (): void => [...apis.names].forEach((name) => this.queue.add(name));
    this.ends.push(table.require(definition).cache.subscribe({ onEvents, onReset }));
  }

  private async work(): Promise<void> {
    for (let name = await this.queue.take(); name !== undefined; name = await this.queue.take()) {
      try {
        if (await this.check(name)) this.queue.forget(name);
        else this.queue.addRateLimited(name);
      } catch (error) {
        const isExpected = hasReason(error, 'Conflict') || hasReason(error, 'NotFound');
        if (!isExpected) this.logger.warn({ err: error, name }, 'status of an APIService not written');
        this.queue.addRateLimited(name);
      } finally {
        this.queue.done(name);
      }
    }
  }

  /** @returns false to check again soon */
  private async check(name: string): Promise<boolean> {
    const { apis } = this;
    const api = apis.get(name);
    if (api === undefined) return true;
    const { availability, resources: found } = await this.ask(api);
    const current = apis.get(name);
    // The APIService has changed meanwhile, and is in the queue again.
    if (current?.server !== api.server) return true;
    apis.describe(name, found);
    await this.report(current.apiService, availability);
    this.queue.addAfter(name, recheckMs);
    return availability.reason !== 'FailedDiscoveryCheck';
  }

  private async ask(api: RemoteApi): Promise<DiscoveryCheck> {
    const { table } = this;
    const reference = api.apiService.spec?.service ?? {};
    const { namespace = '', name = '' } = reference;
    const services = table.require(resources.services);
    const service: DeepReadonly<Service> | undefined = services.cache.get(services.key(namespace, name))?.object;
    const slices = table.require(resources.endpointSlices);
    const own = [...slices.cache.range(slices.keyPrefix(namespace))]
      .map(({ object }) => object as DeepReadonly<EndpointSlice>)
      .filter(({ metadata }) => metadata?.labels?.[serviceNameLabel] === name);
    const problem = checkService(reference, service, own);
    return problem === undefined ? checkDiscovery(api) : { availability: problem };
  }

  /** Writes the condition if it has changed. */
  private async report(apiService: DeepReadonly<APIService>, availability: Availability): Promise<void> {
    const { client, clock, metrics } = this;
    const old = findCondition(apiService.status, 'Available');
    const { status, reason, message } = availability;
    if (old?.status === status && old.reason === reason && old.message === message) return;
    const conditions = withCondition(apiService.status, { type: 'Available', ...availability }, clock.now());
    const written = { ...apiService, status: { ...apiService.status, conditions } };
    await client.update(resources.apiServices, written, { subresource: 'status' });
    if (isAvailable(apiService) && status !== 'True') metrics.lost(apiService.metadata?.name ?? '', reason);
  }
}

function serviceKey({ metadata }: DeepReadonly<KubernetesObject>, service = ''): string {
  return `${metadata?.namespace ?? ''}/${service}`;
}
