import { type FieldSelectorAttributes, type SubjectAccessReview, type SubjectAccessReviewSpec } from '#api';
import { type UserInfo } from '#kinds';
import {
  type FieldError,
  type FieldRequirement,
  type KubernetesObject,
  type ObjectMeta,
  badRequest,
  field,
  invalid,
  tryFieldSelector,
} from '#machinery';
import { type Attributes, type Authorizer } from '../../auth/authz/attributes';
import { nodeNameOf } from '../../auth/authz/node/node-name';
import { type RbacAuthorizer } from '../../auth/authz/rbac-authorizer';
import { decodeBody } from '../../core/codec/decode-body';
import { expectedOf } from '../../core/codec/request-checks';
import { recordCreation } from '../../storage/registry/ownership';
import { managerFromUserAgent } from '../../core/request/write-context';
import { metadataOrder } from '../patcher';
import { type SubresourceHandler } from '../subresource-handler';
import { type ServedResource } from '../../core/resources/served-resource';
import { type ApiRequest } from '../../core/request/api-request';
import { type ObjectResult } from '../../core/request/api-result';
import { parseWriteOptions } from '../../core/request/options';

const group = 'authorization.k8s.io';

/**
 * Handles SubjectAccessReview, LocalSubjectAccessReview and SelfSubjectAccessReview: whether a user may perform a
 * request.
 */
export function accessReviewHandler(
  authorizer: Authorizer,
  about: 'subject' | 'self',
  now: () => number,
): SubresourceHandler {
  return {
    async create(request, info, resource) {
      const decoded = await decodeReview(request, resource);
      recordManager(decoded.review, request, resource, now());
      const review = decoded.review as SubjectAccessReview;
      const { spec } = review;
      validate(review, about === 'self', resource.definition.namespaced ? info.namespace : undefined);
      const user: UserInfo =
        about === 'self'
          ? request.user
          : {
              name: spec.user ?? '',
              groups: spec.groups ?? [],
              ...(spec.uid === undefined ? {} : { uid: spec.uid }),
              ...(spec.extra === undefined ? {} : { extra: spec.extra }),
            };
      const { allowed, reason } = authorizer.authorize(attributesOf(spec, user));
      if (resource.definition.namespaced) review.metadata = { ...review.metadata, namespace: info.namespace };
      const status = { allowed, ...(reason === '' ? {} : { reason }) };
      return respond({ ...review, status } as KubernetesObject, decoded.warnings);
    },
  };
}

/** Handles SelfSubjectRulesReview: the caller's permissions in a namespace. */
export function rulesReviewHandler(rbac: RbacAuthorizer): SubresourceHandler {
  return {
    async create(request, _info, resource) {
      const { review, warnings } = await decodeReview(request, resource);
      const { namespace = '' } = (review as { spec?: { namespace?: string } }).spec ?? {};
      if (namespace === '') throw badRequest('no namespace on request');
      const rules = rbac.rulesFor(request.user, namespace);
      const status = {
        resourceRules: rules
          .filter(({ resources = [] }) => resources.length > 0)
          .map(({ verbs, apiGroups, resources, resourceNames }) => ({
            verbs,
            apiGroups,
            resources,
            ...(resourceNames === undefined || resourceNames.length === 0 ? {} : { resourceNames }),
          })),
        nonResourceRules: rules
          .filter(({ nonResourceURLs = [] }) => nonResourceURLs.length > 0)
          .map(({ verbs, nonResourceURLs }) => ({ verbs, nonResourceURLs })),
        // A node's permissions depend on its pods and cannot be expressed as rules.
        ...(nodeNameOf(request.user) === undefined
          ? { incomplete: false }
          : { incomplete: true, evaluationError: 'node authorizer does not support user rule resolution' }),
      };
      return respond({ ...review, spec: {}, status } as KubernetesObject, warnings);
    },
  };
}

/** A decoded review, and the warnings about its fields. */
export interface DecodedReview {
  readonly review: KubernetesObject;
  readonly warnings: readonly string[];
}

/** Decodes a review like any other object that is created. @throws Invalid for invalid options */
export async function decodeReview(request: ApiRequest, resource: ServedResource): Promise<DecodedReview> {
  const { fieldValidation } = parseWriteOptions(request.query, 'CreateOptions');
  const warnings: string[] = [];
  const review = await decodeBody(request, expectedOf(resource), fieldValidation, (text) => warnings.push(text));
  return { review, warnings };
}

export function recordManager(
  review: KubernetesObject,
  request: ApiRequest,
  resource: ServedResource,
  now: number,
): void {
  const named = request.query.get('fieldManager') ?? '';
  const manager = named === '' ? managerFromUserAgent(request.header('user-agent') ?? '') : named;
  recordCreation(review, resource.schema, manager, '', now);
}

export function respond(object: KubernetesObject, warnings: readonly string[]): ObjectResult {
  return { type: 'object', status: 201, object, warnings };
}

function validate({ spec, metadata }: SubjectAccessReview, isSelf: boolean, namespace: string | undefined): void {
  const { resourceAttributes, nonResourceAttributes } = spec;
  const errors: FieldError[] = [];
  if (resourceAttributes !== undefined && nonResourceAttributes !== undefined) {
    const value = { Path: nonResourceAttributes.path ?? '', Verb: nonResourceAttributes.verb ?? '' };
    const detail = 'cannot be specified in combination with resourceAttributes';
    errors.push(field.invalid('spec.nonResourceAttributes', value, detail));
  }
  if (resourceAttributes === undefined && nonResourceAttributes === undefined) {
    const detail = 'exactly one of nonResourceAttributes or resourceAttributes must be specified';
    errors.push(field.invalid('spec.resourceAttributes', null, detail));
  }
  if (!isSelf && (spec.user ?? '') === '' && (spec.groups ?? []).length === 0) {
    errors.push(field.invalid('spec.user', '', 'at least one of user or group must be specified'));
  }
  errors.push(...validateMetadata(metadata, namespace !== undefined));
  if (namespace !== undefined) {
    if (nonResourceAttributes !== undefined) {
      const detail = 'disallowed on this kind of request';
      errors.push(field.invalid('spec.nonResourceAttributes', nonResourceAttributes, detail));
    } else if (resourceAttributes !== undefined && resourceAttributes.namespace !== namespace) {
      const path = 'spec.resourceAttributes.namespace';
      errors.push(field.invalid(path, resourceAttributes.namespace ?? '', 'must match metadata.namespace'));
    }
  }
  if (errors.length > 0) throw invalid({ group, kind: '' }, '', errors);
}

/** Reviews are not stored, and have no name or labels. */
function validateMetadata(metadata: ObjectMeta = {}, isLocal: boolean): FieldError[] {
  const { managedFields: _managed, namespace, ...others } = metadata;
  if (Object.keys(others).length === 0 && (isLocal || namespace === undefined)) return [];
  const position = (name: string): number => metadataOrder.indexOf(name);
  const shown = Object.fromEntries(Object.entries(metadata).sort(([a], [b]) => position(a) - position(b)));
  return [field.invalid('metadata', shown, isLocal ? 'must be empty except for namespace' : 'must be empty')];
}

function attributesOf(
  { resourceAttributes, nonResourceAttributes }: SubjectAccessReviewSpec,
  user: UserInfo,
): Attributes {
  const {
    verb = '',
    group: apiGroup = '',
    resource = '',
    subresource = '',
    namespace = '',
    name = '',
    fieldSelector,
  } = resourceAttributes ?? {};
  return {
    user,
    verb: resourceAttributes === undefined ? (nonResourceAttributes?.verb ?? '') : verb,
    isResourceRequest: resourceAttributes !== undefined,
    group: apiGroup,
    resource,
    subresource,
    namespace,
    name,
    path: nonResourceAttributes?.path ?? '',
    ...(fieldSelector === undefined ? {} : { fieldSelector: requirementsOf(fieldSelector) }),
  };
}

/**
 * Converts selectors to equality requirements. Others are dropped, which is safe: the request then counts as less
 * restricted.
 */
function requirementsOf({ rawSelector = '', requirements = [] }: FieldSelectorAttributes): FieldRequirement[] {
  if (rawSelector !== '') return tryFieldSelector(rawSelector) ?? [];
  return requirements.flatMap(({ key, operator, values = [] }) =>
    values.length === 1 && (operator === 'In' || operator === 'NotIn')
      ? [{ field: key, negated: operator === 'NotIn', value: values[0] ?? '' }]
      : [],
  );
}
