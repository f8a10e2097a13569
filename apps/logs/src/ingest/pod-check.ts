import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type LogSource } from '#bus/log-batches';
import { ignoring } from '#machinery';

/** More are forgotten, and checked again. */
const maximumKnown = 50_000;

/** Ensures that nodes send the logs of their own pods only. */
export class PodCheck {
  private readonly known = new Set<string>();

  constructor(private readonly client: Pick<ObjectClient, 'get'>) {}

  /**
   * Whether a node may send the log of a container. If the pod no longer exists, nobody knows where it was; its lines have the name of the node
   * that sent them.
   * Rejects if the API is unavailable.
   */
  async allows(node: string, { id, namespace, pod, podUid }: LogSource): Promise<boolean> {
    const key = JSON.stringify([node, id, namespace, pod, podUid]);
    if (this.known.has(key)) return true;
    const found = await ignoring(this.client.get(resources.pods, { namespace, name: pod }), 'NotFound');
    if (found?.metadata?.uid === podUid && found.spec?.nodeName !== node) return false;
    if (this.known.size >= maximumKnown) this.known.clear();
    this.known.add(key);
    return true;
  }
}
