import { resources } from '#api';
import { type ObjectClient } from '#client';
import { goQuote } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type PodObject } from '../pod-containers';

/**
 * The `handler` of a pod's RuntimeClass, or undefined for the default. Rejects if the runtime cannot isolate the pod in
 * the way it asks for: Pod Security relaxes its checks for pods with a user namespace, so they must not run without one.
 */
export async function resolveRuntimeHandler(
  client: ObjectClient,
  runtime: ContainerRuntime,
  { spec }: PodObject,
): Promise<string | undefined> {
  const name = spec?.runtimeClassName ?? '';
  const needsUserNamespace = spec?.hostUsers === false;
  if (name === '' && !needsUserNamespace) return undefined;
  const handler =
    name === '' ? undefined : (await client.get(resources.runtimeClasses, { namespace: '', name })).handler;
  const { handlers } = await runtime.info();
  if (handlers === undefined) return handler;
  if (handler !== undefined && !handlers.includes(handler)) {
    throw new Error(`no runtime for ${goQuote(handler)} is configured; this node has ${handlers.join(', ')}`);
  }
  if (needsUserNamespace)
    throw new Error("can't set `spec.hostUsers: false`, runtime does not support user namespaces");
  return handler;
}
