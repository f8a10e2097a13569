import { type ApiError, type DeepReadonly, forbidden } from '#machinery';
import { type Admission, type AdmissionRequest } from '../storage/registry/admission-request';
import { joinParts, type TransactionPart } from '../storage/object-storage';

export { type AdmissionRequest } from '../storage/registry/admission-request';

/**
 * One admission controller. `mutate` runs in the order of the list, before validation. `validate` runs on the object
 * with all its defaults. Both reject a request by throwing an `ApiError`, usually Forbidden.
 */
export interface AdmissionPlugin {
  readonly name: string;
  mutate?(request: AdmissionRequest): void | Promise<void>;
  validate?(request: AdmissionRequest): void | Promise<void>;
  /** Admits a connection to a pod, Service or node. `object` contains the options that the client asks for. */
  connect?(request: AdmissionRequest): void | Promise<void>;
  /**
   * Returns what to write together with the admitted object. Called right before the transaction, and again if another
   * write came first, but not for dry runs. Rejects the request as `validate` does.
   */
  reserve?(request: AdmissionRequest): Promise<TransactionPart | undefined>;
}

/**
 * Finds an object that a request depends on. Synchronous if the cache has it. Otherwise reads the store, since another
 * gateway may have just written the object.
 */
export type LookUp<T> = (
  namespace: string,
  name: string,
) => DeepReadonly<T> | undefined | Promise<DeepReadonly<T> | undefined>;

/** `admission.NewForbidden`: 403 with the object's name, or its `generateName` if it has no name yet. */
export function refusal({ resource, name, object }: AdmissionRequest, cause: string): ApiError {
  const { name: given = '', generateName = '' } = object?.metadata ?? {};
  return forbidden(resource.groupResource, name || given || generateName || 'Unknown', cause);
}

/** Runs the admission plugins in order. */
export class AdmissionChain implements Admission {
  private readonly mutating: readonly AdmissionPlugin[];
  private readonly validating: readonly AdmissionPlugin[];
  private readonly connecting: readonly AdmissionPlugin[];
  private readonly reserving: readonly AdmissionPlugin[];

  constructor(plugins: readonly AdmissionPlugin[]) {
    this.mutating = plugins.filter((plugin) => plugin.mutate !== undefined);
    this.validating = plugins.filter((plugin) => plugin.validate !== undefined);
    this.connecting = plugins.filter((plugin) => plugin.connect !== undefined);
    this.reserving = plugins.filter((plugin) => plugin.reserve !== undefined);
  }

  async mutate(request: AdmissionRequest): Promise<void> {
    for (const plugin of this.mutating) {
      const pending = plugin.mutate?.(request);
      if (pending !== undefined) await pending;
    }
  }

  async validate(request: AdmissionRequest): Promise<void> {
    for (const plugin of this.validating) {
      const pending = plugin.validate?.(request);
      if (pending !== undefined) await pending;
    }
  }

  async connect(request: AdmissionRequest): Promise<void> {
    for (const plugin of this.connecting) await plugin.connect?.(request);
  }

  /** What the plugins write together with an admitted object. The caller must call `settled` of the result. */
  async reserve(request: AdmissionRequest): Promise<TransactionPart | undefined> {
    let part: TransactionPart | undefined;
    try {
      for (const plugin of this.reserving) part = joinParts(part, await plugin.reserve?.(request));
    } catch (error) {
      part?.settled?.(undefined);
      throw error;
    }
    return part;
  }
}
