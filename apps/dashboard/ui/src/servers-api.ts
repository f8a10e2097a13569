import type { BackupList, ServerList, VolumeList } from '#servers-api';
import { useNamespace } from './cluster';
import { type AccessRequest, ApiError } from './kubernetes';
import { useCluster } from './kubernetes-react';
import { type Polled, usePolled } from './use-polled';

interface Lists {
  servers: ServerList;
  backups: BackupList;
  volumes: VolumeList;
}

const group = 'servers.nestor.dev';
/** A request that hangs must not leave the former response on the page as if it were current. A slow backup location can take 30 s. */
const timeoutMs = 45_000;

export function serversPath(namespace: string | undefined, ...segments: string[]): string {
  const scope = namespace ? ['namespaces', namespace] : [];
  return `/apis/${group}/v1alpha1/${[...scope, ...segments].map(encodeURIComponent).join('/')}`;
}

export function actionAccess(resource: keyof Lists, subresource?: string, namespace?: string): AccessRequest {
  return { verb: 'create', group, resource, subresource, namespace };
}

export function useServersList<Name extends keyof Lists>(resource: Name, namespace?: string): Polled<Lists[Name]> {
  const { client } = useCluster();
  const path = serversPath(namespace, resource);
  return usePolled(
    (signal) => client.request('GET', path, { signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]) }),
    [client, path],
  );
}

/** 404 means that the cluster has no servers, as with `nestor up`. */
export const hasFailedWith = ({ error }: Polled<unknown>, code: number): boolean =>
  error instanceof ApiError && error.code === code;

/** A member of a team gets the backups of the chosen namespace, without sizes and places. Others get the whole backups. */
export function useBackups(): Polled<BackupList> & { isOfNamespace: boolean } {
  const namespace = useNamespace();
  const isOfNamespace = useCluster().ownNamespaces.length > 0;
  return { ...useServersList('backups', isOfNamespace ? namespace : undefined), isOfNamespace };
}
