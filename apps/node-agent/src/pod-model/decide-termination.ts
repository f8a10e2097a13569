import { containersOf } from './pod-containers';
import { type Decision, type PodAction } from './pod-action';
import { type PodView } from './pod-view';

/**
 * Terminates a pod: first all containers except sidecars, then the sidecars one by one in reverse order (KEP-753), then
 * the sandbox. A stop in progress is repeated only to shorten its deadline, as a forced deletion does.
 */
export function decideTermination(
  view: PodView,
  { since, graceSeconds }: { readonly since: number; readonly graceSeconds: number },
): Decision {
  const { sandboxes, stopping, now, pod } = view;
  const sidecars = containersOf(pod)
    .filter(({ kind }) => kind === 'sidecar')
    .map(({ spec }) => spec.name);
  const running = view.containers.filter(({ state }) => state === 'running');
  const others = running.filter(({ name }) => !sidecars.includes(name));
  const last = running.reduce((best, { name }) => Math.max(best, sidecars.indexOf(name)), -1);
  const due = others.length > 0 ? others : running.filter(({ name }) => name === sidecars[last]);

  const deadline = since + graceSeconds * 1000;
  const remaining = Math.max(minimumGraceSeconds, Math.ceil((deadline - now) / 1000));
  const actions: PodAction[] = [];
  for (const { id, name } of due) {
    const kill = stopping.get(id);
    if (kill !== undefined && kill <= Math.max(deadline, now + minimumGraceSeconds * 1000)) continue;
    actions.push({ type: 'stop-container', id, name, message: `Stopping container ${name}`, graceSeconds: remaining });
  }
  if (running.length === 0) {
    for (const { id, state } of sandboxes) if (state === 'ready') actions.push({ type: 'stop-sandbox', id });
  }
  const isDown = running.length === 0 && actions.length === 0;
  return { actions, backingOff: new Map(), state: isDown ? 'finished' : 'running' };
}

/** Gives the process a chance to handle its signal, even after a forced deletion. */
const minimumGraceSeconds = 1;
