/** The controller framework: informers, work queues, reconcilers, leader election. See README.md for the pattern. */
export { type ActionRecorder } from './src/action-recorder';
export { alwaysLeader } from './src/always-leader';
export { withoutManagedFields } from './src/bus-informer';
export { type BusInformerFactory, type InformerDump, createInformerFactory } from './src/bus-informer-factory';
export { createActionRecorder } from './src/client-action-recorder';
export { createEventRecorder } from './src/client-event-recorder';
export { adoptOrRelease, controllerReference } from './src/controller-ref';
export { deepEqualSemantic } from './src/deep-equal';
export { type ControllerDependencies } from './src/dependencies';
export { type EventRecorder, type PlannedEvent } from './src/event-recorder';
export { EventThrottle } from './src/event-throttle';
export { type EventWriterOptions } from './src/event-writer';
export { type CacheView, Expectations } from './src/expectations';
export { addFinalizer, removeFinalizer } from './src/finalizers';
export { type Informer, type InformerFactory, type Lister } from './src/informer';
export {
  classesOf,
  type Identities,
  InjectClient,
  InjectClock,
  InjectConfig,
  InjectControlled,
  InjectDependencies,
  InjectInformer,
  type InjectionSources,
  injectionsOf,
  InjectLister,
  InjectLogger,
  InjectRecorder,
  InjectRegistry,
  InjectWatches,
} from './src/injection';
export { type LeaderElector } from './src/leader-elector';
export { ElectionGroup } from './src/election-group';
export { isHeldByGroup, leaseElector } from './src/lease-elector';
export { type ControlledIndex, indexByController } from './src/controlled-index';
export { objectDigest } from './src/object-digest';
export { ObjectCache } from './src/object-cache';
export { PassLimiter } from './src/pass-limiter';
export { PodControl, isNamespaceTerminating } from './src/pod-control';
export { ownNodeInformer, peerNodes } from './src/peer-nodes';
export { type Projection, projection } from './src/projection';
export {
  KeyReconciler,
  type ReconcileResult,
  Reconciler,
  ReconcilerBinding,
  reconcilerOptions,
  TerminalError,
} from './src/reconciler';
export { runReconciler } from './src/run-reconciler';
export { slowStart } from './src/slow-start';
export { staleSyncSkips } from './src/stale-sync-skips';
export { startController } from './src/start-controller';
export { createWatchInformerFactory } from './src/watch-informer-factory';
export { type TemporaryWatches, type Watches } from './src/watches';
export { writeStatus } from './src/write-status';
export { WorkQueue } from './src/work-queue';
export { LoopSupervisor } from './src/supervisor';
export { type CacheSelector, cacheSelectorOf } from './src/watch-informer';
