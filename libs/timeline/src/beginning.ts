import { isObject } from '#machinery';
import { type Moment, type Timeline } from '#timeline/texts';
import { isCertainlyBefore, lastOf, parseSecond, refine } from './moments';
import { type Action, findNumbering, type Revision, type Rollout } from './rollout';

type Request = NonNullable<Timeline['request']>;

export interface Beginning {
  readonly request?: Request;
  /** When the controller first acted on the change. Undefined if it has not yet, or if the record is gone. */
  readonly acted?: Moment;
  /** What happened before this time belongs to earlier rollouts. */
  readonly notBefore: number;
}

/** Writes within this time of each other are taken for one reaction of a controller. */
export const REACTION_MS = 2000;

export function findBeginning(rollout: Rollout): Beginning {
  const writes = listTemplateWrites(rollout);
  const acted = findFirstAction(rollout, writes);
  const request = findRequest(rollout, writes, acted);
  const notBefore = (acted ?? request?.at ?? findFormerActivity(rollout))?.earliest ?? 0;
  // Timestamps of objects have whole seconds.
  return { request, acted, notBefore: notBefore - (notBefore % 1000) };
}

/** The last write of each field manager that owns a part of the pod template, oldest first. It may have changed another field. */
function listTemplateWrites({ workload }: Rollout): Request[] {
  const writes = (workload.metadata?.managedFields ?? []).flatMap(({ fieldsV1, time, manager }) => {
    const spec = isObject(fieldsV1) ? fieldsV1['f:spec'] : undefined;
    const at = parseSecond(time);
    return at && isObject(spec) && 'f:template' in spec ? [{ at, manager }] : [];
  });
  return writes.sort((a, b) => a.at.earliest - b.at.earliest);
}

/** The last sign of an earlier rollout. */
function findFormerActivity({ former, current, actions }: Rollout): Moment | undefined {
  const scaleUps = actions.filter(({ verb, target }) => verb === 'up' && target !== current?.name);
  return lastOf([...former.map(findNumbering), ...scaleUps.map(({ at }) => at)]);
}

function findFirstAction(rollout: Rollout, writes: readonly Request[]): Moment | undefined {
  const { workload, current, former, actions, isRollback, isRecreate } = rollout;
  if (workload.kind !== 'Deployment') return current && refine(findNumbering(current), listOwnTimes(rollout));

  const since = findFormerActivity(rollout);
  const recent = actions.filter(
    ({ at }) => at.latest >= (since?.earliest ?? 0) && at.earliest <= (rollout.completed?.latest ?? Infinity),
  );
  const scaleUp = recent.find(({ verb, target }) => verb === 'up' && target === current?.name);
  const scaleDowns = recent.filter(({ verb, target }) => verb === 'down' && target === former[0]?.name);
  const isRequested = ({ at }: Action, until: Moment): boolean =>
    writes.every((write) => !isCertainlyBefore(at, write.at) || isCertainlyBefore(until, write.at));
  if (current === undefined)
    return isRecreate
      ? scaleDowns.findLast((down) => down.size === 0 && isRequested(down, rollout.now))?.at
      : undefined;

  const own = isRollback ? scaleUp?.at : refine(current.created, scaleUp ? [scaleUp.at] : []);
  if (own === undefined) return scaleDowns.find((down) => isRequested(down, rollout.now))?.at;
  // Without room for a surge, the controller scales the old ReplicaSet down first. `Recreate` even waits until its pods are gone.
  const isWaitedFor = isRecreate && scaleUp !== undefined && scaleUp.at.earliest - own.latest <= REACTION_MS;
  const room = scaleDowns.findLast(
    (down) =>
      down.at.earliest <= own.latest &&
      isRequested(down, own) &&
      (isWaitedFor ? down.size === 0 : isRollback && own.earliest - down.at.latest <= REACTION_MS),
  );
  return room?.at ?? own;
}

/** The times of a StatefulSet's or DaemonSet's actions that cannot belong to the revision before. */
function listOwnTimes({ actions, former }: Rollout): Moment[] {
  // An update begins with a deletion.
  return actions.filter(({ verb }) => former.length === 0 || verb === 'delete').map(({ at }) => at);
}

/**
 * A field manager has only the time of its last write, and a write that only removes a field leaves none. So a write counts as the request
 * only if the controller reacted at once, or if nothing else can have caused the rollout.
 */
function findRequest(rollout: Rollout, writes: readonly Request[], acted: Moment | undefined): Request | undefined {
  const { workload, current, former, actions } = rollout;
  const created = parseSecond(workload.metadata?.creationTimestamp);
  if (created !== undefined && isFirst(current, former))
    return { at: created, manager: writes.find(({ at }) => at.earliest === created.earliest)?.manager };

  const deadline = acted ?? (current && findFirstNewPod(rollout)) ?? rollout.now;
  const write = writes.findLast(({ at }) => !isCertainlyBefore(deadline, at));
  if (write === undefined) return undefined;
  const isLast = write === writes.at(-1);
  const earlierActions = actions.map(({ at }) => at).filter((at) => isCertainlyBefore(at, deadline));
  const activity = lastOf([findFormerActivity(rollout), ...(acted || !current ? earlierActions : [])]);
  const isUnanswered = activity === undefined || isCertainlyBefore(activity, write.at);
  const isPrompt = deadline.earliest - write.at.latest <= (isUnanswered ? REACTION_MS : 0);
  return isPrompt || (isLast && isUnanswered) ? write : undefined;
}

function isFirst(current: Revision | undefined, former: readonly Revision[]): boolean {
  return former.length === 0 && (current?.number ?? 1) === 1;
}

/** The creation of the first pod after the earlier rollouts. */
function findFirstNewPod(rollout: Rollout): Moment | undefined {
  const since = findFormerActivity(rollout)?.earliest ?? 0;
  return rollout.newPods
    .flatMap(({ metadata }) => parseSecond(metadata?.creationTimestamp) ?? [])
    .sort((a, b) => a.earliest - b.earliest)
    .find(({ latest }) => latest >= since);
}
