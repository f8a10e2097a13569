import { resources, type StorageClass } from '#api';
import { InjectConfig, type Lister, Reconciler, type Watches } from '#controller';
import { hasReason } from '#machinery';
import { localPath } from '#volumes';
import { type VolumeControllerConfig } from '../config';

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
@Reconciler({ name: 'default_storage_class', workers: 1 })
export class DefaultClassReconciler implements Reconciler {
  private classes!: Lister<StorageClass>;
  private start!: () => void;

  constructor(@InjectConfig() private readonly config: VolumeControllerConfig) {}

  watch(watches: Watches): void {
    this.classes = watches.mapped(resources.storageClasses, ({ metadata, provisioner }) =>
      metadata?.name === name && provisioner !== localPath.provisioner ? [replaced] : [],
    ).lister;
    this.start = () => watches.queue.add(started);
  }

  lead(): void {
    this.start();
  }

  async reconcile(key: string): Promise<void> {
    const classes = this.classes.list();
    if (classes.some(({ metadata }) => key === started || metadata?.name === name)) return;
    // The newest of several default classes would win.
    const wanted = classes.length === 0 ? defaultClass : { ...defaultClass, metadata: { name } };
    try {
      await this.config.clientAs('local-path-provisioner').create(resources.storageClasses, wanted);
    } catch (error) {
      if (!hasReason(error, 'AlreadyExists')) throw error;
    }
  }
}
