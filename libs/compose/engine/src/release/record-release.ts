// Records what runs after a release, so that a rollback can return to it.
import { digestOf, type Manifest } from '#compose';
import { type Pins, readPins } from '#images/pins';
import { formatTime, parseQuantity, quantityToNumber, UserError } from '#machinery';
import { servicesIn } from '../control/removal';
import { type Snapshot } from '../control/snapshot';
import { withRunningDigests } from '../state/image-facts';
import { hasPods, isWorkload, type ProjectObjects, serviceOf, writtenDigest } from '../state/project-objects';
import {
  createRecord,
  deleteRecords,
  type HistoryEntry,
  listHistory,
  type RecordContent,
  type ReleaseRecord,
} from '../state/records';
import { contradictsPins } from '../state/revisions';
import { type LiveWorkload, serviceStateOf } from '../state/service-state';
import { describeLimits } from '../state/target';
import { formatImages } from '../up/describe-changes';
import { readSecretHistory } from './secret-history';

const KEPT_RELEASES = 10;
/** So that a series of failures leaves a release to return to. */
const KEPT_DEPLOYED = 2;

type RecordFacts = Omit<ReleaseRecord, 'number' | 'time' | 'images' | 'digest'> & Pick<RecordContent, 'dependencies'>;

/**
 * Completes the record that was reserved for the `id`, or adds one. A second call with the same `id` finds the record of the first.
 * @param earlier all records with content
 * @returns undefined if the project has no services
 */
export async function addRecord(
  objects: ProjectObjects,
  earlier: readonly ReleaseRecord[],
  snapshot: Snapshot,
  { dependencies, ...facts }: RecordFacts,
): Promise<ReleaseRecord | undefined> {
  const manifests = snapshot.manifests.map((one) => (isWorkload(one) ? withRunningDigests(one, snapshot.pods) : one));
  const workloads = manifests.filter((one) => hasPods(one) && servicesIn(one).length > 0);
  if (workloads.length === 0) return undefined;
  const begun = earlier.find(({ id }) => id !== undefined && id === facts.id);
  if (begun !== undefined) return begun;
  const history = await listHistory(objects);
  const reserved = history.find(({ id }) => id !== undefined && id === facts.id);
  const record = {
    ...facts,
    number: reserved?.number ?? nextNumber(history),
    time: formatTime(objects.clock.now()),
    images: formatServiceImages(workloads),
    digest: snapshot.digest,
  };
  const earlierSecrets = await readSecretHistory(objects, earlier);
  await createRecord(objects, record, { manifests, dependencies, earlierSecrets });
  await pruneRecords(objects, [...history.filter((one) => one !== reserved), record]);
  return record;
}

/** Puts a release into the history as `unfinished`, and resolves with its number. A second call with the same `id` finds the first. */
export async function reserveRecord(
  objects: ProjectObjects,
  facts: Omit<HistoryEntry, 'number' | 'time' | 'status' | 'digest'>,
): Promise<number> {
  const history = await listHistory(objects);
  const reserved = history.find(({ id }) => id === facts.id);
  if (reserved !== undefined) return reserved.number;
  // Releases that are cut off prune nothing.
  if (history.at(-1)?.digest === '') await pruneRecords(objects, history);
  const number = nextNumber(history);
  const time = formatTime(objects.clock.now());
  await createRecord(objects, { ...facts, number, time, status: 'unfinished', digest: '' });
  return number;
}

function nextNumber(history: readonly HistoryEntry[]): number {
  return Math.max(0, ...history.map(({ number }) => number)) + 1;
}

/** A line for each service. */
export function formatServiceImages(workloads: readonly LiveWorkload[]): string {
  return workloads.map((one) => `${serviceOf(one)}: ${formatImages(one)}`).join('\n');
}

/**
 * Rejects if another command has overwritten a workload or its versions of images. Its health then says nothing about this release.
 * @param pins default: the pins in each manifest
 */
export async function requireOwnWrites(
  objects: ProjectObjects,
  own: readonly (Manifest & LiveWorkload)[],
  pins?: Pins,
): Promise<void> {
  const lives = await Promise.all(own.map(({ kind, metadata }) => objects.find(kind, metadata.name)));
  for (const [index, workload] of own.entries()) {
    const live = lives[index];
    if (live === undefined) continue;
    const isOverwritten = writtenDigest(live) !== (writtenDigest(workload) ?? digestOf(workload));
    if (isOverwritten || contradictsPins(live, pins ?? readPins(workload.spec?.template)))
      throw new OverwrittenError(
        `another command has changed ${serviceOf(live)} meanwhile; see nestor compose releases`,
      );
  }
}

/** A command that does not wait for its turn, such as one of an earlier version, has deployed too. An automatic rollback would undo its work. */
export class OverwrittenError extends UserError {}

/** An `up` of some services succeeds although an earlier one has left another service broken. */
export function judge({ clock }: ProjectObjects, { owned, pods }: Snapshot): ReleaseRecord['status'] {
  const observation = { pods, warnings: [], now: clock.now(), patienceMs: 0 };
  const isBroken = owned.some((one) => one.kind === 'Deployment' && serviceStateOf(one, observation).failure);
  return isBroken ? 'failed' : 'deployed';
}

/** Records take about a tenth of a small quota, so that they leave room for the services. */
async function pruneRecords(objects: ProjectObjects, records: readonly HistoryEntry[]): Promise<void> {
  const shares = (await describeLimits(objects)).quotas
    .flatMap(({ spec }) => Object.entries(spec?.hard ?? {}))
    .filter(([name]) => /^(count\/)?(secrets|configmaps)$/.test(name))
    .map(([, limit]) => Math.ceil(quantityToNumber(parseQuantity(limit)) / 10));
  const deployed = records.filter(({ status }) => status === 'deployed').slice(-KEPT_DEPLOYED);
  const old = records.slice(0, -Math.min(KEPT_RELEASES, ...shares)).filter((one) => !deployed.includes(one));
  await deleteRecords(objects, old);
}
