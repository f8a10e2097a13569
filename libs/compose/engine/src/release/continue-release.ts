// What the release controller calls.
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type Release, type Removal } from '#compose/releases';
import {
  ApiError,
  asError,
  type Clock,
  errorMessage,
  ignoring,
  objectKey,
  type Stored,
  terminalText,
  UserError,
} from '#machinery';
import { watchUntil } from '../state/changes';
import { ProjectObjects } from '../state/project-objects';
import { type ApiSession } from '../state/session';
import { carryOut, isOutage } from './carry-out';
import { carryOutRemoval } from './carry-out-removal';
import { type Content, contentKey, requireSmallEnough, unpackContent } from './content';
import { Journal, type StatusChange } from './journal';

/** The command creates the Secret right after the Release, which owns it. */
const CONTENT_WAIT_MS = 120_000;
/** How long a release tries again after errors of the API, beyond the time for its services. */
const RETRY_LIMIT_MS = 15 * 60_000;

export interface ControllerAccess {
  /** With the rights of the release's author. */
  readonly client: ObjectClient;
  readonly clock: Clock;
  /** Aborts when the release must not go on in this call. The client and `writeStatus` then reject. */
  readonly signal: AbortSignal;
  readonly writeStatus: (change: StatusChange) => Promise<void>;
}

/** Goes on from the release's status, until it has ended. After a rejection, call it again with the newest status. */
export async function continueRelease(release: Stored<Release>, access: ControllerAccess): Promise<void> {
  const { clock, signal } = access;
  const { metadata, spec } = release;
  const journal = new Journal(release.status, access.writeStatus);
  let waitMs = 0;
  const isTemporary = (error: unknown): boolean => {
    if (signal.aborted) return true;
    const { rollout, returning = rollout } = journal.status;
    const isOverdue =
      clock.now() - Date.parse(returning?.startedAt ?? spec.submittedAt ?? '') > waitMs + RETRY_LIMIT_MS;
    return !isOverdue && (isOutage(error) || (error instanceof ApiError && error.code === 409));
  };
  const job = { id: metadata.uid, spec, author: spec.author?.username ?? '', journal, isTemporary };
  try {
    if (spec.down !== undefined)
      return await carryOutRemoval(openSession(release, access, journal, spec.down), job, spec.down);
    const content = await readContent(release, access).catch((error: unknown) => {
      if (signal.aborted || isOutage(error)) throw error;
      return asError(error);
    });
    if (!(content instanceof Error)) waitMs = content.flags.waitTimeout * 1000;
    const origin = !(content instanceof Error) && content.type === 'files' ? content : {};
    await carryOut(openSession(release, access, journal, origin), { ...job, content, checkRecord: requireSmallEnough });
  } catch (error) {
    if (!signal.aborted) await access.writeStatus({ message: `Trying again after an error: ${errorMessage(error)}` });
    throw error;
  }
}

function openSession(
  { metadata, spec }: Stored<Release>,
  { client, clock }: ControllerAccess,
  journal: Journal,
  { files, paths }: Pick<Removal, 'files' | 'paths'>,
): ApiSession {
  return {
    cluster: { client },
    objects: new ProjectObjects(client, clock, spec.project, metadata.namespace ?? '', files, paths),
    reporter: {
      say: (text) => journal.log(text),
      note: (_, text) => journal.log(text, true),
      startProgress: () => ({ show: () => undefined, end: () => undefined }),
      escape: terminalText,
    },
  };
}

async function readContent(release: Stored<Release>, { client, clock }: ControllerAccess): Promise<Content> {
  const { namespace, name } = objectKey(release);
  const targets = [{ resource: resources.secrets, name }];
  const timeoutMs = release.spec.cancel === undefined ? CONTENT_WAIT_MS : 0;
  const read = () => ignoring(client.get(resources.secrets, { namespace, name }), 'NotFound');
  const secret = await watchUntil({ client, clock, namespace }, { targets, timeoutMs }, read);
  // A copy of an unfinished release, such as one from a backup, has another UID.
  if (secret?.metadata?.ownerReferences?.[0]?.uid !== release.metadata.uid)
    throw new UserError('the Secret with the content of this release is missing; run the command again');
  return unpackContent(Buffer.from(secret.data?.[contentKey] ?? '', 'base64'), release.spec.contentDigest);
}
