import { formatGroupVersion, type UserInfo } from '#api';
import { decodeJson, encodeJson, errorMessage, jsonEquals, type JsonValue, type KubernetesObject } from '#machinery';
import { type Logger } from '#telemetry';
import { type CustomResource, isCustomResource } from '../resources/define-resource';
import {
  type Admission,
  type AdmissionHook,
  type ConversionHook,
  Denied,
  type Hook,
  hookId,
  type Operation,
} from './decorators';
import { jsonDiff } from './json-diff';

/** Turns the `request` of an AdmissionReview or a ConversionReview into its `response`, without the UID. Never rejects. */
export type Reviewer = (request: object) => Promise<object>;

/** Calls the method of a webhook. */
export type Invoke = (hook: Hook, ...parameters: unknown[]) => unknown;

interface AdmissionRequest {
  readonly operation: Operation;
  readonly namespace?: string;
  readonly object?: KubernetesObject | null;
  readonly oldObject?: KubernetesObject | null;
  readonly userInfo: UserInfo;
  readonly dryRun?: boolean;
}

interface ConversionRequest {
  readonly desiredAPIVersion: string;
  readonly objects: readonly KubernetesObject[];
}

export const conversionPath = '/convert';

export function admissionPath(hook: AdmissionHook): string {
  return `/${hook.role}/${hookId(hook)}`;
}

/** The reviewers by the path at which they are served. @param finalizers the finalizers of the operator's reconcilers */
export function reviewersOf(
  hooks: readonly Hook[],
  invoke: Invoke,
  logger: Logger,
  finalizers: readonly string[] = [],
): Map<string, Reviewer> {
  const conversions = hooks.filter((hook) => hook.role === 'convert');
  const reviewers = new Map<string, Reviewer>();
  reviewers.set(conversionPath, (request) => convertAll(conversions, request as ConversionRequest, invoke, logger));
  for (const hook of hooks.filter((each) => each.role !== 'convert')) {
    reviewers.set(admissionPath(hook), async (request) =>
      isFinalizerUpdate(hook, request as AdmissionRequest, finalizers)
        ? { allowed: true }
        : admit(hook, request as AdmissionRequest, invoke, logger),
    );
  }
  return reviewers;
}

/**
 * Whether an update only adds the operator's finalizers, or only removes them from an object that is being deleted. An object that
 * was stored before a rule existed could otherwise never be deleted. On the operator's own resources, any finalizer may be removed so.
 */
function isFinalizerUpdate(
  hook: AdmissionHook,
  { object, oldObject }: AdmissionRequest,
  own: readonly string[],
): boolean {
  if (!object || !oldObject) return false;
  const [before, after] = [oldObject.metadata?.finalizers ?? [], object.metadata?.finalizers ?? []];
  const isDeleting = oldObject.metadata?.deletionTimestamp !== undefined;
  const [fewer, more] = isDeleting ? [after, before] : [before, after];
  const changed = more.filter((name) => !fewer.includes(name));
  if (changed.length === 0 || fewer.some((name) => !more.includes(name))) return false;
  const isExempt = (isDeleting && isCustomResource(hook.for)) || changed.every((name) => own.includes(name));
  const rest = (each: KubernetesObject) => ({
    ...each,
    metadata: { ...each.metadata, finalizers: [], managedFields: [] },
  });
  return isExempt && jsonEquals(rest(object), rest(oldObject));
}

async function admit(hook: AdmissionHook, request: AdmissionRequest, invoke: Invoke, logger: Logger): Promise<object> {
  const { operation, namespace, userInfo, dryRun = false } = request;
  const warnings: string[] = [];
  const oldObject = request.oldObject ?? undefined;
  const admission: Admission = {
    operation,
    namespace,
    userInfo,
    dryRun,
    oldObject,
    warn: (text) => warnings.push(text),
  };
  try {
    const original = request.object ?? oldObject;
    const draft = asJson(original);
    const result = await invoke(hook, draft, admission);
    if (hook.role === 'validate' && result !== undefined) {
      throw new TypeError('a validating webhook returns nothing; it refuses a request by throwing Denied');
    }
    const isMutable = hook.role === 'mutate' && operation !== 'DELETE';
    const patch = isMutable ? jsonDiff(original as JsonValue, asJson(result ?? draft)) : [];
    if (patch.length === 0) return { allowed: true, warnings };
    return {
      allowed: true,
      warnings,
      patchType: 'JSONPatch',
      patch: Buffer.from(encodeJson(patch)).toString('base64'),
    };
  } catch (error) {
    if (error instanceof Denied) return { allowed: false, warnings, status: { code: 403, message: error.message } };
    logger.error({ err: error, webhook: hookId(hook) }, 'the webhook failed, and the request is refused');
    // The text of an unexpected error may have details that the client must not see.
    return { allowed: false, warnings, status: { code: 500, message: "the webhook failed; see the operator's log" } };
  }
}

async function convertAll(
  hooks: readonly ConversionHook[],
  { objects, desiredAPIVersion }: ConversionRequest,
  invoke: Invoke,
  logger: Logger,
): Promise<object> {
  try {
    const convertedObjects = [];
    for (const object of objects) convertedObjects.push(await convert(hooks, object, desiredAPIVersion, invoke));
    return { convertedObjects, result: { status: 'Success' } };
  } catch (error) {
    logger.error({ err: error, desiredAPIVersion }, 'the conversion failed');
    return { result: { status: 'Failure', message: errorMessage(error) } };
  }
}

/** Converts to the stored version and from there on. A version without webhooks has the schema of the stored one. */
async function convert(
  hooks: readonly ConversionHook[],
  original: KubernetesObject,
  apiVersion: string,
  invoke: Invoke,
): Promise<KubernetesObject> {
  if (original.apiVersion === apiVersion) return original;
  const ofKind = hooks.filter(({ from }) => from.kind === original.kind);
  const toHub = ofKind.find(({ from }) => from.hub !== undefined && apiVersionOf(from) === original.apiVersion);
  const fromHub = ofKind.find(({ to }) => to.hub !== undefined && apiVersionOf(to) === apiVersion);
  let object = original;
  for (const hook of [toHub, fromHub].filter((step) => step !== undefined)) {
    const converted = (await invoke(hook, object)) as KubernetesObject | undefined;
    if (converted === undefined)
      throw new TypeError(`${hook.type.name}.${hook.method} must return the converted object`);
    const metadata = { ...object.metadata, ...converted.metadata };
    object = { ...converted, apiVersion: apiVersionOf(hook.to), kind: original.kind, metadata };
  }
  return { ...object, apiVersion };
}

function apiVersionOf({ group, version }: CustomResource): string {
  return formatGroupVersion(group, version);
}

/** A copy without the fields that are undefined. */
function asJson(value: unknown): JsonValue {
  return decodeJson(encodeJson(value));
}
