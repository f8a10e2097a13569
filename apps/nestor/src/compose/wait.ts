// The commands that wait for containers to exit, and return their exit codes.
import { labelValue, type ServicePlan } from '#compose';
import { delay, systemClock, UserError } from '#machinery';
import { onStopSignal } from '#process';
import { ChildExit } from '#terminal';
import { type Cluster, type ClusterOptions, withRunningProject } from './cluster';
import { memberNames } from './convergence';
import { down } from './down';
import { stopServices } from './lifecycle';
import { withLogs } from './logs';
import { POLL_MS, type ProjectObjects } from './project-objects';
import { checkServiceNames, type ReplicaPod, replicaPods } from './replicas';
import { hasExited } from './workload-control';

const KILLED = 137;
const INTERRUPTED = 130;

/** Waits for the running containers of the services, and exits with the code of the last one. */
export async function wait(
  named: readonly string[],
  options: ClusterOptions & { downProject?: boolean },
): Promise<void> {
  let exitCode = 0;
  await withRunningProject(options, async (objects) => {
    await checkServiceNames(objects, named, options);
    const running = (await replicaPods(objects, named)).filter(({ pod }) => !hasExited(pod));
    if (running.length === 0)
      throw new UserError(`no containers of ${named.join(', ')} run; ps --all shows exit codes`);
    for await (const exit of watchExits(objects, running)) {
      console.log(`container "${exit.pod.metadata?.name}" exited with status code ${exit.code}`);
      exitCode = exit.code;
    }
  });
  if (options.downProject === true) await down(options);
  if (exitCode !== 0) throw new ChildExit(exitCode);
}

interface AttachedRun {
  readonly services: readonly ServicePlan[];
  readonly named: readonly string[];
  readonly exitCodeFrom?: string;
  readonly start: () => Promise<void>;
}

/** `up --abort-on-container-exit`: prints logs until a container exits, and then stops the services. */
export async function runUntilExit(objects: ProjectObjects, cluster: Cluster, run: AttachedRun): Promise<void> {
  const all = run.services.flatMap(memberNames);
  const decisive = run.exitCodeFrom === undefined ? [] : [run.exitCodeFrom];
  const attached = run.named.length > 0 ? [...run.named, ...decisive] : all;
  const prerequisites = run.services
    .flatMap(({ dependencies }) => dependencies)
    .filter(({ name, condition }) => condition === 'service_completed_successfully' && name !== run.exitCodeFrom);
  const watched = attached.filter((name) => !prerequisites.some((one) => one.name === name));
  await run.start();
  const interruption = new AbortController();
  const removeHandlers = onStopSignal(() => interruption.abort());
  const first = await withLogs(objects, cluster, attached, async (endOfLog) => {
    const { value: exit } = await watchExits(objects, await replicaPods(objects, watched), interruption.signal).next();
    removeHandlers();
    if (exit) {
      await endOfLog(exit);
      console.log(`${exit.service}-${exit.index} exited with code ${exit.code}\nAborting on container exit...`);
    }
    await stopServices({ objects, cluster, owned: await objects.owned(), services: attached.map(labelValue) }, {});
    return exit;
  }).finally(removeHandlers);
  if (interruption.signal.aborted) throw new ChildExit(INTERRUPTED);
  let exitCode = first?.code ?? 0;
  if (decisive.some((name) => labelValue(name) !== first?.service))
    exitCode = containerStatusOf((await replicaPods(objects, decisive)).at(-1))?.state?.terminated?.exitCode ?? KILLED;
  if (exitCode !== 0) throw new ChildExit(exitCode);
}

/** Yields each replica once, when its container has exited, even if it is restarted. A pod that is gone counts as killed. */
async function* watchExits(
  objects: ProjectObjects,
  replicas: readonly ReplicaPod[],
  signal?: AbortSignal,
): AsyncGenerator<ReplicaPod & { code: number }, undefined> {
  const waiting = new Set(replicas);
  while (waiting.size > 0 && signal?.aborted !== true) {
    const current = await replicaPods(objects);
    for (const replica of waiting) {
      const now = current.find(
        ({ service, pod }) => service === replica.service && pod.metadata?.uid === replica.pod.metadata?.uid,
      );
      const { state, lastState, restartCount = 0 } = containerStatusOf(now) ?? {};
      const isRestarted =
        state?.waiting !== undefined || restartCount > (containerStatusOf(replica)?.restartCount ?? 0);
      const end = state?.terminated ?? (isRestarted ? lastState?.terminated : undefined);
      if (end === undefined && now !== undefined && !hasExited(now.pod)) continue;
      waiting.delete(replica);
      yield { ...replica, code: end?.exitCode ?? KILLED };
    }
    if (waiting.size > 0) await delay(systemClock, POLL_MS);
  }
}

function containerStatusOf(replica: ReplicaPod | undefined) {
  return replica?.pod.status?.containerStatuses?.[0];
}
