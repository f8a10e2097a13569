import { rbac } from '#api';
import { startController } from '#controller';
import { electedComponent, users } from '#process';

const { read, rule } = rbac;

export const component = electedComponent({
  name: 'volume-controller',
  description: 'binds PersistentVolumeClaims to PersistentVolumes, and provides volumes on nodes',
  actsAs: [
    users.controller('persistent-volume-binder'),
    users.controller('local-path-provisioner'),
    users.controller('ephemeral-volume-controller'),
    users.controller('attachdetach-controller'),
  ],
  readsAs: users.informers,
  roles: [
    // It creates the StorageClass `local-path`, annotates PersistentVolumes that a pod has used, and asks node agents by annotations to remove directories.
    {
      name: 'nestor:local-path-provisioner',
      user: users.controller('local-path-provisioner'),
      rules: [
        rule(`${read} patch`, 'core', 'nodes'),
        rule('patch', 'core', 'persistentvolumes'),
        rule('create', 'storage.k8s.io', 'storageclasses'),
      ],
    },
    // For a failover it reads the heartbeat of a node, and deletes pods there.
    {
      name: 'nestor:replicated-volumes',
      user: users.controller('local-path-provisioner'),
      rules: [
        rule('create delete get list update', 'volumes.nestor.dev', 'replicatedvolumes'),
        rule('list patch update', 'snapshot.storage.k8s.io', 'volumesnapshots'),
        rule('create delete get list patch update', 'snapshot.storage.k8s.io', 'volumesnapshotcontents'),
        rule('create list patch', 'snapshot.storage.k8s.io', 'volumesnapshotclasses'),
        rule('update', 'snapshot.storage.k8s.io', 'volumesnapshots/status volumesnapshotcontents/status'),
        rule('get', 'coordination.k8s.io', 'leases'),
        rule('delete', 'core', 'pods'),
      ],
    },
  ],
  settings: {
    STORE_LINEAGE: {
      kind: 'string',
      isWiring: true,
      optional: true,
      absent: 'the cluster has not been recovered',
      help: 'ID of the last recovery, after which replicated volumes are compared with the disks; nestor server sets it',
    },
    DELETED_VOLUME_RETENTION: {
      kind: 'duration',
      isWiring: true,
      default: '0s',
      help: 'how long the data of a deleted claim stays; on servers, deletedVolumeRetention sets it',
    },
  },
  async create(settings, dependencies) {
    const { VolumeControllerModule: module } = await import('./index.js');
    const config = {
      clientAs: dependencies.clientAs,
      lineage: settings.STORE_LINEAGE,
      retentionMs: settings.DELETED_VOLUME_RETENTION,
    };
    const own = dependencies.forController('persistent-volume-binder');
    return startController({ name: 'volume-controller', module, dependencies: own, config });
  },
});
