import { type ObjectClient } from '#client';
import { type BaseDependencies, type Registry } from '#telemetry';
import { type ActionRecorder } from './action-recorder';
import { type EventRecorder } from './event-recorder';
import { type InformerFactory } from './informer';
import { type LeaderElector } from './leader-elector';

/** What a controller app is started with, by its `main.ts` or by the composition root of `nestor up`. */
export interface ControllerDependencies extends BaseDependencies {
  /** With the identity of this controller. */
  readonly client: ObjectClient;
  /** Shared by all controllers of the process. */
  readonly informers: InformerFactory;
  readonly elector: LeaderElector;
  /** The arguments become the `source` of events, such as `kubelet` and the name of its node. */
  recorder(component: string, host?: string): EventRecorder;
  /** @param component the `reportingController` of events, e.g. `default-scheduler` */
  actionRecorder(component: string): ActionRecorder;
  readonly metrics: Registry;
  /** How often in a row `Conflict` and `NotFound` are taken for a stale cache, and retried without a warning. Default: always. */
  readonly quietRetries?: number;
  /** For reconcilers without `timeoutMs`. Default: no limit. */
  readonly reconcileTimeoutMs?: number;
}
