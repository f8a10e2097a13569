import { type IncomingMessage } from 'node:http';
import { WebSocket } from 'ws';
import { type Pod } from '#api';
import { type ServerAccess, streamOptionsOf } from '#client';
import { type DeepReadonly, formatDuration, parseDuration, type Status } from '#machinery';
import { channel } from '#streaming';

export type HookPhase = 'pre' | 'post';

export interface Hook {
  readonly container: string;
  readonly command: readonly string[];
  readonly onError: 'Fail' | 'Continue';
  readonly timeoutMs: number;
}

const DEFAULT_TIMEOUT_MS = 30_000;
/** A pod must not hold up the backup of the cluster for ever. */
export const MAX_TIMEOUT_MS = 30 * 60_000;
const MAX_OUTPUT_LENGTH = 300;

/** Reads Velero's annotations. Like Velero, it uses the default for an invalid `timeout` or `on-error`. */
export function hookOf(
  { metadata, spec }: DeepReadonly<Pod>,
  phase: HookPhase,
  warn: (message: string) => void,
): Hook | undefined {
  const annotations = metadata?.annotations ?? {};
  // Annotations without a phase are the older form of a pre hook.
  const prefix = [`${phase}.`, ...(phase === 'pre' ? [''] : [])]
    .map((start) => `${start}hook.backup.velero.io/`)
    .find((start) => annotations[`${start}command`]);
  if (prefix === undefined) return undefined;
  const [command = '', container, onError, timeout] = ['command', 'container', 'on-error', 'timeout'].map(
    (name) => annotations[prefix + name],
  );
  const duration = parseDuration(timeout || '0');
  if ('error' in duration) warn(`${prefix}timeout is ignored: ${duration.error}`);
  if (onError && onError !== 'Fail' && onError !== 'Continue')
    warn(`${prefix}on-error is ignored: it must be Fail or Continue`);
  const timeoutMs = ('nanos' in duration && Number(duration.nanos) / 1e6) || DEFAULT_TIMEOUT_MS;
  return {
    container: container || (spec?.containers[0]?.name ?? ''),
    command: parseCommand(command),
    onError: onError === 'Continue' ? onError : 'Fail',
    timeoutMs: timeoutMs < 0 ? MAX_TIMEOUT_MS : Math.min(timeoutMs, MAX_TIMEOUT_MS),
  };
}

/** Anything but a JSON array of strings is the name of a program. */
function parseCommand(text: string): readonly string[] {
  if (!text.startsWith('[')) return [text];
  try {
    const parts = JSON.parse(text) as unknown[];
    return parts.every((part) => typeof part === 'string') ? parts : [text];
  } catch {
    return [text];
  }
}

/** Runs a hook through the API, as `kubectl exec` does. After a timeout, the command may go on in the container. */
export async function execHook(
  access: ServerAccess,
  { metadata }: DeepReadonly<Pod>,
  { container, command, timeoutMs }: Hook,
): Promise<void> {
  const url = new URL(`/api/v1/namespaces/${metadata?.namespace}/pods/${metadata?.name}/exec`, access.server);
  url.search = new URLSearchParams({ container, stdout: 'true', stderr: 'true' }).toString();
  for (const part of command) url.searchParams.append('command', part);
  const socket = new WebSocket(url, 'v5.channel.k8s.io', await streamOptionsOf(access));
  let timer: NodeJS.Timeout;
  return new Promise<void>((resolve, reject) => {
    let [errors, status] = ['', ''];
    const settle = (): void => {
      const { status: result, message = 'the connection closed early' } = parseStatus(status);
      if (result === 'Success') resolve();
      else reject(new Error([message, errors.trim()].filter(Boolean).join(': ')));
    };
    timer = setTimeout(() => reject(new Error(`timed out after ${formatDuration(timeoutMs)}`)), timeoutMs);
    socket.on('message', (data: Buffer) => {
      if (data[0] === channel.stderr) errors = (errors + data.toString('utf8', 1)).slice(-MAX_OUTPUT_LENGTH);
      if (data[0] === channel.error) status += data.toString('utf8', 1);
    });
    socket.on('unexpected-response', (_, response: IncomingMessage) => {
      response
        .on('data', (chunk: Buffer) => (status += chunk.toString()))
        .on('error', reject)
        .on('end', settle);
    });
    socket.on('error', reject).on('close', settle);
  }).finally(() => {
    clearTimeout(timer);
    socket.terminate();
  });
}

function parseStatus(text: string): Partial<Status> {
  try {
    return JSON.parse(text) as Status;
  } catch {
    return text === '' ? {} : { message: text.slice(0, MAX_OUTPUT_LENGTH) };
  }
}
