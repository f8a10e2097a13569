/** The package `@nestor/operator`, also `nestor/operator`: operators for any Kubernetes. See README.md and docs/develop/operators.md. */
export { type Resource, resources } from '#api';
export type * from '#api/types';
export { connect, type Connection, type RawCall, type Reply, TransportError, type WatchEvent } from '#client';
export {
  type ControlledIndex,
  type Informer,
  InjectClock,
  InjectControlled,
  InjectInformer,
  InjectLister,
  InjectLogger,
  InjectRegistry,
  InjectWatches,
  KeyReconciler,
  type Lister,
  type ReconcileResult,
  Reconciler,
  TerminalError,
  type Watches,
} from '#controller';
export {
  ApiError,
  type Clock,
  type DeepReadonly,
  findCondition,
  hasReason,
  ignoring,
  isConditionTrue,
  keyOf,
  type KubernetesObject,
  objectKey,
  type Timer,
} from '#machinery';
export { Counter, createLogger, Gauge, Histogram, type Logger, type Registry } from '#telemetry';
export { DefinitionError } from './src/definition-error';
export { KubeClient } from './src/kube-client';
export { manifestsOf, Operator } from './src/operator';
export { Permissions } from './src/permissions';
export { rules } from './src/resources/crd-version';
export {
  type CustomResource,
  defineResource,
  defineVersion,
  existingResource,
  type ObjectOf,
  type Stored,
} from './src/resources/define-resource';
export { runOperator } from './src/runtime/run-operator';
export { type RunningOperator, startOperator } from './src/runtime/start-operator';
export { type StartOptions } from './src/runtime/start-options';
export {
  type Admission,
  ConversionWebhook,
  Denied,
  MutatingWebhook,
  ValidatingWebhook,
} from './src/webhooks/decorators';
