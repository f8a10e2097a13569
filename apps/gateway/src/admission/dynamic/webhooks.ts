import { randomUUID } from 'node:crypto';
import { type MutatingWebhook, resources, type ValidatingWebhook } from '#api';
import { ExpressionError } from '#cel';
import { toCelValue } from '#kinds/rules';
import {
  ApiError,
  applyJsonPatch,
  badRequest,
  copyJson,
  type DeepReadonly,
  forbidden,
  goQuote,
  internalError,
  type JsonObject,
  type KubernetesObject,
  parseJson,
} from '#machinery';
import { type ServedResource } from '../../core/resources/served-resource';
import { SimulatedWebhookError, WebhookError } from '../../extensions/proxy/webhook-caller';
import { type Authorizer } from '../../auth/authz/attributes';
import { type AdmissionPlugin, type AdmissionRequest } from '../admission';
import { convert, reviewRequest } from './admission-review';
import { type CallPlace, noteResponse, noteMutation } from './audit-annotations';
import { authorizerVariables } from './authorizer-variables';
import { conditionsHold } from './match-conditions';
import { matchRequest } from './match-resources';
import { type PolicyDependencies } from './policy-scope';
import { replaceObject } from './replace-object';
import { type ReviewResponse, type WebhookClient } from './webhook-client';

type Webhook = DeepReadonly<MutatingWebhook | ValidatingWebhook>;

export interface WebhookDependencies extends PolicyDependencies {
  readonly client: WebhookClient;
}

const configurations = {
  mutate: resources.mutatingWebhookConfigurations,
  validate: resources.validatingWebhookConfigurations,
};

/** Asks the webhooks of all configurations, mutating ones in the order of their names, validating ones at the same time. */
export function webhookAdmission(dependencies: WebhookDependencies): AdmissionPlugin {
  return {
    name: 'AdmissionWebhooks',
    mutate: (request) => {
      const hooks = hooksFor('mutate', request, dependencies);
      return hooks.length === 0 ? undefined : mutate(hooks, request, dependencies);
    },
    validate: (request) => {
      const hooks = hooksFor('validate', request, dependencies);
      return hooks.length === 0 ? undefined : validate(hooks, request, dependencies);
    },
  };
}

/** The webhooks to consider for a request, in the order of their configurations. None if no webhook matches it. */
function hooksFor(
  step: 'mutate' | 'validate',
  request: AdmissionRequest,
  { table, labelsOf }: WebhookDependencies,
): readonly Webhook[] {
  // A webhook could otherwise keep itself, or others, from being removed.
  if (request.resource.definition.group === 'admissionregistration.k8s.io') return [];
  const { cache } = table.require(configurations[step]);
  if (cache.size === 0) return [];
  const hooks = cache
    .range(cache.prefix)
    .flatMap(({ object }) => (object as { webhooks?: readonly Webhook[] }).webhooks ?? []);
  // One that matches may change the labels by which others select the object.
  return hooks.some((hook) => matchRequest(hook, request, labelsOf) !== undefined) ? hooks : [];
}

async function mutate(
  hooks: readonly Webhook[],
  request: AdmissionRequest,
  dependencies: WebhookDependencies,
): Promise<void> {
  const asked = new Set<Webhook>();
  const again = new Set<Webhook>();
  for (const [index, hook] of hooks.entries()) {
    if (!(await changeBy(hook, request, dependencies, { round: 0, index }))) continue;
    // Webhooks that asked for it see the changes of later ones.
    for (const earlier of asked) if (isReinvoked(earlier)) again.add(earlier);
    asked.add(hook);
  }
  for (const hook of again) {
    await changeBy(hook, request, dependencies, { round: 1, index: hooks.indexOf(hook) });
  }
}

function isReinvoked(hook: Webhook): boolean {
  return 'reinvocationPolicy' in hook && hook.reinvocationPolicy === 'IfNeeded';
}

/** @returns whether the webhook has changed the object */
async function changeBy(
  hook: Webhook,
  request: AdmissionRequest,
  dependencies: WebhookDependencies,
  place: CallPlace,
): Promise<boolean> {
  const result = await ask(hook, request, dependencies);
  if (result === undefined) return false;
  const { response, version } = result;
  const { cache } = dependencies.table.require(configurations.mutate);
  if (response.patch === undefined || response.patch === '' || request.object === undefined) {
    noteMutation(request, hook, place, undefined, cache);
    return false;
  }
  if (response.patchType !== 'JSONPatch') {
    throw callFailure(hook, new WebhookError(`webhook returned response.patch but not response.patchType=JSONPatch`));
  }
  const patch = Buffer.from(response.patch, 'base64').toString('utf8');
  const isChanged = await applyPatch(hook, patch, request, version);
  noteMutation(request, hook, place, patch, cache);
  return isChanged;
}

async function applyPatch(
  hook: Webhook,
  patch: string,
  request: AdmissionRequest,
  version: ServedResource,
): Promise<boolean> {
  const { object, resource } = request;
  if (object === undefined) return false;
  const shown = await convert(object, resource, version);
  try {
    const { value } = applyJsonPatch(copyJson(shown) as JsonObject, parseJson(patch));
    replaceObject(request, (await convert(value as KubernetesObject, version, resource)) as JsonObject);
    return true;
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof SyntaxError)) throw error;
    throw internalError(`failed calling webhook ${goQuote(hook.name)}: invalid patch: ${error.message}`);
  }
}

async function validate(
  hooks: readonly Webhook[],
  request: AdmissionRequest,
  dependencies: WebhookDependencies,
): Promise<void> {
  const results = await Promise.allSettled(hooks.map((hook) => ask(hook, request, dependencies)));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

/** @returns undefined if the webhook is not concerned, or may fail. @throws ApiError if it denies the request */
async function ask(
  hook: Webhook,
  request: AdmissionRequest,
  { client, labelsOf, authorizer }: WebhookDependencies,
): Promise<{ readonly response: ReviewResponse; readonly version: ServedResource } | undefined> {
  const version = matchRequest(hook, request, labelsOf);
  if (version === undefined) return undefined;
  const uid = randomUUID();
  const review = await reviewRequest(request, version, uid);
  try {
    if (!isConcerned(hook, request, review, authorizer)) return undefined;
    if (request.dryRun && !['None', 'NoneOnDryRun'].includes(hook.sideEffects)) {
      throw badRequest(`admission webhook ${goQuote(hook.name)} does not support dry run`);
    }
    const response = await client.review(hook, review);
    for (const warning of response.warnings ?? []) request.warn(warning);
    noteResponse(request, hook, response.auditAnnotations);
    if (response.allowed !== true) throw denial(hook, response);
    return { response, version };
  } catch (error) {
    if (!(error instanceof WebhookError)) throw error;
    if (error instanceof SimulatedWebhookError) {
      request.warn(`admission webhook ${goQuote(hook.name)} is skipped: ${error.message}`);
      return undefined;
    }
    if (hook.failurePolicy === 'Ignore') return undefined;
    throw callFailure(hook, error);
  }
}

function isConcerned(
  { matchConditions = [], failurePolicy }: Webhook,
  request: AdmissionRequest,
  review: object,
  authorizer: Authorizer,
): boolean {
  if (matchConditions.length === 0) return true;
  const { object, oldObject } = review as { object: never; oldObject: never };
  const scope = {
    object: toCelValue(object, undefined),
    oldObject: toCelValue(oldObject, undefined),
    request: toCelValue(review as never, undefined),
    ...authorizerVariables(authorizer, request),
  };
  try {
    return conditionsHold(matchConditions, scope);
  } catch (error) {
    if (!(error instanceof ExpressionError)) throw error;
    if (failurePolicy === 'Ignore') return false;
    const { definition } = request.resource;
    throw forbidden({ group: definition.group, resource: definition.plural }, request.name, error.message);
  }
}

function callFailure({ name }: Webhook, error: WebhookError): ApiError {
  return internalError(`failed calling webhook ${goQuote(name)}: failed to call webhook: ${error.message}`);
}

function denial({ name }: Webhook, { status = {} }: ReviewResponse): ApiError {
  const by = `admission webhook ${goQuote(name)} denied the request`;
  const { message = '', reason = '', code = 0 } = status;
  const text = message === '' ? reason : message;
  return new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    ...(status as object),
    status: 'Failure',
    message: text === '' ? `${by} without explanation` : `${by}: ${text}`,
    code: code < 400 || code > 599 ? 400 : code,
  });
}
