// The steps of a rollout, and which of them comes next. It does no I/O.
import { type RolloutProgress, type RolloutStep } from '#compose/releases';

export type Action = RolloutStep['action'];

export function listSteps(services: readonly string[], takesSnapshots: boolean): RolloutStep[] {
  const waiting = (action: Action): RolloutStep => ({ action, state: 'Waiting' });
  return [
    ...(takesSnapshots ? [waiting('snapshot')] : []),
    waiting('remove'),
    waiting('write'),
    ...services.map((service) => ({ ...waiting('start'), service })),
    waiting('finish'),
  ];
}

/** Undefined when all is done. The services are one action, which lasts until `finish` has begun, because a ready one can still fail. */
export function nextAction({ steps }: RolloutProgress): Action | undefined {
  const open = steps.find(({ action, state }) => action !== 'start' && state !== 'Done');
  return open?.action === 'finish' && open.state === 'Waiting' ? 'start' : open?.action;
}

/** @param service absent: all steps of the action */
export function withState(
  progress: RolloutProgress,
  action: Action,
  state: RolloutStep['state'],
  service?: string,
): RolloutProgress {
  const isMeant = (step: RolloutStep): boolean => step.action === action && (service ?? step.service) === step.service;
  return { ...progress, steps: progress.steps.map((step) => (isMeant(step) ? { ...step, state } : step)) };
}

/** Marks these services as failed, and all that was still running. */
export function withFailure(progress: RolloutProgress, services: readonly string[]): RolloutProgress {
  const hasFailed = ({ state, service = '' }: RolloutStep): boolean =>
    state === 'Running' || services.includes(service);
  return { ...progress, steps: progress.steps.map((step) => (hasFailed(step) ? { ...step, state: 'Failed' } : step)) };
}

/** The services whose workloads are written, each with whether it has become ready. */
export function listStarted({ steps }: RolloutProgress): Map<string, boolean> {
  const started = steps.filter(({ action, state }) => action === 'start' && state !== 'Waiting');
  return new Map(started.map(({ service = '', state }) => [service, state === 'Done']));
}
