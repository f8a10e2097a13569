// What the two halves of a release share: the deploy, and the recovery after a failure.
import { digestOf, objectId } from '#compose';
import { type ReleaseSpec } from '#compose/releases';
import { errorMessage } from '#machinery';
import { hasData, type Snapshot } from '../control/snapshot';
import { isWithdrawn } from '../control/workload-control';
import { serviceOf } from '../state/project-objects';
import { gitStateOf, readRecord, type RecordContent, type ReleaseRecord } from '../state/records';
import { type ApiSession } from '../state/session';
import { type Content } from './content';
import { type Journal } from './journal';
import { addRecord } from './record-release';

export interface ReleaseJob {
  /** The UID of the Release, or a random UUID if the command runs the release itself. */
  readonly id: string;
  readonly spec: Pick<ReleaseSpec, 'command' | 'git' | 'replaces' | 'cancel'>;
  readonly author: string;
  /** An error if the content could not be read. The release then fails with it. */
  readonly content: Content | Error;
  readonly journal: Journal;
  /** Validates the release record that an automatic rollback is about to apply. Throws if it exceeds the controller's size limits. */
  readonly checkRecord?: (content: RecordContent) => void;
  /** Whether an error only holds the release up. `carryOut` then rejects with it, and a later call goes on. */
  readonly isTemporary: (error: unknown) => boolean;
}

/** Writes the record of one release. */
export class ReleaseRecorder {
  constructor(
    private readonly session: ApiSession,
    private readonly job: ReleaseJob,
  ) {}

  /** A release that cannot be recorded is only a warning, because its services run. */
  async record(records: readonly ReleaseRecord[], snapshot: Snapshot, status: ReleaseRecord['status']) {
    const { id, author, spec } = this.job;
    const { objects, reporter } = this.session;
    const git = gitStateOf(spec.git);
    const record = await this.noteOnFailure('cannot record the release, so no rollback can return to it', async () => {
      const dependencies = await this.findDependencies(records);
      return addRecord(objects, records, await this.complete(snapshot, records), {
        id,
        number: this.job.journal.status.number,
        status,
        author,
        command: spec.command,
        ...git,
        dependencies,
      });
    });
    if (record !== undefined)
      reporter.say(`Release ${record.number} ${spec.cancel === undefined ? status : 'cancelled'}`);
    return record;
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

/** Declared configs and secrets are overwritten under their names, which changes no workload. */
export function digestWithData({ digest, owned, manifests }: Snapshot): string {
  const used = manifests
    .filter((one) => hasData(one) && serviceOf(one) === undefined)
    .map(({ metadata }) => metadata.name);
  const data = owned.filter((one) => hasData(one) && used.includes(one.metadata?.name ?? ''));
  return digestOf([digest, data.map(({ metadata }) => metadata?.resourceVersion)]);
}
