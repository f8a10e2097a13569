import { type KubernetesClient } from './client';
import { type Socket } from './environment';
import { queryString } from './query';
import { pathOf } from './resource-type';
import { isStatus, type Status } from './status';

/** How a command in a container ended. */
export type CommandEnd =
  | { type: 'exited'; code: number }
  /** The command could not be started, or its container has gone. */
  | { type: 'failed'; message: string }
  /** The connection broke. The command may still be running. */
  | { type: 'disconnected' };

export interface CommandHandlers {
  onOpen?: () => void;
  onOutput: (bytes: Uint8Array, stream: 'stdout' | 'stderr') => void;
  /** Called once, unless `close` was called before. */
  onEnd: (end: CommandEnd) => void;
}

export interface CommandOptions {
  namespace: string;
  pod: string;
  container?: string;
  /** Without a command, the streams of the container's own process are attached. */
  command?: readonly string[];
  tty?: boolean;
  stdin?: boolean;
}

const channels = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4 } as const;

/** Larger input is sent in several messages. Servers accept at least this size. */
const maximumMessageBytes = 32 * 1024;

/** A command in a container, by the protocol v5.channel.k8s.io (KEP-4006): each message starts with its channel. */
export class Command {
  private readonly socket: Socket;
  private readonly encoder = new TextEncoder();
  private isOpen = false;
  private end: CommandEnd | undefined;

  constructor(
    client: Pick<KubernetesClient, 'openSocket' | 'request'>,
    { namespace, pod, container, command, tty = false, stdin = false }: CommandOptions,
    private readonly handlers: CommandHandlers,
  ) {
    const pods = { group: '', version: 'v1', plural: 'pods', isNamespaced: true };
    const subresource = command === undefined ? 'attach' : 'exec';
    const query = { container, command, stdin, stdout: true, stderr: !tty, tty };
    const path = pathOf(pods, { namespace, name: pod, subresource }) + queryString(query);
    this.socket = client.openSocket(path, ['v5.channel.k8s.io', 'v4.channel.k8s.io']);
    this.socket.binaryType = 'arraybuffer';
    this.socket.onopen = () => {
      this.isOpen = true;
      handlers.onOpen?.();
    };
    this.socket.onmessage = ({ data }) => this.receive(data);
    this.socket.onclose = () => {
      if (this.isOpen) return handlers.onEnd(this.end ?? { type: 'disconnected' });
      // A browser does not tell why a handshake failed, but the same request without an upgrade does.
      void client.request('GET', path).then(
        () => handlers.onEnd({ type: 'disconnected' }),
        (error: Error) => handlers.onEnd(refusalOf(error)),
      );
    };
  }

  write(input: string | Uint8Array): void {
    const bytes = typeof input === 'string' ? this.encoder.encode(input) : input;
    for (let start = 0; start < bytes.length; start += maximumMessageBytes) {
      this.send(channels.stdin, bytes.subarray(start, start + maximumMessageBytes));
    }
  }

  resize(columns: number, rows: number): void {
    this.send(channels.resize, this.encoder.encode(JSON.stringify({ Width: columns, Height: rows })));
  }

  /** Disconnects. `onEnd` is not called. */
  close(): void {
    this.isOpen = false;
    this.socket.onopen = this.socket.onmessage = this.socket.onclose = null;
    this.socket.close();
  }

  private send(channel: number, payload: Uint8Array): void {
    if (!this.isOpen) return;
    const message = new Uint8Array(payload.length + 1);
    message[0] = channel;
    message.set(payload, 1);
    this.socket.send(message);
  }

  private receive(data: unknown): void {
    // The protocol has binary messages only.
    if (!(data instanceof ArrayBuffer) || data.byteLength === 0) return;
    const bytes = new Uint8Array(data);
    const payload = bytes.subarray(1);
    if (bytes[0] === channels.error) {
      this.end = endOf(new TextDecoder().decode(payload));
    } else if (payload.length > 0 && (bytes[0] === channels.stdout || bytes[0] === channels.stderr)) {
      this.handlers.onOutput(payload, bytes[0] === channels.stdout ? 'stdout' : 'stderr');
    }
  }
}

function refusalOf({ message }: Error): CommandEnd {
  return /upgrade/i.test(message) ? { type: 'disconnected' } : { type: 'failed', message };
}

function endOf(text: string): CommandEnd {
  let status: Status | undefined;
  try {
    const value: unknown = JSON.parse(text);
    if (isStatus(value) || (value as Status | null)?.status !== undefined) status = value as Status;
  } catch {
    // Old runtimes send plain text.
  }
  if (status?.status === 'Success') return { type: 'exited', code: 0 };
  const code = status?.details?.causes?.find(({ reason }) => reason === 'ExitCode')?.message;
  if (code !== undefined && /^\d+$/.test(code)) return { type: 'exited', code: Number(code) };
  return { type: 'failed', message: status?.message ?? text };
}
