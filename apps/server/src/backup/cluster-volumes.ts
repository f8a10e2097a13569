import { resources } from '#api';
import { asAdministrator, type ServerAddress } from '#cluster';
import { type BackupManifest } from '#snapshot';
import { localPath, volumeAnnotations } from '#volumes';
import { type LocalServer } from '../machine/local-server';

export type ClusterVolume = BackupManifest['volumes'][number] & {
  readonly path: string;
  readonly createdAt?: string;
};

/** The PersistentVolumes of the class `local-path`. */
export async function listClusterVolumes({ directory }: Pick<LocalServer, 'directory'>): Promise<ClusterVolume[]> {
  const { items } = await asAdministrator({ dataDir: directory.root }, (client) =>
    client.list(resources.persistentVolumes),
  );
  return items.flatMap(({ metadata, spec, status }) => {
    if (metadata?.annotations?.[volumeAnnotations.provisionedBy] !== localPath.provisioner) return [];
    const [term] = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
    const [node = 'an unknown node'] = term?.matchExpressions?.[0]?.values ?? [];
    const claim = spec?.claimRef && `${spec.claimRef.namespace}/${spec.claimRef.name}`;
    return {
      name: metadata.name ?? '',
      node,
      claim,
      path: spec?.local?.path ?? '',
      createdAt: metadata.creationTimestamp,
      isBound: status?.phase === 'Bound',
    };
  });
}

/** The nodes that have one of the volumes, and are no servers. */
export async function listWorkers(
  { directory }: LocalServer,
  volumes: readonly ClusterVolume[],
  servers: readonly ServerAddress[],
): Promise<ServerAddress[]> {
  const { items } = await asAdministrator({ dataDir: directory.root }, (client) => client.list(resources.nodes));
  return items.flatMap(({ metadata, status }) => {
    const name = metadata?.name ?? '';
    if (servers.some((server) => server.name === name) || !volumes.some(({ node }) => node === name)) return [];
    return { name, address: status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? name };
  });
}
