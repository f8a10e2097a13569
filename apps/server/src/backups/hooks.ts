import { PassThrough } from 'node:stream';
import { type Pod } from '#api';
import { type ServerAccess } from '#client';
import { execInPod } from '#client/streams';
import { type DeepReadonly, formatDuration, parseDuration } from '#machinery';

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
  note: (message: string) => void,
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
  if ('error' in duration) note(`${prefix}timeout is ignored: ${duration.error}`);
  if (onError && onError !== 'Fail' && onError !== 'Continue')
    note(`${prefix}on-error is ignored: it must be Fail or Continue`);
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
export async function execHook(access: ServerAccess, pod: DeepReadonly<Pod>, hook: Hook): Promise<void> {
  const { container, command, timeoutMs } = hook;
  let errors = '';
  const stderr = new PassThrough({ encoding: 'utf8' });
  stderr.on('data', (text: string) => {
    errors = (errors + text).slice(-MAX_OUTPUT_LENGTH);
  });
  const signal = AbortSignal.timeout(Math.ceil(timeoutMs));
  const result = await execInPod(access, pod, { container, command, stderr, signal }).catch((error: unknown) => {
    throw signal.aborted ? new Error(`timed out after ${formatDuration(timeoutMs)}`) : error;
  });
  if (result?.status === 'Success') return;
  throw new Error([result?.message ?? 'the connection closed early', errors.trim()].filter(Boolean).join(': '));
}
