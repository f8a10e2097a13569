import { resources } from '#api';
import { digestOf, type Manifest } from '#compose';
import { type Pins, readPins, shortId, taggedName } from '#images/pins';
import { errorMessage, formatTime, ignoring, parseQuantity, quantityToNumber, UserError } from '#machinery';
import { servicesIn } from '../control/removal';
import { type Snapshot, takeSnapshot } from '../control/snapshot';
import { isWorkload, type ProjectObjects, serviceOf, writtenDigest } from '../state/project-objects';
import { createRelease, deleteReleases, listReleases, type Release, type ReleaseContent } from '../state/releases';
import { contradictsPins } from '../state/revisions';
import { type LiveWorkload, serviceStateOf } from '../state/service-state';
import { type Session } from '../state/session';
import { describeLimits } from '../state/target';

const KEPT_RELEASES = 10;
/** So that a series of failures leaves a release to return to. */
const KEPT_DEPLOYED = 2;

interface Recording extends Pick<ReleaseContent, 'dependencies'> {
  readonly command: string;
  /** A success is a release even if it has changed no object. */
  readonly isForced?: boolean;
}

/** Records what `change` leaves, also if it fails. A release that cannot be recorded is only a warning, because its services run. */
export async function withRelease<T>(session: Session, recording: Recording, change: () => Promise<T>): Promise<T> {
  const { objects, reporter } = session;
  const releases = await listReleases(objects);
  // An older version may have deployed the project, and its first update needs a way back too.
  const before = releases.length === 0 ? await takeSnapshot(objects) : undefined;

  const add = async ({ manifests, digest }: Snapshot, facts: Pick<Release, 'status' | 'author' | 'command'>) => {
    const workloads = manifests.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
    if (workloads.length === 0) return;
    const images = workloads.map((one) => `${serviceOf(one)}: ${formatImages(one)}`).join('\n');
    const earlier = await listReleases(objects);
    const number = (earlier.at(-1)?.number ?? 0) + 1;
    const release = { ...facts, number, time: formatTime(objects.clock.now()), images, digest };
    await createRelease(objects, release, { manifests, dependencies: recording.dependencies });
    reporter.say(`Release ${number} ${facts.command ? facts.status : 'is what ran before'}`);
    if (facts.status === 'failed' && facts.command.startsWith('rollback'))
      reporter.say(`If a Job has failed, skip it with: nestor compose ${facts.command} --no-jobs`);
    else if (facts.status === 'failed' && earlier.some(({ status }) => status === 'deployed'))
      reporter.say('Return to the last deployed release with: nestor compose rollback');
    await pruneReleases(objects, [...earlier, release]);
  };
  const record = async (hasSucceeded: boolean): Promise<void> => {
    const after = await takeSnapshot(objects);
    const last = releases.at(-1);
    const status = hasSucceeded ? judge(objects, after) : 'failed';
    const isChanged = after.digest !== (last ?? before)?.digest;
    const isNewSuccess = status === 'deployed' && (recording.isForced === true || last?.status !== 'deployed');
    if (!isChanged && !isNewSuccess) return;
    if (isChanged && before) await add(before, { status: judge(objects, before), author: '', command: '' });
    const review = await ignoring(objects.client.create(resources.selfSubjectReviews, {}), 'NotFound', 'Forbidden');
    await add(after, { status, author: review?.status?.userInfo?.username ?? '', command: recording.command });
  };

  const [result] = await Promise.allSettled([change()]);
  await record(result.status === 'fulfilled').catch((error: unknown) =>
    reporter.warn(undefined, `cannot record the release, so no rollback can return to it: ${errorMessage(error)}`),
  );
  if (result.status === 'rejected') throw result.reason;
  return result.value;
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
  for (const workload of own) {
    const live = await objects.find(workload.kind, workload.metadata.name);
    if (live === undefined) continue;
    const isOverwritten = writtenDigest(live) !== (writtenDigest(workload) ?? digestOf(workload));
    if (isOverwritten || contradictsPins(live, pins ?? readPins(workload.spec?.template)))
      throw new UserError(`another command has changed ${serviceOf(live)} meanwhile; see nestor compose releases`);
  }
}

/** `shop (3f2a9c1b7d10), nginx:1.27`, with the versions of uploaded images. */
export function formatImages({ spec }: LiveWorkload): string {
  const { containers = [], initContainers = [] } = spec?.template.spec ?? {};
  const images = [...containers, ...initContainers].map(({ image = '' }) => {
    const id = readPins(spec?.template).get(taggedName(image) ?? '');
    return id === undefined ? image : `${image} (${shortId(id)})`;
  });
  return [...new Set(images)].join(', ');
}

/** An `up` of some services succeeds although an earlier one has left another service broken. */
function judge({ clock }: ProjectObjects, { owned, pods }: Snapshot): Release['status'] {
  const observation = { pods, warnings: [], now: clock.now(), patienceMs: 0 };
  const isBroken = owned.some((one) => one.kind === 'Deployment' && serviceStateOf(one, observation).failure);
  return isBroken ? 'failed' : 'deployed';
}

/** Releases take about a tenth of a small quota, so that they leave room for the services. */
async function pruneReleases(objects: ProjectObjects, releases: readonly Release[]): Promise<void> {
  const shares = (await describeLimits(objects)).quotas
    .flatMap(({ spec }) => Object.entries(spec?.hard ?? {}))
    .filter(([name]) => /^(count\/)?(secrets|configmaps)$/.test(name))
    .map(([, limit]) => Math.ceil(quantityToNumber(parseQuantity(limit)) / 10));
  const deployed = releases.filter(({ status }) => status === 'deployed').slice(-KEPT_DEPLOYED);
  const old = releases.slice(0, -Math.min(KEPT_RELEASES, ...shares)).filter((one) => !deployed.includes(one));
  await deleteReleases(objects, old);
}
