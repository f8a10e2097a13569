import { shortenErrors } from './validation-budget';
import { aggregate, formatFieldError } from './field-errors';
import { type FieldError } from './field-error';
import { goQuote } from './go-text';
import { formatGroupKind, formatGroupResource, type GroupKind, type GroupResource } from './kinds';
import { ApiError, type StatusDetails, type StatusReason } from './status';

/**
 * The errors of upstream's `apimachinery/pkg/api/errors` with the same codes, reasons, details and messages. Each function
 * returns an error for the caller to throw.
 */

export function failure(code: number, reason: StatusReason, message: string, details?: StatusDetails): ApiError {
  return new ApiError({
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Failure',
    message,
    ...(reason === '' ? {} : { reason }),
    ...(details === undefined ? {} : { details }),
    code,
  });
}

/** Details without empty fields, as with Go's `omitempty`. */
function detailsOf(group: string, kind: string, name: string, more: StatusDetails = {}): StatusDetails {
  return {
    ...(name === '' ? {} : { name }),
    ...(group === '' ? {} : { group }),
    ...(kind === '' ? {} : { kind }),
    ...more,
  };
}

function resourceDetails({ group, resource }: GroupResource, name: string, more?: StatusDetails): StatusDetails {
  return detailsOf(group, resource, name, more);
}

/** 404: `pods "x" not found`. */
export function notFound(resource: GroupResource, name: string): ApiError {
  const message = `${formatGroupResource(resource)} ${goQuote(name)} not found`;
  return failure(404, 'NotFound', message, resourceDetails(resource, name));
}

/** 409: `pods "x" already exists`. */
export function alreadyExists(resource: GroupResource, name: string): ApiError {
  const message = `${formatGroupResource(resource)} ${goQuote(name)} already exists`;
  return failure(409, 'AlreadyExists', message, resourceDetails(resource, name));
}

/** 409 for a create while an object with that name is still being deleted. */
export function beingDeleted(resource: GroupResource, name: string): ApiError {
  const message = `object is being deleted: ${formatGroupResource(resource)} ${goQuote(name)} already exists`;
  return failure(409, 'AlreadyExists', message, resourceDetails(resource, name));
}

/** 409 if all names generated from `generateName` were taken. */
export function generateNameConflict(resource: GroupResource, name: string, retryAfterSeconds: number): ApiError {
  const message = `${formatGroupResource(resource)} ${goQuote(name)} already exists, the server was not able to generate a unique name for the object`;
  return failure(409, 'AlreadyExists', message, resourceDetails(resource, name, { retryAfterSeconds }));
}

/** The cause of a conflict over the resourceVersion. */
export const optimisticLockText =
  'the object has been modified; please apply your changes to the latest version and try again';

/** 409: `Operation cannot be fulfilled on pods "x": …`. */
export function conflict(resource: GroupResource, name: string, cause: string = optimisticLockText): ApiError {
  const message = `Operation cannot be fulfilled on ${formatGroupResource(resource)} ${goQuote(name)}: ${cause}`;
  return failure(409, 'Conflict', message, resourceDetails(resource, name));
}

/** 422: `Pod "x" is invalid: [a, b]`. A single error has no brackets. */
export function invalid(kind: GroupKind, name: string, found: readonly FieldError[]): ApiError {
  const errors = shortenErrors(found);
  const head = `${formatGroupKind(kind)} ${goQuote(name)} is invalid`;
  const message = errors.length === 0 ? head : `${head}: ${aggregate(errors.map(formatFieldError))}`;
  const causes = errors.map(({ reason, message: text, field }) => ({ reason, message: text, field }));
  return failure(
    422,
    'Invalid',
    message,
    detailsOf(kind.group, kind.kind, name, causes.length === 0 ? {} : { causes }),
  );
}

export function badRequest(message: string): ApiError {
  return failure(400, 'BadRequest', message);
}

/** 403: `pods "x" is forbidden: …`. An empty name or resource is left out of the text. */
export function forbidden(resource: GroupResource, name: string, cause: string): ApiError {
  const subject = resource.resource === '' ? '' : `${formatGroupResource(resource)} `;
  const quoted = subject === '' || name === '' ? '' : `${goQuote(name)} `;
  const message = subject === '' ? `forbidden: ${cause}` : `${subject}${quoted}is forbidden: ${cause}`;
  return failure(403, 'Forbidden', message, resourceDetails(resource, name));
}

/** 401. The message gives no details that would help to guess credentials. */
export function unauthorized(): ApiError {
  return failure(401, 'Unauthorized', 'Unauthorized');
}

/** 405 for a verb that the resource does not support: `update is not supported on resources of kind "pods"`. */
export function methodNotSupported(resource: GroupResource, action: string): ApiError {
  const message = `${action} is not supported on resources of kind ${goQuote(formatGroupResource(resource))}`;
  return failure(405, 'MethodNotAllowed', message, resourceDetails(resource, ''));
}

/** 504: the request took too long; it may or may not have had an effect. */
export function timeout(message: string, retryAfterSeconds = 0): ApiError {
  return failure(504, 'Timeout', `Timeout: ${message}`, retryAfter(retryAfterSeconds));
}

/** 504 for the server's own deadline. The message has no prefix. */
export function requestTimeout(message: string): ApiError {
  return failure(504, 'Timeout', message, {});
}

/** 410: the resourceVersion or continue token is too old. */
export function expired(message: string): ApiError {
  return failure(410, 'Expired', message);
}

/** 429: for evictions that a disruption budget forbids, and for requests over a limit. */
export function tooManyRequests(message: string, retryAfterSeconds = 0): ApiError {
  return failure(429, 'TooManyRequests', message, retryAfter(retryAfterSeconds));
}

export function serviceUnavailable(message: string): ApiError {
  return failure(503, 'ServiceUnavailable', message);
}

/** 500: `Internal error occurred: …`, with the cause in the details. */
export function internalError(cause: string): ApiError {
  return failure(500, 'InternalError', `Internal error occurred: ${cause}`, { causes: [{ message: cause }] });
}

/** 500 with the plain message and no reason. Upstream responds so for Go errors that are not a Status. */
export function unknownError(message: string): ApiError {
  return failure(500, '', message);
}

/** 413: `Request entity too large: …`. */
export function requestEntityTooLarge(message: string): ApiError {
  return failure(413, 'RequestEntityTooLarge', `Request entity too large: ${message}`);
}

/** 415: the server cannot decode the media type of the body. */
export function unsupportedMediaType(accepted: readonly string[]): ApiError {
  const message = `the body of the request was in an unknown format - accepted media types include: ${accepted.join(', ')}`;
  return failure(415, 'UnsupportedMediaType', message);
}

/** 406: no representation matches the Accept header. */
export function notAcceptable(accepted: readonly string[]): ApiError {
  return failure(406, 'NotAcceptable', `only the following media types are accepted: ${accepted.join(', ')}`);
}

/** Reason and message of `NewGenericServerResponse` by status code. */
const genericResponses: Readonly<Record<number, readonly [StatusReason, string]>> = {
  400: ['BadRequest', 'the server rejected our request for an unknown reason'],
  401: ['Unauthorized', 'the server has asked for the client to provide credentials'],
  403: ['Forbidden', 'the server does not allow access to the requested resource'],
  404: ['NotFound', 'the server could not find the requested resource'],
  405: ['MethodNotAllowed', 'the server does not allow this method on the requested resource'],
  406: ['NotAcceptable', 'the server was unable to respond with a content type that the client supports'],
  409: ['Conflict', 'the server reported a conflict'],
  415: ['UnsupportedMediaType', 'the server was unable to respond with a content type that the client supports'],
  422: ['Invalid', 'the server rejected our request due to an error in our request'],
  429: ['TooManyRequests', 'the server has received too many requests and has asked us to try again later'],
  500: ['InternalError', 'an error on the server has prevented the request from succeeding'],
  503: ['ServiceUnavailable', 'the server is currently unable to handle the request'],
  504: [
    'Timeout',
    'the server was unable to return a response in the time allotted, but may still be processing the request',
  ],
};

/** An error that has only a status code, for example for an unknown path or a patch that cannot be applied. */
export function genericServerResponse(code: number): ApiError {
  const [reason, message] = genericResponses[code] ?? [
    '',
    `the server responded with the status code ${code} but did not return more information`,
  ];
  return failure(code, reason, message, {});
}

function retryAfter(seconds: number): StatusDetails | undefined {
  return seconds > 0 ? { retryAfterSeconds: seconds } : {};
}
