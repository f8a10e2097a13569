import { once } from 'node:events';
import { type ObjectClient } from '#client';
import { type InformerFactory } from '#controller';
import { type KubernetesObject, type Stored } from '#machinery';

/**
 * Watches for a client on the bus, which has no watch requests. Each watch has an informer of its own, which holds only the objects of
 * one namespace, and only while a release waits. The release learns no more than that it should read again, with its author's rights.
 */
export function watchByInformers(factory: InformerFactory): NonNullable<ObjectClient['watch']> {
  return async (resource, { namespace, name, labels = {} }, onChange, signal) => {
    if (signal.aborted) return;
    const informers = factory.temporary();
    const byName = name === undefined ? '' : `,metadata.name=${name}`;
    const informer = informers.informer(resource, { fieldSelector: `metadata.namespace=${namespace}${byName}` });
    const notify = ({ metadata }: Stored<KubernetesObject>): void => {
      if (Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value)) onChange();
    };
    const removeHandler = informer.addHandler({ onAdd: notify, onUpdate: notify, onDelete: notify });
    // It rejects only when the informer stops, which ends the watch.
    informer.waitFor(0).then(onChange, () => undefined);
    await once(signal, 'abort');
    removeHandler();
    await informers.stop();
  };
}
