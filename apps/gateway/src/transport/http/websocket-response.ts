import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type WebSocket } from 'ws';
import { badRequest, genericServerResponse } from '#machinery';
import { offerOf, watchRepresentation } from '../../core/request/accept';
import { type ApiResult } from '../../core/request/api-result';
import { acceptWebSocket } from '../streams/accept-web-socket';
import { offeredProtocols, type Upgrade } from '../streams/negotiate';
import { type RenderOptions } from './render';
import { frameHeaderBytes, streamWatch } from './watch-response';

/** Protocols for byte streams such as logs; '' means that the client names none. */
const byteProtocols: readonly string[] = ['', 'binary.k8s.io', 'base64.binary.k8s.io'];

/**
 * Sends a watch or a log as WebSocket messages. Rejects with `ApiError` if it fails before the handshake is complete.
 */
export async function respondByWebSocket(upgrade: Upgrade, result: ApiResult, options: RenderOptions): Promise<void> {
  const offered = offeredProtocols(upgrade.incoming);
  if (result.type === 'watch') {
    const form = watchRepresentation(options.accept, offerOf(result.resource));
    const socket = await acceptWebSocket(upgrade, offered[0] ?? '');
    const output = messages(socket, form.encoding === 'protobuf' ? 'frames' : 'text');
    streamWatch(output, result, form, options, () => undefined);
    return;
  }
  if (result.type !== 'stream') throw genericServerResponse(404);
  const protocol = offered.find((name) => byteProtocols.includes(name));
  if (protocol === undefined) {
    result.body.destroy();
    throw badRequest(
      `requested protocol(s) are not supported: [${offered.join(' ')}]; supports [${byteProtocols.join(' ')}]`,
    );
  }
  const socket = await acceptWebSocket(upgrade, protocol);
  const form = protocol.startsWith('base64') ? 'base64' : 'binary';
  // The empty message marks the start of the response.
  socket.send('', { binary: form === 'binary' });
  // A disconnected client is not an error. If the node disconnects, the response is truncated.
  await pipeline(result.body, messages(socket, form)).catch(() => socket.terminate());
}

/**
 * A stream that sends each write as a message and closes the connection at its end. `frames` are binary events with their length
 * before them, which messages do not need.
 */
function messages(socket: WebSocket, form: 'binary' | 'frames' | 'base64' | 'text'): Writable {
  const isBinary = form === 'binary' || form === 'frames';
  const writable = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      const content = form === 'frames' ? chunk.subarray(frameHeaderBytes) : chunk;
      const message = isBinary ? content : content.toString(form === 'text' ? 'utf8' : 'base64');
      socket.send(message, { binary: isBinary }, (error) => done(error ?? null));
    },
    final: (done) => {
      socket.close(1000);
      done();
    },
    destroy: (error, done) => {
      // The stream was destroyed before its end.
      if (socket.readyState === socket.OPEN) socket.terminate();
      done(error);
    },
  });
  socket.once('close', () => writable.destroy());
  return writable;
}
