// The commands that wait for containers to exit, and return their exit codes.
import { labelValue, type Project } from '#compose';
import { delay, UserError } from '#machinery';
import { stopServices } from '../control/lifecycle';
import { hasExited } from '../control/workload-control';
import { POLL_MS, type ProjectObjects } from '../state/project-objects';
import { checkServiceNames, type ReplicaPod, replicaPods } from '../state/replicas';
import { type Session } from '../state/session';
import { startProject } from '../release/up';
import { type UpRequest, memberNames } from '../up/up-flags';
import { withLogs } from './logs';

const KILLED = 137;
/** The exit code after Ctrl-C. */
export const INTERRUPTED = 130;

/** Waits for the running containers of the services. Resolves with the exit code of the last one. */
export async function waitForExits(session: Session, named: readonly string[]): Promise<number> {
  await checkServiceNames(session, named);
  const running = (await replicaPods(session.objects, named)).filter(({ pod }) => !hasExited(pod));
  if (running.length === 0) throw new UserError(`no containers of ${named.join(', ')} run; ps --all shows exit codes`);
  let exitCode = 0;
  for await (const exit of watchExits(session.objects, running)) {
    session.reporter.say(`container "${exit.pod.metadata?.name}" exited with status code ${exit.code}`);
    exitCode = exit.code;
  }
  return exitCode;
}

interface AttachedRequest extends UpRequest {
  /** Registers what to call if the user interrupts the wait, and returns a function that unregisters it. */
  readonly onStopSignal: (interrupt: () => void) => () => void;
}

/** `up --abort-on-container-exit`: prints logs until a container exits, and then stops the services. Resolves with the exit code. */
export async function upUntilExit(session: Session, project: Project, run: AttachedRequest): Promise<number> {
  const { objects, reporter } = session;
  const { services } = await startProject(session, project, { ...run, abortOnContainerExit: true });
  const all = services.flatMap(memberNames);
  const decisive = run.exitCodeFrom === undefined ? [] : [run.exitCodeFrom];
  const attached = run.named.length > 0 ? [...run.named, ...decisive] : all;
  const prerequisites = services
    .flatMap(({ dependencies }) => dependencies)
    .filter(({ name, condition }) => condition === 'service_completed_successfully' && name !== run.exitCodeFrom);
  const watched = attached.filter((name) => !prerequisites.some((one) => one.name === name));
  const interruption = new AbortController();
  const removeHandlers = run.onStopSignal(() => interruption.abort());
  const first = await withLogs(session, attached, async (endOfLog) => {
    const { value: exit } = await watchExits(objects, await replicaPods(objects, watched), interruption.signal).next();
    removeHandlers();
    if (exit) {
      await endOfLog(exit);
      reporter.say(`${exit.service}-${exit.index} exited with code ${exit.code}\nAborting on container exit...`);
    }
    await stopServices({ ...session, owned: await objects.owned(), services: attached.map(labelValue) }, {});
    return exit;
  }).finally(removeHandlers);
  if (interruption.signal.aborted) return INTERRUPTED;
  if (decisive.some((name) => labelValue(name) !== first?.service))
    return containerStatusOf((await replicaPods(objects, decisive)).at(-1))?.state?.terminated?.exitCode ?? KILLED;
  return first?.code ?? 0;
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
    if (waiting.size > 0) await delay(objects.clock, POLL_MS);
  }
}

function containerStatusOf(replica: ReplicaPod | undefined) {
  return replica?.pod.status?.containerStatuses?.[0];
}
