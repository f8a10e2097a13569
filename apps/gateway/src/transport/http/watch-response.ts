import { ServerResponse } from 'node:http';
import { type Writable } from 'node:stream';
import { type Representation } from '../../core/request/accept';
import { type WatchResult, type WatchSink } from '../../core/request/api-result';
import { type RenderOptions, renderWatchEvent } from './render';
import { idleMs } from './server-limits';
import { writeEvent } from './write-event';

/** A client with more unsent bytes gets no more events for now. */
const bufferBytes = 512 * 1024;

/** The length before each Protobuf event. */
export const frameHeaderBytes = 4;

/**
 * Encoded events, shared by all watchers that receive them in the same encoding. They are forgotten after the step in which watchers are
 * notified, since they need as much memory as the stored objects.
 */
const encodedEvents = { json: new Map<object, Buffer>(), protobuf: new Map<object, Buffer>() };

/** Streams a watch to a client, one write per event. `onEnd` is called once. Returns a function that ends the watch. */
export function streamWatch(
  response: Writable,
  result: WatchResult,
  form: Representation,
  options: RenderOptions,
  onEnd: () => void,
): () => void {
  if (response.destroyed) {
    // The client disconnected while its request was processed, so there will be no `close` event.
    onEnd();
    return () => undefined;
  }
  const encoded = encodedEvents[form.encoding === 'protobuf' ? 'protobuf' : 'json'];
  let isFirst = true;
  let isOver = false;
  let stop: () => void = () => undefined;
  let wake: (() => void) | undefined;
  const over = (): void => {
    if (isOver) return;
    isOver = true;
    wake?.();
    stop();
    onEnd();
  };
  const end = (): void => {
    if (isOver) return;
    if (response.writableLength > 0) {
      // A client that never reads the rest must not keep it in memory.
      const timer = setTimeout(() => response.destroy(new Error('the client does not read its watch')), idleMs).unref();
      response.once('close', () => clearTimeout(timer));
    }
    response.end();
    over();
  };
  const drained = (): Promise<void> =>
    new Promise((resolve) => {
      // Events are written to the socket directly, so the response does not always report `drain`.
      const output = (response instanceof ServerResponse && response.socket) || response;
      const done = (): void => {
        output.off('drain', done);
        resolve();
      };
      wake = done;
      output.on('drain', done);
    });
  const sink: WatchSink = {
    send: (event) => {
      if (isOver) return false;
      let line = form.as === '' && event.shared !== undefined ? encoded.get(event.shared) : undefined;
      if (line === undefined) {
        line = renderWatchEvent(event, result.resource, form, options, isFirst);
        if (form.as === '' && event.shared !== undefined) {
          if (encoded.size === 0) queueMicrotask(() => encoded.clear());
          encoded.set(event.shared, line);
        }
      }
      isFirst = false;
      writeEvent(response, line);
      return true;
    },
    drained: () => (response.writableLength <= bufferBytes ? undefined : drained()),
    end,
  };
  response.on('close', over);
  response.on('error', over);
  stop = result.start(sink);
  if (isOver) stop();
  return end;
}
