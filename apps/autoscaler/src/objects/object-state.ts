import { Injectable, type OnModuleDestroy } from '@nestjs/common';
import { setImmediate } from 'node:timers/promises';
import { type Resource } from '#api';
import { type ControllerDependencies, InjectDependencies, type InformerFactory } from '#controller';
import { type DeepReadonly, type KubernetesObject, serviceUnavailable, type Timer, withTimeout } from '#machinery';
import { type KindText } from './kind-text';

/** Longer than the intervals at which Prometheus is usually configured to scrape. */
const idleMs = 5 * 60_000;
/** Prometheus waits 10 s by default. */
const syncMs = 9_000;
const turnMs = 10;

export type CurrentObjects = <T extends KubernetesObject>(resource: Resource<T>) => readonly DeepReadonly<T>[];

/**
 * The metrics of all objects. It follows the objects from the first scrape on, until there has been none for five minutes, so that it costs
 * nothing where nobody scrapes.
 */
@Injectable()
export class ObjectState implements OnModuleDestroy {
  private informers: InformerFactory | undefined;
  private texts: readonly KindText[] | undefined;
  private idle: Timer | undefined;
  private isStopped = false;
  private readonly reads = { success: 0, error: 0 };

  constructor(@InjectDependencies() private readonly dependencies: ControllerDependencies) {}

  /** Prometheus' text format, compressed with gzip. Rejects if the objects cannot be read in time. */
  async scrape(): Promise<Iterable<Buffer>> {
    const { kinds, KindText, gzipFile, gzipPiece, renderOwnMetrics } = await import('./index.js');
    const objects = await this.follow();
    const texts = (this.texts ??= kinds.map((kind) => new KindText(kind)));
    const update = function* (): Generator<void> {
      for (const [index, { resource }] of kinds.entries()) yield* texts[index]?.update(objects(resource)) ?? [];
    };
    await inTurns(update());
    const own = gzipPiece(Buffer.from(renderOwnMetrics(this.reads)));
    return gzipFile([...texts.flatMap((text) => text.pieces()), own]);
  }

  /** The objects of each kind that has metrics. Rejects if they cannot be read in time. */
  async follow(): Promise<CurrentObjects> {
    const { kinds } = await import('./index.js');
    const { clock } = this.dependencies;
    if (this.isStopped) throw serviceUnavailable('the server is shutting down');
    this.idle?.cancel();
    this.idle = clock.setTimer(idleMs, () => void this.end());
    const isNew = this.informers === undefined;
    const informers = (this.informers ??= this.dependencies.informers.temporary());
    try {
      const synced = Promise.all(kinds.map(({ resource }) => informers.informer(resource).waitFor(0)));
      const late = (): Error => serviceUnavailable('the objects of the cluster are not loaded yet');
      await withTimeout(clock, syncMs, synced, late);
      if (isNew) this.reads.success++;
    } catch (error) {
      this.reads.error++;
      throw error;
    }
    return (resource) => informers.informer(resource).lister.list();
  }

  async onModuleDestroy(): Promise<void> {
    this.isStopped = true;
    await this.end();
  }

  private async end(): Promise<void> {
    this.idle?.cancel();
    const { informers } = this;
    this.informers = undefined;
    this.texts = undefined;
    await informers?.stop();
  }
}

/** Yields to the event loop after every 10 ms of work. */
async function inTurns(steps: Iterator<void>): Promise<void> {
  let began = performance.now();
  while (steps.next().done !== true) {
    if (performance.now() - began < turnMs) continue;
    await setImmediate();
    began = performance.now();
  }
}
