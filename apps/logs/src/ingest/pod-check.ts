import { type Namespace, resources } from '#api';
import { type ObjectClient } from '#client';
import { type LogSource } from '#bus/log-batches';
import { type DeepReadonly, ignoring } from '#machinery';
import { incarnationOf } from '#teams';

/** More are forgotten, and checked again. */
const maximumKnown = 50_000;
/** Stands for the UID of a Namespace that was gone before the first line arrived. No incarnation has it. */
const deletedNamespace = 'deleted';

export interface AcceptedSource {
  /** The UID of the pod's Namespace. If it is undefined, the time of each line decides which incarnation owns the line. */
  readonly namespaceUid: string | undefined;
}

/** Ensures that nodes send the logs of their own pods only, and finds the Namespace that a log belongs to. */
export class PodCheck {
  private readonly known = new Map<string, AcceptedSource>();

  constructor(private readonly client: Pick<ObjectClient, 'get'>) {}

  /**
   * Undefined if the node may not send the log of this container. If the pod no longer exists, nobody knows where it was; its lines have the
   * name of the node that sent them.
   * Rejects if the API is unavailable.
   */
  async accept(node: string, source: LogSource): Promise<AcceptedSource | undefined> {
    const { id, namespace, pod, podUid } = source;
    const key = JSON.stringify([node, id, namespace, pod, podUid]);
    const known = this.known.get(key);
    if (known !== undefined) return known;
    // The Namespace comes first: a pod that still exists afterwards is in that Namespace, and not in an earlier one.
    const home = await ignoring(this.client.get(resources.namespaces, { namespace: '', name: namespace }), 'NotFound');
    const found = await ignoring(this.client.get(resources.pods, { namespace, name: pod }), 'NotFound');
    const exists = found?.metadata?.uid === podUid;
    if (exists && found.spec?.nodeName !== node) return undefined;
    const accepted = { namespaceUid: exists ? home?.metadata?.uid : findUidForDeletedPod(home, source) };
    if (this.known.size >= maximumKnown) this.known.clear();
    this.known.set(key, accepted);
    return accepted;
  }
}

/** @param home the Namespace that has the name now */
function findUidForDeletedPod(home: DeepReadonly<Namespace> | undefined, source: LogSource): string | undefined {
  const createdAt = Date.parse(source.podCreatedAt ?? '');
  if (Number.isNaN(createdAt)) return undefined;
  const lifetime = incarnationOf(home).find(({ from, until }) => createdAt >= from && createdAt <= until);
  return lifetime?.uid ?? deletedNamespace;
}
