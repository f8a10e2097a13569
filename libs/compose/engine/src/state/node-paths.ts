// Older versions made `./data` a path of the node. A ConfigMap keeps those paths beyond `down`, so that `up` finds their data.
import { type ConfigMap, resources } from '#api';
import { objectName } from '#compose';
import { jsonEquals } from '#machinery';
import { isWorkload, type LiveObject, type ProjectObjects } from './project-objects';
import { isFromOlderVersion } from './revisions';
import { type LiveWorkload } from './service-state';
import { type ApiSession } from './session';

/** The recorded paths and the paths of older workloads, by `CONTAINER:MOUNT_PATH`. */
export async function findNodePaths(
  objects: ProjectObjects,
  owned: readonly LiveObject[] | Promise<readonly LiveObject[]>,
) {
  const name = `${objectName(objects.project)}-node-paths`;
  const record = (await objects.find('ConfigMap', name)) as ConfigMap | undefined;
  const recorded = JSON.parse(record?.data?.['paths'] ?? '{}') as Record<string, string>;
  const paths = { ...recorded };
  for (const { spec } of (await owned).filter(isWorkload).filter(isFromOlderVersion) as LiveWorkload[]) {
    const { containers = [], initContainers = [], volumes = [] } = spec?.template.spec ?? {};
    for (const container of [...initContainers, ...containers])
      for (const mount of container.volumeMounts ?? []) {
        const path = volumes.find((volume) => volume.name === mount.name)?.hostPath?.path;
        if (path !== undefined) paths[`${container.name}:${mount.mountPath}`] = path;
      }
  }
  return { name, record, paths, isRecorded: jsonEquals(paths, recorded) };
}

/** Must be called before workloads are replaced or removed. */
export async function recordNodePaths({ cluster, objects, reporter }: ApiSession, owned: readonly LiveObject[]) {
  if (cluster.local?.isServer === false) return;
  const { name, record, paths, isRecorded } = await findNodePaths(objects, owned);
  if (isRecorded) return;
  const next = { metadata: { name, namespace: objects.namespace }, ...record, data: { paths: JSON.stringify(paths) } };
  if (record === undefined) await objects.client.create(resources.configMaps, next);
  else await objects.client.update(resources.configMaps, next);
  reporter.say(`Recorded the project's paths on the nodes in configmap/${name}; keep it while they have data`);
}
