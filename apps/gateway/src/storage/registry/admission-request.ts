import { type UserInfo } from '#kinds';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type RequestAudit } from '../../core/request/request-audit';
import { type WriteContext } from '../../core/request/write-context';
import { type ServedResource } from '../../core/resources/served-resource';
import { type TransactionPart } from '../object-storage';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';

/** The request that a plugin admits or rejects. */
export interface AdmissionRequest {
  readonly operation: Operation;
  readonly resource: ServedResource;
  /** '' for the object itself. */
  readonly subresource: string;
  readonly namespace: string;
  /** '' while the name is still to be generated. */
  readonly name: string;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  /**
   * The new state, which `mutate` may change; undefined for DELETE. For subresources such as `binding` it is the
   * request's body.
   */
  readonly object: KubernetesObject | undefined;
  /** The current state; undefined for CREATE. */
  readonly old: DeepReadonly<KubernetesObject> | undefined;
  /** Absent without an audit log. */
  readonly audit?: RequestAudit;
  warn(message: string): void;
}

/** What admission decides about for a write. */
export function admissionRequest(
  operation: Operation,
  resource: ServedResource,
  context: WriteContext,
  object: KubernetesObject | undefined,
  old: DeepReadonly<KubernetesObject> | undefined,
): AdmissionRequest {
  const { user, namespace, subresource, options } = context;
  const name = context.name === '' ? (object?.metadata?.name ?? '') : context.name;
  return {
    operation,
    resource,
    subresource,
    namespace,
    name,
    user,
    dryRun: options.dryRun,
    object,
    old,
    audit: context.audit,
    warn: (message) => context.warn(message),
  };
}

/** Admits the requests of the writer. All methods reject a request by throwing an `ApiError`. */
export interface Admission {
  /** Runs before validation, and may change the object. */
  mutate(request: AdmissionRequest): Promise<void>;
  /** Runs on the object with all its defaults. */
  validate(request: AdmissionRequest): Promise<void>;
  /** What to write together with the admitted object. The caller must call `settled` of the result. */
  reserve(request: AdmissionRequest): Promise<TransactionPart | undefined>;
}
