// Hands a release to the controller, or carries it out in this process on a cluster that takes no Releases.
import { randomUUID } from 'node:crypto';
import { resources } from '#api';
import {
  describeRelease,
  isFinished,
  type ReleasePhase,
  releases,
  type ReleaseSpec,
  type ReleaseStatus,
} from '#compose/releases';
import { formatPins, pinAnnotation } from '#images/pins';
import { ignoring, objectKey, UserError } from '#machinery';
import { afterInterruption, followRelease } from '../control/follow-release';
import { type ProjectObjects } from '../state/project-objects';
import { createReleaseObject, deleteReleaseObjects, type LiveRelease } from '../state/release-objects';
import { type Session } from '../state/session';
import { carryOut, isOutage } from './carry-out';
import { type Content, contentKey, digestContent, packContent } from './content';
import { Journal } from './journal';

const afterOwnInterruption = 'Updated services keep running, and no release has them until you run the command again.';

export interface Submission extends Pick<ReleaseSpec, 'command' | 'fingerprint' | 'images' | 'git'> {
  readonly content: Content;
  /** The lines to print first. */
  readonly plan?: readonly string[];
  /** Pairs of name and ID: the versions of uploaded images that the servers must keep while the release waits. */
  readonly pins: Iterable<readonly [string, string]>;
  /** The project's Releases. Undefined if the cluster does not take Releases. */
  readonly releases: readonly LiveRelease[] | undefined;
  /** Wraps the release if this process carries it out. */
  readonly around?: (work: () => Promise<void>) => Promise<void>;
}

export interface ReleaseOutcome {
  readonly phase: ReleasePhase;
  /** Absent if the release has no record. */
  readonly number?: number;
  /** After a failure: the release that serves again. */
  readonly returnedTo?: number;
  readonly failedServices?: readonly string[];
  readonly snapshots?: ReleaseStatus['snapshots'];
}

/** Its message has the causes, and says what serves now. */
export class ReleaseFailure extends UserError {
  constructor(
    message: string,
    readonly outcome: ReleaseOutcome,
  ) {
    super(message);
  }
}

/** Resolves when the release has succeeded. Rejects with `ReleaseFailure` if it has ended otherwise. */
export async function submitRelease(session: Session, submission: Submission): Promise<ReleaseOutcome> {
  const { objects, onRelease, reporter } = session;
  onRelease?.(submission.releases === undefined ? afterOwnInterruption : afterInterruption());
  const unfinished = submission.releases?.filter((one) => !isFinished(one));
  const repeated = unfinished && (await findRepeated(objects, submission, unfinished));
  // The plan is for a new release. A command that only follows one starts nothing again.
  if (repeated === undefined) for (const line of submission.plan ?? []) reporter.say(reporter.escape(line));
  const release = unfinished && (await findOrCreate(session, submission, unfinished, repeated));
  onRelease?.(release === undefined ? afterOwnInterruption : afterInterruption(release.metadata?.name));
  const status = await (release === undefined ? carryOutHere(session, submission) : followRelease(session, release));
  onRelease?.(undefined);
  const { phase = 'Failed', number, returnedTo, failedServices, snapshots } = status;
  const outcome = { phase, number, returnedTo, failedServices, snapshots };
  if (phase === 'Deployed' || phase === 'Unchanged') return outcome;
  throw new ReleaseFailure([status.failure, status.message].filter(Boolean).join('\n\n'), outcome);
}

async function findOrCreate(
  { objects, reporter }: Session,
  submission: Submission,
  unfinished: readonly LiveRelease[],
  repeated: LiveRelease | undefined,
): Promise<LiveRelease> {
  const { content } = submission;
  if (repeated !== undefined) {
    reporter.say(`Following ${reporter.escape(describeRelease(repeated))}, which deploys the same`);
    for (const later of unfinished.slice(unfinished.indexOf(repeated) + 1))
      reporter.say(`After it, ${reporter.escape(describeRelease(later))} has its turn`);
    return repeated;
  }
  const ofCommit = unfinished.findLast(
    ({ spec }) => spec.cancel === undefined && spec.git !== undefined && spec.git.commit === submission.git?.commit,
  );
  if (ofCommit !== undefined && content.flags.replace !== true)
    reporter.say(
      reporter.escape(
        `This is a new release after ${describeRelease(ofCommit)}, which has the same commit, but other images, variables or flags, or is not yours`,
      ),
    );
  return createRelease(objects, submission);
}

/**
 * The unfinished release that the command repeats. If others wait behind it, it must also have the same author and commit: otherwise the
 * command may be meant to undo those others.
 */
async function findRepeated(
  objects: ProjectObjects,
  { content, fingerprint, git }: Submission,
  unfinished: readonly LiveRelease[],
): Promise<LiveRelease | undefined> {
  if (fingerprint === undefined || content.flags.replace === true) return undefined;
  const same = unfinished.findLast(({ spec }) => spec.fingerprint === fingerprint && spec.cancel === undefined);
  if (same === undefined || same === unfinished.at(-1)) return same;
  // The command is meant to undo a `down` that waits behind that release.
  if (unfinished.slice(unfinished.indexOf(same)).some(({ spec }) => spec.down !== undefined)) return undefined;
  const isOwn = same.spec.git?.commit === git?.commit && same.spec.author?.username === (await readUsername(objects));
  return isOwn ? same : undefined;
}

/** Empty if the cluster does not tell. */
export async function readUsername({ client }: ProjectObjects): Promise<string> {
  const review = await ignoring(client.create(resources.selfSubjectReviews, {}), 'NotFound', 'Forbidden');
  return review?.status?.userInfo?.username ?? '';
}

async function createRelease(objects: ProjectObjects, submission: Submission): Promise<LiveRelease> {
  const { client, namespace } = objects;
  const { command, fingerprint, images, git, content, pins } = submission;
  const packed = packContent(content);
  const replaces = content.flags.replace;
  const data = { [contentKey]: packed.toString('base64') };
  // The controller ends the predecessors at once, so a quota must not refuse the content afterwards.
  if (replaces === true)
    await client.create(resources.secrets, { metadata: { namespace, name: randomUUID() }, data }, { dryRun: true });
  const spec = { command, fingerprint, images, git, contentDigest: digestContent(packed), replaces };
  const release = await createReleaseObject(objects, spec, { [pinAnnotation]: formatPins(pins) });
  const owner = {
    apiVersion: `${releases.group}/${releases.version}`,
    kind: releases.kind,
    name: release.metadata?.name ?? '',
    uid: release.metadata?.uid ?? '',
  };
  const secret = {
    metadata: { ...objectKey(release), ownerReferences: [owner] },
    data,
  };
  try {
    await ignoring(client.create(resources.secrets, secret), 'AlreadyExists');
  } catch (error) {
    // After an outage the Secret may exist.
    if (!isOutage(error)) await deleteReleaseObjects(objects, [release]);
    throw error;
  }
  return release;
}

async function carryOutHere(
  session: Session,
  { command, git, images, content, around = (work) => work() }: Submission,
): Promise<ReleaseStatus> {
  const author = await readUsername(session.objects);
  const journal = new Journal();
  await around(() =>
    carryOut(session, {
      id: randomUUID(),
      spec: { command, git, images },
      author,
      content,
      journal,
      isTemporary: isOutage,
    }),
  );
  return journal.status;
}
