import { findCondition } from '#machinery';
import { type Moment, type Phase } from '#timeline/texts';
import { isCertainlyBefore, isNear, parseSecond, REACTION_MS } from './moments';
import { findReturnToProgress, type Rollout } from './rollout';

// Resuming a Deployment removes `spec.paused` together with its time. The only trace is the last transition of the condition `Progressing`.
// It proves a pause if no failure explains it, and it rules out any later pause. Of earlier pauses, nothing is left.

/** What delayed the controller's first action. `idle` means that the records do not tell. */
export function explainLateStart(rollout: Rollout, requested: Moment, acted: Moment): Phase {
  const { workload, former, log } = rollout;
  if (workload.kind !== 'Deployment' || acted.latest - requested.latest <= REACTION_MS) return 'controller';
  const transition = parseSecond(findCondition(workload.status, 'Progressing')?.lastTransitionTime);
  if (transition !== undefined && isCertainlyBefore(transition, requested)) return 'controller';
  const resumed = findReturnToProgress(workload);
  // The first rollout sets the condition, whether or not the Deployment was paused.
  if (resumed === undefined || former.length === 0 || !isNear(resumed, acted)) return 'idle';
  const wasRefused = log.about(workload).some(({ isWarning, at }) => isWarning && !isCertainlyBefore(at, requested));
  return wasRefused || mayHaveBeenStuck(rollout, requested, resumed) ? 'idle' : 'paused';
}

/** When the last pause ended, if it ended during this rollout, and the rollout cannot have exceeded its deadline by `idleSince`. */
export function findResumption(rollout: Rollout, acted: Moment | undefined, idleSince: Moment): Moment | undefined {
  const resumed = findReturnToProgress(rollout.workload);
  if (resumed === undefined || acted === undefined || resumed.earliest - idleSince.latest <= REACTION_MS)
    return undefined;
  return idleSince.latest - acted.earliest < deadlineMs(rollout) ? resumed : undefined;
}

/** Whether the rollout before this one may have exceeded its deadline. */
function mayHaveBeenStuck(rollout: Rollout, requested: Moment, resumed: Moment): boolean {
  const [previous, ...older] = rollout.former;
  if (resumed.latest - (previous?.created.earliest ?? 0) < deadlineMs(rollout)) return false;
  const available =
    rollout.workload.kind === 'Deployment' ? findCondition(rollout.workload.status, 'Available') : undefined;
  const isBeforeRequest = (at: Moment | undefined): boolean => at !== undefined && isCertainlyBefore(at, requested);
  const wasAvailable = available?.status === 'True' && isBeforeRequest(parseSecond(available.lastTransitionTime));
  const hadOlderPods =
    older.some(({ written }) => !isBeforeRequest(written)) ||
    rollout.newPods.some(({ metadata }) => isBeforeRequest(parseSecond(metadata?.creationTimestamp)));
  return !wasAvailable || hadOlderPods;
}

function deadlineMs({ workload }: Rollout): number {
  return workload.kind === 'Deployment' ? (workload.spec?.progressDeadlineSeconds ?? 600) * 1000 : 0;
}
