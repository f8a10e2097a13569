import { type ObjectReference } from '#api';
import { type Clock, type DeepReadonly, type KubernetesObject } from '#machinery';

export function referenceTo(object: DeepReadonly<KubernetesObject>): ObjectReference {
  const { name, namespace, uid, resourceVersion } = object.metadata ?? {};
  return { apiVersion: object.apiVersion, kind: object.kind, name, namespace, uid, resourceVersion };
}

/** Names of events, and their namespaces, as client-go chooses them. */
export class EventNames {
  private sequence = 0;

  constructor(private readonly clock: Clock) {}

  next({ name, namespace }: ObjectReference): { readonly name: string; readonly namespace: string } {
    const nanoseconds = BigInt(Math.floor(this.clock.now())) * 1_000_000n + BigInt(this.sequence++ % 1_000_000);
    return {
      name: `${name}.${nanoseconds.toString(16)}`,
      namespace: namespace === undefined || namespace === '' ? 'default' : namespace,
    };
  }
}
