// A migration can outlast its release, as after a timeout. Ending it, or its database, could leave the data half converted.
import { resources } from '#api';
import { labelValue } from '#compose';
import { formatDuration, UserError } from '#machinery';
import { runOnceAnnotation } from '#pods';
import { recordedDependencies } from '../control/lifecycle';
import { isRunningJob } from '../control/workload-control';
import { type Snapshot } from '../control/snapshot';
import { projectTargets, watchUntil } from '../state/changes';
import { asJob, hasPods, type LiveObject, type ProjectObjects, serviceOf } from '../state/project-objects';
import { selectPods } from '../state/service-state';
import { type Rollout } from './rollout';

/** The running migrations that the rollout would end, or whose dependencies it would replace. */
export function selectDisturbedMigrations(rollout: Rollout, { owned, pods }: Snapshot): LiveObject[] {
  const removed = [...rollout.removeFirst, ...rollout.removeLast].filter(hasPods).map(serviceOf);
  const ending = [...rollout.replaced.map(labelValue), ...removed];
  const isDisturbed = (job: LiveObject): boolean =>
    [serviceOf(job), ...recordedDependencies(job).map(({ name }) => name)].some((name) => ending.includes(name));
  return owned.filter((one) => isMigration(one) && isDisturbed(one) && hasRunningPod(one, pods));
}

/** @throws UserError if one still runs after `limitMs` */
export async function waitForMigrations(
  objects: ProjectObjects,
  migrations: readonly LiveObject[],
  limitMs: number,
): Promise<void> {
  const haveEnded = async (): Promise<boolean> => {
    const pods = await objects.list(resources.pods);
    return !migrations.some((job) => hasRunningPod(job, pods));
  };
  const targets = projectTargets(objects, resources.pods);
  if (await watchUntil(objects, { targets, timeoutMs: limitMs }, haveEnded)) return;
  const problem = `${migrations.map(serviceOf).join(', ')} of an earlier release is still running after ${formatDuration(limitMs)}`;
  throw new UserError(
    `${problem}, and stopping it could leave its work half done; run the command again when it has ended, or add --replace to stop it`,
  );
}

/** A migration that fails and restarts has no work under way between its attempts. */
function hasRunningPod(job: LiveObject, pods: Snapshot['pods']): boolean {
  return selectPods(job, pods).some(({ status }) => status?.containerStatuses?.some(({ state }) => state?.running));
}

/** Other Jobs may be background workers, which never end. */
function isMigration(object: LiveObject): boolean {
  return isRunningJob(object) && asJob(object).spec?.template.metadata?.annotations?.[runOnceAnnotation] !== undefined;
}
