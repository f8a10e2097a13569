import { EventEmitter, once } from 'node:events';
import { Injectable } from '@nestjs/common';
import { unlessAborted } from '#machinery';

/** Connects a client to a container, and resolves when the container has ended. */
type Attach = (containerId: string, onAttached: () => void) => Promise<void>;

/** Brings together the containers that have `nestor.dev/start-on-attach`, and the clients that attach before their start. */
@Injectable()
export class EarlyAttachments {
  /** By pod UID. */
  private readonly clients = new Map<string, (containerId: string) => Promise<void>>();
  private readonly arrivals = new EventEmitter();

  /** Calls `attach` just before the pod's container starts, and settles as that call does. */
  async offer(podUid: string, attach: Attach, closed: AbortSignal): Promise<void> {
    if (this.clients.has(podUid)) throw new Error('another client already waits for the start of this container');
    const session = new Promise<void>((resolve, reject) => {
      this.clients.set(
        podUid,
        (id) => new Promise((proceed) => void attach(id, proceed).then(resolve, reject).finally(proceed)),
      );
    });
    this.arrivals.emit(podUid);
    await unlessAborted(closed, () => session).finally(() => this.clients.delete(podUid));
  }

  async waitForClient(podUid: string, signal: AbortSignal): Promise<void> {
    if (!this.clients.has(podUid)) await once(this.arrivals, podUid, { signal });
  }

  /** Resolves when the client is connected, or has gone. */
  async connect(podUid: string, containerId: string): Promise<void> {
    await this.clients.get(podUid)?.(containerId);
  }
}
