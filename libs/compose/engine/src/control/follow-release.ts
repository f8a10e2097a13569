import { resources } from '#api';
import { describeRelease, isFinished, releases, type ReleaseStatus } from '#compose/releases';
import { ApiError, delay, errorMessage, formatDuration, hasReason, objectKey, UserError } from '#machinery';
import { Changes } from '../state/changes';
import { describeWait } from '../state/observer';
import { listPulls } from '../state/pod-state';
import { type LiveRelease } from '../state/release-objects';
import { type ApiSession } from '../state/session';

/** Without a change, the command reads this often, which reveals a dead connection. A node reports a pull as often. */
const RECHECK_MS = 5000;
const PULLS_MS = RECHECK_MS / 2;
/** How long the cluster may be out of reach, or have no controller for the release, before the command gives up. */
const PATIENCE_MS = 10 * 60_000;
/** A new leader takes over within this time. */
const TAKEOVER_MS = 30_000;
const followAgain = 'nestor compose releases shows how it ends';

/** @param name without it, `cancel` would also end the releases of colleagues */
export function afterInterruption(name = 'NAME'): string {
  return `A release that has begun goes on. Until it has ended, the same command follows it again. nestor compose releases shows its state, and nestor compose cancel ${name} ends it.`;
}

/**
 * Reports a release's progress until it has ended. It outlasts lost connections.
 * @param skippedLines how much of its log is not reported
 */
export async function followRelease(
  { objects, reporter }: ApiSession,
  first: LiveRelease,
  skippedLines = 0,
): Promise<ReleaseStatus> {
  const { clock } = objects;
  const line = reporter.startProgress();
  const startedAt = clock.monotonic();
  let reported = skippedLines;
  let pulls: readonly string[] = [];
  let pullsReadAt = startedAt;
  let notice: string | undefined;
  const sayOnce = (text: string | undefined): void => {
    if (text === undefined || text === notice) return;
    notice = text;
    line.end();
    reporter.say(reporter.escape(text));
  };
  const changes = new Changes(objects, [{ resource: releases, name: first.metadata?.name }]);
  try {
    for (;;) {
      const release = await readPatiently({ objects }, first, sayOnce);
      const status: ReleaseStatus = release.status ?? {};
      for (const { text, isWarning } of status.log?.slice(reported) ?? []) {
        line.end();
        if (isWarning) reporter.note(undefined, text);
        else reporter.say(reporter.escape(text));
      }
      reported = Math.max(reported, status.log?.length ?? 0);
      if (isFinished(release)) return status;
      sayOnce(status.message);
      const waitedMs = clock.monotonic() - startedAt;
      if (status.phase === undefined && waitedMs > TAKEOVER_MS)
        sayOnce('No release controller has taken the release yet; see nestor status');
      if (status.phase === undefined && waitedMs > PATIENCE_MS)
        throw new UserError(
          `${describeRelease(release)} waits for a release controller; nestor compose cancel withdraws it`,
        );
      const running = (status.returning ?? status.rollout)?.steps.filter(({ state }) => state === 'Running') ?? [];
      const services = running.flatMap(({ service }) => service ?? []);
      if (running.length > 0 && clock.monotonic() - pullsReadAt > PULLS_MS) {
        pulls = await readPulls({ objects });
        pullsReadAt = clock.monotonic();
      }
      if (services.length + pulls.length > 0) line.show(() => describeWait(services, pulls));
      await changes.next(RECHECK_MS);
    }
  } finally {
    changes.close();
    line.end();
  }
}

async function readPulls({ objects }: Pick<ApiSession, 'objects'>): Promise<string[]> {
  try {
    return listPulls(await objects.list(resources.pods));
  } catch (error) {
    // The next read of the release reports a lost connection or a refusal.
    if (error instanceof ApiError) return [];
    throw error;
  }
}

async function readPatiently(
  { objects }: Pick<ApiSession, 'objects'>,
  first: LiveRelease,
  say: (text: string) => void,
): Promise<LiveRelease> {
  const { client, clock } = objects;
  const startedAt = clock.monotonic();
  for (;;) {
    try {
      return await client.get(releases, objectKey(first));
    } catch (error) {
      if (hasReason(error, 'NotFound')) throw new UserError('the release was deleted; see nestor compose ps --all');
      if (hasReason(error, 'Unauthorized', 'Forbidden')) {
        const problem = `the cluster no longer accepts your credentials (${errorMessage(error)})`;
        const outcome = 'It stops if your user was removed, and otherwise goes on';
        throw new UserError(
          `${problem}, but ${describeRelease(first)} was created. ${outcome}; a colleague can see how it ends in the list of releases`,
        );
      }
      if (!(error instanceof ApiError) || (error.code < 500 && error.code !== 429)) throw error;
      if (clock.monotonic() - startedAt > PATIENCE_MS) {
        const problem = `the cluster has not responded for ${formatDuration(PATIENCE_MS)} (${errorMessage(error)})`;
        throw new UserError(`${problem}. The release goes on without this command; ${followAgain}`);
      }
      say('The connection is lost, and the release goes on without it. Connecting again');
      await delay(clock, 1000);
    }
  }
}
