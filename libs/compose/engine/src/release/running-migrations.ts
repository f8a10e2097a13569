// A migration can outlast its release, as after a timeout. Ending it, or its database, could leave the data half converted.
// A Job that others wait for is a migration, and so is a `pre_start` hook. The run of a schedule that is removed is treated like one.
import { resources } from '#api';
import { labelValue } from '#compose';
import { formatDuration, UserError } from '#machinery';
import { runOnceAnnotation } from '#pods';
import { hookedServiceOf, isHookPod, isHookUnderWay } from '../control/hooks';
import { recordedDependencies } from '../control/lifecycle';
import { isRunningJob, isStopped } from '../control/workload-control';
import { type Snapshot } from '../control/snapshot';
import { projectTargets, watchUntil } from '../state/changes';
import { asJob, hasPods, isScheduled, type LiveObject, type ProjectObjects, serviceOf } from '../state/project-objects';
import { selectPods } from '../state/service-state';
import { type Rollout } from './rollout';

/** The running migrations that the rollout would end, or whose dependencies it would replace. */
export function selectDisturbedMigrations(rollout: Rollout, { owned, pods }: Snapshot): LiveObject[] {
  const ending = listEndingServices(rollout);
  const jobs = owned.filter((one) => isMigration(one) && needsAny(one, ending));
  const schedules = [...rollout.removeFirst, ...rollout.removeLast].filter(isScheduled);
  return [...jobs, ...schedules, ...selectEarlierHooks(rollout)].filter((one) => isAtWork(one, pods));
}

/**
 * The running migrations whose dependencies the automatic rollback would replace, and the hooks for which a service has stopped.
 * A migration that depends on a failed service does not count, because only the return can repair that service.
 */
export function selectHarmedByReturn(
  rollout: Rollout,
  { owned, pods }: Snapshot,
  failed: readonly string[],
): LiveObject[] {
  const ending = listEndingServices(rollout);
  const stopped = owned.filter(isStopped).map(serviceOf);
  return owned.filter((one) => {
    if (!(isMigration(one) || isHookPod(one)) || !isAtWork(one, pods)) return false;
    if (isHookPod(one) && stopped.includes(hookedServiceOf(one))) return true;
    return dependsOnAny(one, ending) && !dependsOnAny(one, failed.map(labelValue));
  });
}

/** The pods of other commands' hooks that must be gone before the rollout begins, also those that have ended or not yet started. */
export function selectEarlierHooks(rollout: Rollout): LiveObject[] {
  const ending = listEndingServices(rollout);
  const started = rollout.services.map(({ name }) => labelValue(name));
  const deployed = rollout.existing.filter(hasPods).map(serviceOf);
  return rollout.existing.filter(isHookPod).filter((pod) => {
    const service = hookedServiceOf(pod);
    const isLeftOver = !deployed.includes(service) && !isHookUnderWay(pod);
    return started.includes(service) || isLeftOver || needsAny(pod, ending);
  });
}

/** `migrate, pre_start of api` */
export function formatMigrations(migrations: readonly LiveObject[]): string {
  return migrations.map((one) => (isHookPod(one) ? `pre_start of ${hookedServiceOf(one)}` : serviceOf(one))).join(', ');
}

/** Resolves with false if one still runs after `limitMs`. */
export async function waitForMigrations(
  objects: ProjectObjects,
  migrations: readonly LiveObject[],
  limitMs: number,
): Promise<boolean> {
  const haveEnded = async (): Promise<boolean> => {
    const pods = await objects.list(resources.pods);
    return !migrations.some((one) => isAtWork(one, pods));
  };
  const targets = projectTargets(objects, resources.pods);
  return (await watchUntil(objects, { targets, timeoutMs: limitMs }, haveEnded)) === true;
}

/** For the migrations of earlier commands. @throws UserError if one still runs after `limitMs` */
export async function requireEndOfMigrations(
  objects: ProjectObjects,
  migrations: readonly LiveObject[],
  limitMs: number,
): Promise<void> {
  if (await waitForMigrations(objects, migrations, limitMs)) return;
  const problem = `${formatMigrations(migrations)} of an earlier release is still running after ${formatDuration(limitMs)}`;
  throw new UserError(
    `${problem}, and stopping it could leave its work half done; run the command again when it has ended, or add --replace to stop it`,
  );
}

function listEndingServices({ removeFirst, removeLast, replaced }: Rollout): (string | undefined)[] {
  return [...replaced.map(labelValue), ...[...removeFirst, ...removeLast].filter(hasPods).map(serviceOf)];
}

/** Whether the migration belongs to one of the services, or depends on one. */
function needsAny(migration: LiveObject, services: readonly (string | undefined)[]): boolean {
  const own = isHookPod(migration) ? hookedServiceOf(migration) : serviceOf(migration);
  return services.includes(own) || dependsOnAny(migration, services);
}

function dependsOnAny(migration: LiveObject, services: readonly (string | undefined)[]): boolean {
  return recordedDependencies(migration).some(({ name }) => services.includes(name));
}

/** A Job that fails and restarts has no work under way between its attempts. */
function isAtWork(migration: LiveObject, pods: Snapshot['pods']): boolean {
  if (isHookPod(migration))
    return pods.some((pod) => pod.metadata?.uid === migration.metadata?.uid && isHookUnderWay(pod));
  const own = selectPods({ ...asJob(migration), kind: 'Job' }, pods);
  return own.some(({ status }) => status?.containerStatuses?.some(({ state }) => state?.running));
}

/** Other Jobs may be background workers, which never end. */
function isMigration(object: LiveObject): boolean {
  return isRunningJob(object) && asJob(object).spec?.template.metadata?.annotations?.[runOnceAnnotation] !== undefined;
}
