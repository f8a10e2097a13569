import { type AdministratorOptions, isLocalCluster, isServerDirectory } from '#cluster';
import { UserError } from '#machinery';

export interface ImageOptions extends AdministratorOptions {
  readonly namespace?: string;
}

/** Whether a command acts on the uploaded images of a namespace, instead of the images in this machine's runtime. */
export function usesUploads(options: ImageOptions): boolean {
  if (!isLocalCluster(options)) return true;
  if (isServerDirectory(options.dataDir)) return (options.context ?? options.namespace) !== undefined;
  if (options.namespace === undefined) return false;
  throw new UserError(
    'all namespaces share the images of a cluster of nestor up; omit --namespace, or select servers with --context',
  );
}
