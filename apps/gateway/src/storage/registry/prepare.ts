import { randomUUID } from 'node:crypto';
import { type NameRule, type StrategyContext } from '#kinds';
import {
  type ApiError,
  type DeepReadonly,
  type FieldError,
  invalid,
  isDns1123Subdomain,
  isPathSegmentName,
  jsonEquals,
  type KubernetesObject,
  maskTrailingDash,
  type ObjectMeta,
  showEmptyCollections,
  withValidationBudget,
  zeroStruct,
  type Steps,
} from '#machinery';
import { checkNamespace } from '../../core/codec/request-checks';
import { type ServedResource } from '../../core/resources/served-resource';
import {
  metadataChecks,
  validateFinalizers,
  validateObjectMeta,
  validateObjectMetaUpdate,
} from './object-meta-validation';
import { withoutStored } from './validation-ratcheting';

/** `NameIsDNSSubdomain`, the rule of most kinds. */
const nameIsDnsSubdomain: NameRule = (name, prefix) => isDns1123Subdomain(prefix ? maskTrailingDash(name) : name);

type Warn = (message: string) => void;

/** `BeforeCreate`: completes and validates a new object. @throws Invalid */
export function* prepareNew(
  resource: ServedResource,
  object: KubernetesObject,
  context: StrategyContext,
  warn: Warn,
): Steps<void> {
  const { strategy, definition } = resource;
  const meta = (object.metadata ??= {});
  matchNamespace(resource, meta, context.namespace);
  meta.creationTimestamp = context.now;
  meta.uid = randomUUID();
  delete meta.resourceVersion;
  delete meta.deletionTimestamp;
  delete meta.deletionGracePeriodSeconds;
  delete meta.selfLink;
  if (resource.hasSubresource('status') && strategy.keepsStatusOnCreate !== true) dropStatus(resource, object);
  if (tracksGeneration(resource)) meta.generation = 1;
  strategy.prepareForCreate?.(object, context);
  yield;
  const first = withValidationBudget(() => strategy.validateFirst?.(object) ?? []);
  if (first.length > 0) throw refused(resource, object, first);
  const errors = withValidationBudget(() => [
    ...validateObjectMeta(meta, definition.namespaced, strategy.nameRule ?? defaultNameRule(resource)),
    ...(resource.isCustom ? [] : validateFinalizers(resource.groupResource, meta)),
    ...(strategy.validateCreate?.(object, context) ?? []),
  ]);
  if (errors.length > 0) throw refused(resource, object, errors);
  strategy.canonicalize?.(object);
  for (const warning of strategy.warningsOnCreate?.(object) ?? []) warn(warning);
}

/** `BeforeUpdate`: restores what the request cannot change, and validates the new state. @throws Invalid */
export function prepareChanged(
  resource: ServedResource,
  object: KubernetesObject,
  old: DeepReadonly<KubernetesObject>,
  context: StrategyContext,
  warn: Warn,
): void {
  const { strategy } = resource;
  const { subresource } = context;
  const meta = (object.metadata ??= {});
  const oldMeta = old.metadata as ObjectMeta;
  if (oldMeta.generation === undefined) delete meta.generation;
  else meta.generation = oldMeta.generation;
  delete meta.selfLink;
  const own = subresource === '' ? strategy : strategy.subresources?.[subresource];
  if (subresource === 'status') keepAllButStatus(object, old);
  else if (resource.hasSubresource('status') && (own === strategy || own?.prepareForUpdate === undefined)) {
    keepStatus(object, old);
  }
  own?.prepareForUpdate?.(object, old, context);
  if (subresource !== 'status' && isNewGeneration(resource, object, old))
    meta.generation = (oldMeta.generation ?? 0) + 1;
  meta.uid ??= oldMeta.uid;
  if (meta.uid === '') meta.uid = oldMeta.uid;
  if (oldMeta.creationTimestamp !== undefined) meta.creationTimestamp = oldMeta.creationTimestamp;
  if (oldMeta.deletionTimestamp !== undefined) meta.deletionTimestamp = oldMeta.deletionTimestamp;
  if (oldMeta.deletionGracePeriodSeconds !== undefined) {
    meta.deletionGracePeriodSeconds ??= oldMeta.deletionGracePeriodSeconds;
  }
  const refuse = (validate: () => readonly FieldError[]): void => {
    const errors = withoutStored(withValidationBudget(validate), resource, old, context);
    if (errors.length > 0) throw refused(resource, object, errors);
  };
  if (subresource === '') refuse(() => strategy.validateFirst?.(object) ?? []);
  refuse(() => {
    const metaErrors = validateObjectMetaUpdate(meta, oldMeta);
    const repeated = Array.from({ length: metadataChecks(resource.groupResource) - 1 }, () => metaErrors).flat();
    return [
      ...metaErrors,
      ...(resource.isCustom ? [] : validateFinalizers(resource.groupResource, meta)),
      ...(own?.validateUpdate?.(object, old, context) ?? []),
      ...repeated,
    ];
  });
  for (const warning of own?.warningsOnUpdate?.(object, old) ?? []) warn(warning);
}

/** `EnsureObjectNamespaceMatchesRequestNamespace`. */
export function matchNamespace(resource: ServedResource, meta: ObjectMeta, namespace: string): void {
  if (resource.definition.namespaced) checkNamespace({ metadata: meta }, resource, namespace);
  else delete meta.namespace;
}

type WithStatus = KubernetesObject & { status?: unknown };

function dropStatus(resource: ServedResource, object: WithStatus): void {
  if (object.status === undefined) return;
  if (resource.isCustom) {
    delete object.status;
    return;
  }
  // Go encodes an empty struct with its zero values, but omits a nil pointer. The schema tells which one it is.
  const schema = resource.schema.fields.status?.schema;
  object.status = schema?.type === 'struct' ? zeroStruct(schema) : {};
  resource.strategy.setDefaults?.(object);
}

function keepStatus(object: WithStatus, old: DeepReadonly<WithStatus>): void {
  if (old.status === undefined) delete object.status;
  else object.status = old.status;
}

/** Restores everything but the status, and the metadata that status updates of most kinds may change. */
function keepAllButStatus(object: WithStatus, old: DeepReadonly<WithStatus>): void {
  const { metadata, status, apiVersion, kind } = object;
  for (const key of Object.keys(object)) delete (object as Record<string, unknown>)[key];
  const { metadata: _metadata, status: _status, ...rest } = old as WithStatus;
  Object.assign(object, rest, { kind, apiVersion, metadata }, status === undefined ? {} : { status });
}

/** Names of roles and bindings, such as `system:node`, may be any path segment. Other names are DNS subdomains. */
function defaultNameRule({ definition }: ServedResource): NameRule {
  return definition.group === 'rbac.authorization.k8s.io' ? (name) => isPathSegmentName(name) : nameIsDnsSubdomain;
}

/** The response to a write of an invalid object. */
function refused(resource: ServedResource, object: KubernetesObject, errors: readonly FieldError[]): ApiError {
  return invalid(resource.groupKind, object.metadata?.name ?? '', showEmptyCollections(object, errors));
}

/** Whether `metadata.generation` counts changes of the desired state. */
function tracksGeneration(resource: ServedResource): boolean {
  const rule = resource.strategy.generation;
  return rule === undefined ? resource.hasSubresource('status') : rule !== 'none';
}

/** Whether an update changes the desired state. */
function isNewGeneration(
  resource: ServedResource,
  object: DeepReadonly<KubernetesObject>,
  old: DeepReadonly<KubernetesObject>,
): boolean {
  if (!tracksGeneration(resource)) return false;
  const rule = resource.strategy.generation;
  if (typeof rule === 'function') return rule(object, old);
  return !jsonEquals(desired(object), desired(old));
}

function desired(object: DeepReadonly<KubernetesObject>): object {
  const { metadata: _metadata, status: _status, ...rest } = object as Record<string, unknown>;
  return rest;
}
