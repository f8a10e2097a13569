import { type KeyValueStore, type Watch } from '../src/key-value-store';
import { type Channel, type ClientMessage, encodeError, Outbox, type ServerMessage } from './messages';

type AnyMethod = (...args: readonly unknown[]) => Promise<unknown>;

/**
 * Serves a store to the `ChannelStore` at the other end of the channel.
 * @returns a function that cancels the client's watches, for when it has gone
 */
export function serveStore(store: KeyValueStore, channel: Channel): () => void {
  const outbox = new Outbox<ServerMessage>(channel);
  const watches = new Map<number, Watch>();
  const serve = (message: ClientMessage): void => {
    const { id } = message;
    if ('method' in message) {
      (store[message.method] as AnyMethod)(...message.args).then(
        (value) => outbox.add({ id, value }),
        (error: unknown) => outbox.add({ id, error: encodeError(error) }),
      );
    } else if ('watch' in message) {
      const watch = store.watch(message.watch, {
        onBatch: (batch) => outbox.add({ id, batch }),
        onEnd: (error) => {
          watches.delete(id);
          outbox.add({ id, error: encodeError(error) });
        },
      });
      watches.set(id, watch);
    } else if ('ping' in message) {
      outbox.add({ id, value: undefined });
    } else {
      watches.get(id)?.cancel();
      watches.delete(id);
    }
  };
  channel.onMessage((messages) => (messages as readonly ClientMessage[]).forEach(serve));
  return () => {
    for (const watch of watches.values()) watch.cancel();
    watches.clear();
  };
}
