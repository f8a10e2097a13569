import { type ServiceError, status } from '@grpc/grpc-js';
import { storeErrors } from '../src/errors';
import { StoreError, type StoreErrorCode } from '../src/key-value-store';

/** etcd's errors by message, because the status code alone is ambiguous. */
const known = new Map<string, StoreErrorCode>(
  [
    storeErrors.futureRevision(),
    storeErrors.leaseNotFound(),
    storeErrors.leaseExists(),
    storeErrors.leaseTtlTooLarge(),
    storeErrors.keyNotFound(),
    storeErrors.duplicateKey(),
    storeErrors.tooManyOperations(),
    storeErrors.requestTooLarge(),
    storeErrors.emptyKey(),
    storeErrors.valueProvided(),
    storeErrors.leaseProvided(),
    storeErrors.compacted(0),
  ].map(({ message, code }) => [message, code]),
);
known.set('etcdserver: mvcc: database space exceeded', 'no-space');

/** Messages of errors that guarantee that the request had no effect. */
const refusals = new Set([storeErrors.tooManyRequests().message]);
/** grpc-js has not sent the call, or a server that is stopping has refused its stream. Only the text tells. */
const unsent = /^(No connection established|Stream refused by server)/;

export interface Failure {
  readonly error: StoreError;
  /** A retry may succeed, possibly on another endpoint. */
  readonly isTransient: boolean;
  /** The request certainly had no effect. */
  readonly hadNoEffect: boolean;
}

/** Classifies the error of a failed call. */
export function failureOf({ code, details }: ServiceError): Failure {
  const final = (storeCode: StoreErrorCode): Failure => ({
    error: new StoreError(storeCode, details),
    isTransient: false,
    hadNoEffect: true,
  });
  const text = known.get(details);
  if (text !== undefined) return final(text);
  switch (code) {
    // Only this client cancels calls, when they time out.
    case status.CANCELLED:
      return { error: storeErrors.timedOut(), isTransient: true, hadNoEffect: false };
    case status.INVALID_ARGUMENT:
    case status.OUT_OF_RANGE:
    case status.UNIMPLEMENTED:
      return final('invalid-argument');
    case status.DATA_LOSS:
      return final('corrupt');
    case status.UNAUTHENTICATED:
      return final('unauthenticated');
    case status.PERMISSION_DENIED:
      return final('permission-denied');
    case status.RESOURCE_EXHAUSTED:
      // gRPC's own limit, which rejects much too large requests before etcd does.
      if (/larger than max/.test(details))
        return { ...final('request-too-large'), error: storeErrors.requestTooLarge() };
  }
  // grpc-js ends connection errors with "Resolution note: ", even if no note follows.
  const message = details.replace(/ Resolution note: $/, '') || `gRPC status ${status[code]}`;
  return {
    error: new StoreError('unavailable', message),
    isTransient: true,
    hadNoEffect: refusals.has(details) || unsent.test(details),
  };
}
