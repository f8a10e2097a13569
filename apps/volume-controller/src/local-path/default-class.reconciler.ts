import { resources, type StorageClass } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, type Lister, InjectLister, InjectWatches, KeyReconciler, type Watches } from '#controller';
import { ignoring } from '#machinery';
import { defaultStorageClass, localPath } from '#volumes';
import { replicated } from '#volumes/replicated';

const name = 'local-path';
/** Keys of the queue. */
const started = 'started';
const replaced = 'replaced';

const defaultClass: StorageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name, annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: localPath.provisioner,
  reclaimPolicy: 'Delete',
  allowVolumeExpansion: true,
  volumeBindingMode: 'WaitForFirstConsumer',
};

/**
 * Creates the StorageClass `local-path` when a term begins and the cluster has no class at all. Administrators who have another class can thus
 * delete this one. It also comes back when another provisioner's class of that name, which has replaced it, is deleted.
 */
@KeyReconciler({ name: 'default_storage_class', workers: 1, keys: [started] })
export class DefaultClassReconciler implements KeyReconciler {
  constructor(
    @InjectClient('local-path-provisioner') private readonly client: ObjectClient,
    @InjectLister(resources.storageClasses) private readonly classes: Lister<StorageClass>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.storageClasses, ({ metadata, provisioner }) =>
      metadata.name === name && provisioner !== localPath.provisioner ? [replaced] : [],
    );
  }

  async reconcile(key: string): Promise<void> {
    // Servers with a pool create their classes at the first start too.
    const classes = this.classes
      .list()
      .filter((one) => one.provisioner !== replicated.driver || defaultStorageClass([one]));
    if (classes.some(({ metadata }) => key === started || metadata.name === name)) return;
    // The newest of several default classes would win.
    const wanted = classes.length === 0 ? defaultClass : { ...defaultClass, metadata: { name } };
    await ignoring(this.client.create(resources.storageClasses, wanted), 'AlreadyExists');
  }
}
