import { findType } from '../cluster';
import { ApiError, type KubernetesObject } from '../kubernetes';
import { type Cluster } from '../kubernetes-react';

/** For `catch`: undefined if the object does not exist or the user may not read it. */
export function unlessHidden(error: unknown): undefined {
  if (!(error instanceof ApiError) || ![403, 404].includes(error.code)) throw error;
}

/** Lists a resource in the whole cluster, or in each namespace of a user who has only some. Empty if the cluster lacks the resource. */
export async function listVisible<T extends KubernetesObject>(
  { client, discovery, ownNamespaces }: Cluster,
  resource: string,
  signal: AbortSignal,
): Promise<T[]> {
  const type = findType(discovery, resource);
  if (type === undefined) return [];
  const list = async (namespace?: string) => (await client.list<T>(type, { namespace }, { signal })).items;
  if (ownNamespaces.length === 0) return [...(await list())];
  const read = async (name: string) =>
    resource === 'namespaces' ? [await client.get<T>(type, { name }, { signal })] : list(name);
  return (await Promise.all(ownNamespaces.map((name) => read(name).catch(unlessHidden)))).flatMap(
    (items) => items ?? [],
  );
}

export function teamOf({ metadata: { labels } }: KubernetesObject): string | undefined {
  return labels?.['nestor.dev/isolated'] === 'true' ? labels['nestor.dev/team'] : undefined;
}
