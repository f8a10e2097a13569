// The node of a local volume copies it. A claim's annotation asks for that, because a team's member may change nothing on a Node.
import { resources } from '#api';
import { delay, formatDuration, ignoring, terminalText } from '#machinery';
import {
  type ClaimSnapshotRequest,
  localSnapshots,
  readClaimRequest,
  type SnapshotOptions,
  type SnapshotResult,
} from '#volumes';
import { POLL_MS, type ProjectObjects } from '../state/project-objects';

/** Includes the election of another volume controller. */
const ACCEPT_MS = 120_000;
/** After this time the snapshot is a long copy, which is polled less often. */
const PROMPT_MS = 5000;
const SLOW_POLL_MS = 1000;

/**
 * Takes a snapshot of the claims at one moment. Can be repeated.
 * @param onSlow called once, if it takes more than some seconds
 */
export async function takeLocalSnapshot(
  { client, clock, namespace }: ProjectObjects,
  [name = '', ...others]: readonly string[],
  options: SnapshotOptions,
  onSlow: () => Promise<void>,
): Promise<SnapshotResult> {
  const key = { namespace, name };
  const annotate = (value: string | null): Promise<unknown> => {
    const metadata = { annotations: { [localSnapshots.claimRequest]: value } };
    return client.patch(resources.persistentVolumeClaims, key, 'merge', { metadata });
  };
  const request: ClaimSnapshotRequest = { ...options, others };
  await annotate(JSON.stringify(request));
  const startedAt = clock.monotonic();
  let isSlow = false;
  let result: SnapshotResult | undefined;
  while (result === undefined) {
    await delay(clock, isSlow ? SLOW_POLL_MS : POLL_MS);
    const present = readClaimRequest(await client.get(resources.persistentVolumeClaims, key));
    if (present?.name !== options.name) return { error: 'another command has replaced the request; try again' };
    const spentMs = clock.monotonic() - startedAt;
    result = present.result ?? describeTimeout(present, spentMs);
    if (result !== undefined || isSlow || spentMs < PROMPT_MS) continue;
    isSlow = true;
    await onSlow();
  }
  await ignoring(annotate(null), 'NotFound');
  return result.error === undefined ? result : { error: terminalText(result.error) };
}

function describeTimeout({ isAccepted }: ClaimSnapshotRequest, spentMs: number): SnapshotResult | undefined {
  if (isAccepted !== true && spentMs > ACCEPT_MS)
    return { error: 'the volume controller does not respond; see nestor status, and upgrade all servers' };
  const { limitMs } = localSnapshots;
  return spentMs > limitMs ? { error: `the copy has not ended after ${formatDuration(limitMs)}` } : undefined;
}
