import { once } from 'node:events';
import { type Readable, type Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type Status } from '#machinery';
import { channel } from '#streaming';
import { type ServerAccess, streamOptionsOf } from '../../src/server-access';
import { messageOfResponse, type NamedPod, openWebSocket, podUrl } from './requests';

export interface ExecRequest {
  readonly container: string;
  /** Absent: attaches to the container's main process. */
  readonly command?: readonly string[];
  readonly stdin?: Readable;
  /** Absent: the output is discarded. */
  readonly stdout?: Writable;
  readonly stderr: Writable;
  /** Asks for a terminal, and is called when it is connected. */
  readonly onTerminal?: (resize: (columns: number, rows: number) => void) => void;
  /** Closes the connection, and rejects. The command may go on in the container. */
  readonly signal?: AbortSignal;
}

/**
 * Runs a command as `kubectl exec` does. Rejects with the API's message if it refuses.
 * @returns how the command has ended; undefined if the connection closed before that
 */
export async function execInPod(
  access: ServerAccess,
  pod: NamedPod,
  { container, command, stdin, stdout, stderr, onTerminal, signal }: ExecRequest,
): Promise<Status | undefined> {
  const url = podUrl(access, pod, command === undefined ? 'attach' : 'exec');
  const streams = { ...(stdin && { stdin: 'true' }), stdout: 'true', [onTerminal ? 'tty' : 'stderr']: 'true' };
  url.search = new URLSearchParams({ container, ...streams }).toString();
  for (const word of command ?? []) url.searchParams.append('command', word);
  const options = { ...(await streamOptionsOf(access)), signal };
  const readError = async (response: Readable): Promise<Error> => new Error(messageOfResponse(await text(response)));
  // The runtime of a kubelet may have only v4, which cannot tell a command that its input has ended.
  const protocols = ['v5.channel.k8s.io', ...(stdin === undefined || onTerminal ? ['v4.channel.k8s.io'] : [])];
  const socket = await openWebSocket(url, protocols, options, readError);
  const send = (number: number, data: Buffer, done?: () => void): void =>
    socket.send(Buffer.concat([Buffer.of(number), data]), done);
  let status = '';
  socket.on('message', (data: Buffer) => {
    if (data[0] === channel.error) return void (status += data.toString('utf8', 1));
    const output = data[0] === channel.stderr ? stderr : stdout;
    if (output === undefined || output.write(data.subarray(1)) || socket.isPaused) return;
    socket.pause();
    output.once('drain', () => socket.resume());
  });
  try {
    onTerminal?.((Width, Height) => send(channel.resize, Buffer.from(JSON.stringify({ Width, Height }))));
    stdin?.on('data', (data: Buffer) => {
      stdin.pause();
      send(channel.stdin, data, () => stdin.resume());
    });
    stdin?.once('end', () => send(channel.close, Buffer.of(channel.stdin)));
    socket.resume();
    await once(socket, 'close', { signal });
    return status === '' ? undefined : (JSON.parse(status) as Status);
  } finally {
    socket.terminate();
  }
}
