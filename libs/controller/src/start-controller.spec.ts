import { Module } from '@nestjs/common';
import { type ConfigMap, type Namespace, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Stored } from '#machinery';
import { FakeCluster, apiError, settle } from '#testing';
import {
  type InformerFactory,
  InjectClient,
  type Lister,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
  startController,
  TerminalError,
} from '../index';

@Reconciler({ for: resources.namespaces, name: 'copy', workers: 4 })
class CopyReconciler implements Reconciler<Namespace> {
  constructor(
    @InjectClient() private readonly client: ObjectClient,
    @InjectLister(resources.configMaps) private readonly configMaps: Lister<ConfigMap>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.configMaps, ({ metadata }) => [metadata.namespace ?? '']);
  }

  async reconcile({ metadata: { name: namespace } }: Stored<Namespace>): Promise<void> {
    if (this.configMaps.get(namespace, 'shared') !== undefined) return;
    await this.client.create(resources.configMaps, { metadata: { namespace, name: 'shared' } });
  }
}

@Module({ providers: [CopyReconciler] })
class CopyControllerModule {}

const namespace = (name: string) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });

describe('startController', () => {
  it('reconciles existing, added and deleted objects', async () => {
    const cluster = new FakeCluster().add(namespace('a'));
    const dependencies = cluster.dependencies();
    const component = await startController({ name: 'copy-controller', module: CopyControllerModule, dependencies });
    await settle();
    expect(cluster.takeWrites()).toEqual(['create configmaps a/shared']);
    cluster.add(namespace('b'));
    await settle();
    expect(cluster.takeWrites()).toEqual(['create configmaps b/shared']);
    await cluster.client.delete(resources.configMaps, { namespace: 'a', name: 'shared' });
    await settle();
    expect(cluster.takeWrites()).toEqual(['delete configmaps a/shared', 'create configmaps a/shared']);

    await component.stop();
    cluster.add(namespace('c'));
    await settle();
    expect(cluster.takeWrites()).toEqual([]);
    expect(cluster.clock.pending).toBe(0);
  });

  it('counts the objects that wait for a worker', async () => {
    const cluster = new FakeCluster();
    for (const name of 'abcdef') cluster.add(namespace(name));
    const dependencies = cluster.dependencies();
    let finish = (): void => undefined;
    const created = new Promise<never>((resolve) => (finish = resolve as () => void));
    jest.spyOn(dependencies.client, 'create').mockReturnValue(created);
    const component = await startController({ name: 'copy-controller', module: CopyControllerModule, dependencies });
    await settle();
    expect(component.countQueued?.()).toBe(2);
    finish();
    await settle();
    expect(component.countQueued?.()).toBe(0);
    await component.stop();
  });

  it('leaves no wait for its informers behind in a term that has ended before it began', async () => {
    const dependencies = new FakeCluster().dependencies();
    const waitFor = jest.fn();
    const informer = { ...dependencies.informers.informer(resources.namespaces), waitFor };
    jest.spyOn(dependencies.informers, 'informer').mockReturnValue(informer);
    jest.spyOn(dependencies.elector, 'run').mockImplementation((lead) => lead(AbortSignal.abort(), 100));
    await (await startController({ name: 'copy-controller', module: CopyControllerModule, dependencies })).stop();
    expect(waitFor).not.toHaveBeenCalled();
  });

  it('retries failures with backoff, and counts them', async () => {
    const cluster = new FakeCluster().add(namespace('a'));
    cluster.failNext('create', resources.configMaps, apiError(500, 'InternalError'));
    cluster.failNext('create', resources.configMaps, apiError(409, 'Conflict'));
    const dependencies = cluster.dependencies();
    const component = await startController({ name: 'copy-controller', module: CopyControllerModule, dependencies });
    await settle();
    expect(cluster.takeWrites()).toEqual([]);
    await cluster.clock.advance(20);
    expect(cluster.takeWrites()).toEqual(['create configmaps a/shared']);
    expect(await dependencies.metrics.metrics()).toContain('workqueue_retries_total{name="copy"} 2');
    await component.stop();
  });

  it('delays the first retry by retryDelayMs', async () => {
    let calls = 0;
    @Reconciler({ for: resources.namespaces, retryDelayMs: 1000 })
    class FailingReconciler {
      reconcile(): Promise<void> {
        calls++;
        return Promise.reject(new Error('no'));
      }
    }
    @Module({ providers: [FailingReconciler] })
    class FailingModule {}
    const cluster = new FakeCluster().add(namespace('a'));
    const dependencies = cluster.dependencies();
    const component = await startController({ name: 'failing', module: FailingModule, dependencies });
    await settle();
    await cluster.clock.advance(500);
    expect(calls).toBe(1);
    await cluster.clock.advance(500);
    expect(calls).toBe(2);
    await component.stop();
  });

  it('does not retry a TerminalError, and reports objects that are deleted or rejected by `only` as gone', async () => {
    const calls: string[] = [];
    @Reconciler({ for: resources.namespaces, only: ({ metadata }) => metadata.labels === undefined })
    class RefusingReconciler implements Reconciler<Namespace> {
      constructor(@InjectWatches() watches: Watches) {
        watches.mapped(resources.configMaps, ({ metadata }) => [metadata.name]);
      }

      reconcile({ metadata }: Stored<Namespace>): Promise<void> {
        calls.push(metadata.name);
        return Promise.reject(new TerminalError('invalid'));
      }

      gone(key: string): void {
        calls.push(`gone ${key}`);
      }
    }
    @Module({ providers: [RefusingReconciler] })
    class RefusingModule {}
    const labelled = { ...namespace('b'), metadata: { name: 'b', labels: { x: 'y' } } };
    const cluster = new FakeCluster().add(namespace('a'), labelled);
    const dependencies = cluster.dependencies();
    const component = await startController({ name: 'refusing', module: RefusingModule, dependencies });
    await settle();
    await cluster.clock.advance(60_000);
    expect(calls).toEqual(['a']);
    cluster.remove(resources.namespaces, 'a');
    await cluster.client.create(resources.configMaps, { metadata: { namespace: 'x', name: 'b' } });
    await settle();
    expect(calls).toEqual(['a', 'gone a', 'gone b']);
    expect(await dependencies.metrics.metrics()).toContain('workqueue_adds_total{name="namespace"} 3');
    await component.stop();
  });

  it('cancels the requeue of an object that is deleted', async () => {
    const gone = jest.fn();
    @Reconciler({ for: resources.namespaces })
    class WaitingReconciler implements Reconciler<Namespace> {
      gone = gone;
      reconcile = () => Promise.resolve({ requeueAfterMs: 600_000 });
    }
    @Module({ providers: [WaitingReconciler] })
    class WaitingModule {}
    const cluster = new FakeCluster().add(namespace('a'));
    const component = await startController({
      name: 'waiting',
      module: WaitingModule,
      dependencies: cluster.dependencies(),
    });
    await settle();
    cluster.remove(resources.namespaces, 'a');
    await settle();
    await cluster.clock.advance(600_000);
    expect(gone).toHaveBeenCalledTimes(1);
    await component.stop();
  });

  it('stops after a timeout although a reconcile call never returns', async () => {
    const cluster = new FakeCluster().add(namespace('a'));
    const dependencies = cluster.dependencies();
    jest.spyOn(cluster.client, 'create').mockReturnValue(new Promise(() => undefined));
    const component = await startController({ name: 'copy-controller', module: CopyControllerModule, dependencies });
    await settle();
    let isStopped = false;
    const stopping = component.stop().then(() => (isStopped = true));
    await cluster.clock.advance(4999);
    expect(isStopped).toBe(false);
    await cluster.clock.advance(1);
    await stopping;
  });

  it('reconciles only while it leads', async () => {
    const cluster = new FakeCluster().add(namespace('a'));
    let lead: ((signal: AbortSignal, since: number) => Promise<void>) | undefined;
    const elector = {
      run: (given: typeof lead) => {
        lead = given;
        return Promise.resolve();
      },
      stop: () => Promise.resolve(),
    };
    const dependencies = { ...cluster.dependencies(), elector };
    const component = await startController({ name: 'copy-controller', module: CopyControllerModule, dependencies });
    await settle();
    expect(cluster.takeWrites()).toEqual([]);
    const first = new AbortController();
    const leading = lead!(first.signal, 0);
    await settle();
    expect(cluster.takeWrites()).toEqual(['create configmaps a/shared']);
    first.abort(new Error('lost'));
    await leading;
    cluster.add(namespace('b'));
    await settle();
    expect(cluster.takeWrites()).toEqual([]);
    const second = new AbortController();
    const again = lead!(second.signal, 0);
    await settle();
    expect(cluster.takeWrites()).toEqual(['create configmaps b/shared']);
    second.abort(new Error('lost'));
    await again;
    await component.stop();
  });

  it('leads until it is stopped, also without reconcilers', async () => {
    @Module({})
    class ServerModule {}
    const cluster = new FakeCluster();
    const terms: string[] = [];
    const stopping = new AbortController();
    const elector = {
      run: async (lead: (signal: AbortSignal, since: number) => Promise<void>): Promise<void> => {
        terms.push('begins');
        await lead(stopping.signal, 0);
        terms.push('ends');
      },
      stop: () => Promise.resolve(stopping.abort()),
    };
    const dependencies = { ...cluster.dependencies(), elector };
    const component = await startController({ name: 'server', module: ServerModule, dependencies });
    await settle();
    expect(terms).toEqual(['begins']);
    await component.stop();
    expect(terms).toEqual(['begins', 'ends']);
  });

  it('starts reconciling once its caches show all writes of the previous leader', async () => {
    const cluster = new FakeCluster().add(namespace('a'));
    const dependencies = cluster.dependencies();
    let lead: ((signal: AbortSignal, since: number) => Promise<void>) | undefined;
    const elector = {
      run: (given: NonNullable<typeof lead>) => {
        lead = given;
        return Promise.resolve();
      },
      stop: () => Promise.resolve(),
    };
    const waited: number[] = [];
    let arrive: () => void = () => undefined;
    const arrived = new Promise<void>((resolve) => (arrive = resolve));
    const informers: InformerFactory = {
      synced: () => Promise.resolve(),
      temporary: () => informers,
      stop: () => Promise.resolve(),
      informer: (resource) => {
        const informer = cluster.informers.informer(resource);
        return new Proxy(informer, {
          get: (target, property, receiver) =>
            property === 'waitFor'
              ? (revision: number) => {
                  waited.push(revision);
                  return arrived;
                }
              : (Reflect.get(target, property, receiver) as unknown),
        });
      },
    };
    const component = await startController({
      name: 'copy-controller',
      module: CopyControllerModule,
      dependencies: { ...dependencies, informers, elector },
    });
    const term = new AbortController();
    const leading = lead!(term.signal, 1234);
    await settle();
    expect(waited).toContain(1234);
    expect(cluster.takeWrites()).toEqual([]);
    arrive();
    await settle();
    expect(cluster.takeWrites()).toEqual(['create configmaps a/shared']);
    term.abort(new Error('over'));
    await leading;
    await component.stop();
  });
});
