import { type BeforeApplicationShutdown, Inject, type OnApplicationBootstrap } from '@nestjs/common';
import { type ResourceDefinition } from '#api';
import { type ObjectClient } from '#client';
import { WorkQueue } from '#controller';
import { type Clock, type DeepReadonly, hasReason, type KubernetesObject } from '#machinery';
import { type Logger } from '#telemetry';
import { CLIENT, CLOCK, LOGGER, RANDOM } from '../tokens';
import { ResourceTable } from './resource-table';

const maxDelayMs = 10_000;

/**
 * Reconciles the objects of a cluster-scoped resource, one at a time, as the gateway's cache shows them. As upstream, every gateway does
 * this. Their writes carry the revision that they have seen, so that only one succeeds.
 */
export abstract class ResourceController<T extends KubernetesObject>
  implements OnApplicationBootstrap, BeforeApplicationShutdown
{
  @Inject(ResourceTable) protected readonly table!: ResourceTable;
  @Inject(CLIENT) protected readonly client!: ObjectClient;
  @Inject(CLOCK) protected readonly clock!: Clock;
  @Inject(RANDOM) private readonly random!: () => number;
  @Inject(LOGGER) private readonly logger!: Logger;

  protected abstract readonly resource: ResourceDefinition;
  private queue: WorkQueue | undefined;
  private end: (() => void) | undefined;
  private running: Promise<void> = Promise.resolve();

  onApplicationBootstrap(): void {
    const queue = new WorkQueue({ clock: this.clock, random: this.random, maxDelayMs });
    this.queue = queue;
    const addAll = (): void => {
      for (const { metadata } of this.all()) queue.add(metadata?.name ?? '');
    };
    this.end = this.table.require(this.resource).cache.subscribe({
      onEvents: (events) => {
        for (const { object } of events) queue.add(object.object.metadata?.name ?? '');
        for (const name of this.dependents()) queue.add(name);
      },
      onReset: addAll,
    });
    this.start(addAll);
    this.running = this.work(queue);
  }

  /** Resolves when the object in work is done. */
  async beforeApplicationShutdown(): Promise<void> {
    this.end?.();
    this.queue?.close();
    await this.running;
  }

  /** @returns false to continue after a growing delay, or a delay in milliseconds */
  protected abstract reconcile(object: DeepReadonly<T>): Promise<boolean | number>;

  /** Names of objects that may depend on any other one. They are reconciled after each change. */
  protected dependents(): readonly string[] {
    return [];
  }

  /** Adds the objects that exist already. */
  protected start(addAll: () => void): void {
    addAll();
  }

  protected all(): readonly DeepReadonly<T>[] {
    const { cache } = this.table.require(this.resource);
    return [...cache.range(cache.prefix)].map(({ object }) => object as DeepReadonly<T>);
  }

  private async work(queue: WorkQueue): Promise<void> {
    const served = this.table.require(this.resource);
    for (let name = await queue.take(); name !== undefined; name = await queue.take()) {
      try {
        const object = served.cache.get(served.key('', name))?.object as DeepReadonly<T> | undefined;
        const result = object === undefined || (await this.reconcile(object));
        if (result === false) queue.addRateLimited(name);
        else queue.forget(name);
        if (typeof result === 'number') queue.addAfter(name, result);
      } catch (error) {
        if (!hasReason(error, 'Conflict', 'NotFound')) {
          this.logger.warn({ err: error, name }, `${this.resource.kind} not processed`);
        }
        queue.addRateLimited(name);
      } finally {
        queue.done(name);
      }
    }
  }
}
