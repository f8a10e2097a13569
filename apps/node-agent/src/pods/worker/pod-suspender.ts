import { Inject, Injectable } from '@nestjs/common';
import { type ContainerRuntime } from '#runtime';
import { InheritedFiles } from '../../containers/inherited-files';
import { LocalNode } from '../../node/local-node';
import { decideTermination } from '../../pod-model/decide-termination';
import { type Decision } from '../../pod-model/pod-action';
import { computeStatus } from '../../pod-model/pod-status';
import { type PodView } from '../../pod-model/pod-view';
import {
  isSuspending,
  planSuspension,
  readSuspension,
  recordSuspension,
  suspendedConditionOf,
  type Suspension,
  withoutRemovedContainers,
} from '../../pod-model/suspension';
import { ProbeManager } from '../../probes/probe-manager';
import { RUNTIME } from '../../tokens';
import { PodActions } from './pod-actions';
import { type Observation, PodObserver } from './pod-observer';
import { type PodWorker } from './pod-worker';
import { StatusWriter } from './status-writer';

/** Stops the containers and the sandbox of a pod that the next agent is to start again. Its volumes and its address stay. */
@Injectable()
export class PodSuspender {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    private readonly node: LocalNode,
    private readonly statuses: StatusWriter,
    private readonly probes: ProbeManager,
    private readonly observer: PodObserver,
    private readonly actions: PodActions,
    private readonly inherited: InheritedFiles,
  ) {}

  /** A requested suspension waits while containers are being stopped for another reason: the pod may be about to end by itself. */
  mayBegin(worker: PodWorker, view: PodView, { state, actions }: Decision): boolean {
    if (!worker.mustSuspend || view.termination !== undefined || state === 'finished') return false;
    const hasStops = actions.some(({ type }) => type === 'stop-container' || type === 'stop-sandbox');
    return !hasStops && !view.containers.some(({ id }) => view.stopping.has(id));
  }

  /** The plan is in the API before any container gets a signal. Otherwise the next agent would take the exits for the end of the pod. */
  async begin(worker: PodWorker, view: PodView): Promise<void> {
    const plan = planSuspension(view);
    const status = computeStatus(view, this.statuses.statusOf(worker.uid) ?? worker.current.status, this.node, false);
    status.conditions?.push(recordSuspension(plan));
    this.statuses.set(worker.current, status);
    if (!(await this.statuses.flushed(worker.uid))) return;
    worker.suspension = plan;
    worker.wake();
  }

  /** Whether `proceed` replaces the usual pass. Takes over the plan of a killed agent, and gives the pod back when that is done. */
  isInCharge(worker: PodWorker, now: number): boolean {
    worker.suspension ??= readSuspension(worker.current, now);
    // The pod starts from the status that the suspension has written, so that has to be observed first.
    if (worker.suspension === 'complete' && !worker.mustSuspend && !isSuspending(worker.current))
      worker.suspension = undefined;
    return worker.suspension !== undefined;
  }

  /** One pass. It writes no status before the interrupted containers are removed, because controllers would act on their exits. */
  async proceed(worker: PodWorker, { sandboxes, containers }: Observation): Promise<void> {
    const { suspension } = worker;
    if (typeof suspension !== 'object') return worker.notifyFinished();
    for (const { id } of containers) this.probes.untrack(id);
    // The observer would probe the containers that it is given.
    const view = { ...this.observer.viewOf(worker, { sandboxes, containers: [] }), containers };
    const { state, actions } = decideTermination(view, suspension);
    if (state === 'running') {
      if (await this.actions.perform(worker, actions, view)) worker.wake();
      return;
    }
    const kept = containers.filter(({ name }) => suspension.kept.has(name));
    const interrupted = containers.filter((container) => !kept.includes(container));
    await this.inherited.keepForResumption(worker.current, interrupted);
    // The oldest first, so that a repeated pass does not take an old container for the latest.
    for (const { id } of interrupted.toReversed()) await this.runtime.removeContainer(id);
    for (const { id } of sandboxes)
      if (!kept.some(({ sandboxId }) => sandboxId === id)) await this.runtime.removeSandbox(id);
    this.writeStatus(worker, suspension, { ...view, sandboxes: [], containers: kept, startErrors: new Map() });
    worker.suspension = 'complete';
    worker.notifyFinished();
  }

  private writeStatus(worker: PodWorker, suspension: Suspension, view: PodView): void {
    const previous = this.statuses.statusOf(worker.uid) ?? worker.current.status;
    const status = computeStatus(view, withoutRemovedContainers(previous, suspension), this.node, false);
    status.conditions?.push(suspendedConditionOf(view));
    this.statuses.set(worker.current, status);
  }
}
