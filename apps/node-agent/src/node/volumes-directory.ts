import path from 'node:path';

export const volumesFolder = 'local-volumes';

/** Where a node has its volumes of the StorageClass `local-path`. */
export function localVolumesDirectory(dataDir: string, nodeName: string): string {
  return path.join(path.resolve(dataDir), 'nodes', nodeName, volumesFolder);
}
