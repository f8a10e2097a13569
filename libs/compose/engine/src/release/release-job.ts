// What the two halves of a release share: the deploy, and the recovery after a failure.
import { digestOf, objectId } from '#compose';
import { findCurrent, type ReleaseSpec } from '#compose/releases';
import { errorMessage, UserError } from '#machinery';
import { hasData, type Snapshot, takeSnapshot } from '../control/snapshot';
import { isWithdrawn } from '../control/workload-control';
import { hasPods, serviceOf } from '../state/project-objects';
import {
  deleteRecords,
  gitStateOf,
  hasContent,
  type HistoryEntry,
  listHistory,
  markFailure,
  readRecord,
  type RecordContent,
  type ReleaseRecord,
} from '../state/records';
import { type ApiSession } from '../state/session';
import { type Content } from './content';
import { type Journal } from './journal';
import { addRecord, judge, reserveRecord } from './record-release';

export interface ReleaseJob {
  /** The UID of the Release, or a random UUID if the command runs the release itself. */
  readonly id: string;
  readonly spec: Pick<ReleaseSpec, 'command' | 'git' | 'images' | 'replaces' | 'cancel'>;
  readonly author: string;
  /** An error if the content could not be read. The release then fails with it. */
  readonly content: Content | Error;
  readonly journal: Journal;
  /** Validates the release record that an automatic rollback is about to apply. Throws if it exceeds the controller's size limits. */
  readonly checkRecord?: (content: RecordContent) => void;
  /** Whether an error only holds the release up. `carryOut` then rejects with it, and a later call goes on. */
  readonly isTemporary: (error: unknown) => boolean;
}

const notRecorded = 'cannot record the release, so no rollback could return to it';

/** Writes the record of one release. */
export class ReleaseRecorder {
  constructor(
    private readonly session: ApiSession,
    private readonly job: ReleaseJob,
  ) {}

  /** Records what runs, if somebody has changed it without a release, so that a rollback can return to it. */
  async recordOutsideChanges(
    history: readonly HistoryEntry[],
    now: Snapshot,
    dependencies: RecordContent['dependencies'],
  ): Promise<void> {
    const { objects, reporter } = this.session;
    const last = history.at(-1);
    // What a release has left halfway has no digest, and is not worth a record.
    const isChanged = last === undefined || (digestAtRest(last) ?? now.digest) !== now.digest;
    if (!isChanged || !now.owned.some(hasPods)) return;
    const facts = { status: judge(objects, now), author: '', command: '', dependencies };
    const before = await this.explainFailure(
      'cannot record what runs now, so no rollback could return to it (--no-rollback deploys without that record)',
      () => addRecord(objects, history.filter(hasContent), now, facts),
    );
    if (before !== undefined) reporter.say(`Release ${before.number} is what ran before`);
  }

  /** Resolves with the number of the release. */
  reserve(): Promise<number> {
    const { id, author, spec } = this.job;
    const facts = { id, author, command: spec.command, images: spec.images ?? '', ...gitStateOf(spec.git) };
    return this.explainFailure(notRecorded, () => reserveRecord(this.session.objects, facts));
  }

  /** Rejects if the record cannot be written. Resolves with undefined if the project has no services. */
  async save(records: readonly ReleaseRecord[], snapshot: Snapshot, status: ReleaseRecord['status']) {
    const { id, author, spec } = this.job;
    const { objects, reporter } = this.session;
    const record = await this.explainFailure(notRecorded, async () =>
      addRecord(objects, records, await this.complete(snapshot, records), {
        id,
        status,
        author,
        command: spec.command,
        ...gitStateOf(spec.git),
        dependencies: await this.findDependencies(records),
      }),
    );
    if (record !== undefined)
      reporter.say(`Release ${record.number} ${spec.cancel === undefined ? status : 'cancelled'}`);
    return record;
  }

  /** Like `save`, for a release that has failed. An error must not keep it from returning. */
  record(records: readonly ReleaseRecord[], snapshot: Snapshot, status: 'failed') {
    return this.noteOnFailure('the failure is listed without its objects', () => this.save(records, snapshot, status));
  }

  /** Takes the release out of the history. */
  async discard(): Promise<void> {
    const { objects } = this.session;
    const own = (await listHistory(objects)).filter(({ id }) => id === this.job.id);
    await deleteRecords(objects, own);
  }

  /** Gives a failed release its outcome, unless its record has one. Resolves with its number, or undefined if it has not begun. */
  async closeAsFailed(): Promise<number | undefined> {
    const { objects } = this.session;
    const history = await listHistory(objects);
    const own = history.find(({ id }) => id === this.job.id);
    if (own?.status !== 'unfinished') return own?.number;
    const { digest } = await takeSnapshot(objects);
    const records = history.filter(hasContent);
    const last = records.at(-1);
    const isAsBefore = last !== undefined && digestAtRest(last) === digest;
    const returnedTo = this.job.journal.status.returnedTo ?? (isAsBefore ? findCurrent(records)?.number : undefined);
    await markFailure(objects, own, returnedTo === undefined ? undefined : { returnedTo, returnedDigest: digest });
    return own.number;
  }

  /** A withdrawn Job is recorded in the version that belongs to the other services. Otherwise a rollback to this record would remove it. */
  async complete(snapshot: Snapshot, records: readonly ReleaseRecord[]): Promise<Snapshot> {
    const withdrawn = snapshot.owned.filter(isWithdrawn).map(serviceOf);
    if (withdrawn.length === 0) return snapshot;
    const { content } = this.job;
    const isRollback =
      !(content instanceof Error) && content.type === 'restore' && this.job.journal.status.failure === undefined;
    const source = isRollback ? content : await this.readLastDeployed(records);
    const present = snapshot.manifests.map(objectId);
    const missing = source?.manifests.filter(
      (one) => withdrawn.includes(serviceOf(one)) && !present.includes(objectId(one)),
    );
    return { ...snapshot, manifests: [...snapshot.manifests, ...(missing ?? [])] };
  }

  private async readLastDeployed(records: readonly ReleaseRecord[]): Promise<RecordContent | undefined> {
    const last = records.findLast(({ status, id }) => status === 'deployed' && id !== this.job.id);
    return last && readRecord(this.session.objects, last);
  }

  /** The services' `depends_on`. A change of one variable has no Compose files, so it takes them from the last deployed release. */
  async findDependencies(records: readonly ReleaseRecord[]): Promise<RecordContent['dependencies']> {
    const { content } = this.job;
    if (!(content instanceof Error) && content.type !== 'variable') return content.dependencies;
    return (await this.readLastDeployed(records))?.dependencies ?? {};
  }

  private async explainFailure<T>(problem: string, work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (this.job.isTemporary(error)) throw error;
      throw new UserError(`${problem}: ${errorMessage(error)}`, { cause: error });
    }
  }

  async noteOnFailure<T>(problem: string, work: () => Promise<T>): Promise<T | undefined> {
    try {
      return await work();
    } catch (error) {
      if (this.job.isTemporary(error)) throw error;
      this.session.reporter.note(undefined, `${problem}: ${errorMessage(error)}`);
      return undefined;
    }
  }
}

/** The digest that the project had after the release, and after its return. Undefined if it has stopped halfway. */
function digestAtRest({ status, digest, returnedDigest }: HistoryEntry): string | undefined {
  return status === 'deployed' ? digest : returnedDigest;
}

/** Declared configs and secrets are overwritten under their names, which changes no workload. */
export function digestWithData({ digest, owned, manifests }: Snapshot): string {
  const used = manifests
    .filter((one) => hasData(one) && serviceOf(one) === undefined)
    .map(({ metadata }) => metadata.name);
  const data = owned.filter((one) => hasData(one) && used.includes(one.metadata?.name ?? ''));
  return digestOf([digest, data.map(({ metadata }) => metadata?.resourceVersion)]);
}
