import { peerView, type Resource } from '#api';
import { type KubernetesObject, keyOf } from '#machinery';
import { BusInformer, type BusInformerOptions } from './bus-informer';
import { type Informer, type InformerFactory } from './informer';
import { NodePodsInformer, nodeOfSelector } from './node-pods-informer';
import { objectDigest } from './object-digest';
import { StreamMonitor } from './stream-monitor';

interface ObjectDump {
  readonly resourceVersion: string;
  /** Absent if the informer keeps only some fields, unless they are a view of the gateway. */
  readonly digest?: string;
}

/** The contents of one informer, for comparison with other informers and with the API. */
export interface InformerDump {
  /** Store revision that it has reached; 0 before the first list. */
  readonly revision: number;
  /** See `Projection`. */
  readonly view?: string;
  /** By `namespace/name`. */
  readonly objects: Readonly<Record<string, ObjectDump>>;
}

export interface BusInformerFactory extends InformerFactory {
  /** Names of the informers that have not synced yet. */
  unsynced(): readonly string[];
  /** The store revision that all synced informers have reached. Undefined if there is none. */
  revision(): number | undefined;
  /** The contents of every informer, by `plural[.group][?selector]`. Hashes every object, so it is for debugging only. */
  dump(): Readonly<Record<string, InformerDump>>;
}

/** Informers that follow the bus. Callers that ask for the same resource and selector share one informer. */
export function createInformerFactory(options: BusInformerOptions): BusInformerFactory {
  return createFactory(options, new Map(), new StreamMonitor(options.bus, options.clock));
}

/** @param shared informers of another factory, which this one uses if they are complete, and does not stop */
function createFactory(
  options: BusInformerOptions,
  shared: ReadonlyMap<string, BusInformer<KubernetesObject>>,
  monitor: StreamMonitor,
): BusInformerFactory {
  const informers = new Map<string, BusInformer<KubernetesObject>>();
  let isStopped = false;
  return {
    informer<T extends KubernetesObject>(
      resource: Resource<T>,
      { fieldSelector = '' }: { readonly fieldSelector?: string } = {},
    ): Informer<T> {
      if (isStopped) throw new Error('the informer factory was stopped');
      const { group, plural } = resource;
      const key = `${plural}${group === '' ? '' : `.${group}`}${fieldSelector === '' ? '' : `?${fieldSelector}`}`;
      const ofOther = shared.get(key);
      const existing = informers.get(key) ?? (ofOther?.isPartial === true ? undefined : ofOther);
      if (existing !== undefined) return existing as unknown as Informer<T>;
      const node = key.startsWith('pods?') ? nodeOfSelector(fieldSelector) : undefined;
      const pods = informers.get('pods');
      if (node !== undefined && pods?.isPartial === false) {
        return new NodePodsInformer(pods, node) as unknown as Informer<T>;
      }
      const informer = new BusInformer<T>(resource, fieldSelector, options, monitor);
      informers.set(key, informer as unknown as BusInformer<KubernetesObject>);
      if (informer.view === peerView)
        informer.addHandler({ onAdd: () => monitor.nodeCount++, onDelete: () => monitor.nodeCount-- });
      return informer;
    },
    async synced(revision = 0) {
      await Promise.all([...informers.values()].map((informer) => informer.waitFor(revision)));
    },
    temporary: (projections = []) => createFactory({ ...options, projections }, informers, monitor),
    unsynced: () => [...informers].filter(([, informer]) => !informer.hasSynced()).map(([key]) => key),
    revision() {
      const synced = [...informers.values()].filter((informer) => informer.hasSynced());
      return synced.length === 0 ? undefined : Math.min(...synced.map((informer) => informer.revision()));
    },
    dump: () => Object.fromEntries([...informers].map(([key, informer]) => [key, dumpOf(informer)])),
    async stop() {
      isStopped = true;
      await Promise.all([...informers.values()].map((informer) => informer.stop()));
    },
  };
}

function dumpOf(informer: BusInformer<KubernetesObject>): InformerDump {
  const objects = informer.lister.list().map((object) => {
    const { resourceVersion } = object.metadata;
    const digest = informer.isPartial && informer.view === undefined ? {} : { digest: objectDigest(object) };
    return [keyOf(object), { resourceVersion, ...digest }] as const;
  });
  return { revision: informer.revision(), view: informer.view, objects: Object.fromEntries(objects) };
}
