import {
  type CustomResourceSubresourceScale,
  type JSONSchemaProps,
  type Resource,
  type TableColumnDefinition,
} from '#api';
import { type DeepReadonly, type FieldError, type KubernetesObject } from '#machinery';
import { type FeatureGate } from './feature-gates';

/** The requesting user after authentication and impersonation. */
export interface UserInfo {
  readonly name: string;
  readonly uid?: string;
  readonly groups: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** Context of a request for strategies. Strategies are pure functions: time comes from here, and they do no I/O. */
export interface StrategyContext {
  readonly user: UserInfo;
  /** '' for cluster-scoped objects. */
  readonly namespace: string;
  /** Now, RFC 3339 in seconds, as `metav1.Time` encodes it. */
  readonly now: string;
  /** The same instant in milliseconds since the epoch. */
  readonly nowMs: number;
  readonly dryRun: boolean;
  /** '' for the object itself, else `status`, `scale` … */
  readonly subresource: string;
  readonly featureGates: ReadonlySet<FeatureGate>;
}

/** Validates a name and returns error texts. `prefix` is true for a `generateName`, which may end with a dash. */
export type NameRule = (name: string, prefix: boolean) => readonly string[];

/**
 * Returns the value of a selectable field, '' if unset. `metadata.name` and `metadata.namespace` are selectable for all
 * kinds.
 */
export type FieldSelectorGetter<T> = (object: DeepReadonly<T>) => string;

export type TableColumn = TableColumnDefinition;

export type TableCell = string | number | bigint | boolean | null;

export interface TableRowCondition {
  readonly type: 'Completed';
  readonly status: 'True' | 'False';
  readonly reason?: string;
  readonly message?: string;
}

export interface TableDefinition<T> {
  readonly columns: readonly TableColumn[];
  /** Returns one cell per column. Ages are relative to `nowMs`. */
  cells(object: DeepReadonly<T>, nowMs: number): readonly TableCell[];
  /** Marks completed pods for `kubectl get`. */
  conditions?(object: DeepReadonly<T>): readonly TableRowCondition[];
}

/** Behaviour of a subresource that differs from the resource, for `PUT`/`PATCH` subresources of the same kind. */
export interface SubresourceStrategy<T> {
  /**
   * Restores fields that the subresource must not change. For `status` everything but `status` has been restored before
   * this call. For other subresources this replaces the default, which restores `status`.
   */
  prepareForUpdate?(object: T, old: DeepReadonly<T>, context: StrategyContext): void;
  validateUpdate?(object: DeepReadonly<T>, old: DeepReadonly<T>, context: StrategyContext): readonly FieldError[];
  warningsOnUpdate?(object: DeepReadonly<T>, old: DeepReadonly<T>): readonly string[];
}

/** Deletion with a grace period, in which the node agent stops the object's work. */
export interface GracefulDeletion<T> {
  /**
   * The grace period in seconds; 0 removes the object immediately. `requested` is undefined if the client sets none.
   * Called for each delete request, also for terminating objects.
   */
  gracePeriodSeconds(object: DeepReadonly<T>, requested: number | undefined): number;
}

export interface HeldDeletion<T> {
  /** Marks the object as terminating; `metadata.deletionTimestamp` is already set. */
  begin(object: T): void;
  /** Whether the object must remain. */
  isHeld(object: DeepReadonly<T>): boolean;
}

/** Converts objects that are served in several groups or versions (`autoscaling/v1`, `events.k8s.io`). */
export interface Conversion<T extends KubernetesObject> {
  /**
   * The resource in which objects are stored. Both conversions return new objects that share no mutable parts with
   * their input.
   */
  readonly storage: Resource<KubernetesObject>;
  /** Stored objects of the same version are converted, too: the schema of a custom resource may have changed. */
  readonly normalizes?: boolean;
  toStorage(object: DeepReadonly<T>): KubernetesObject;
  fromStorage(object: DeepReadonly<KubernetesObject>): T;
  /** Converts objects of other versions instead of the functions above, which then only get objects of their own version. */
  readonly webhook?: RemoteConversion;
}

/** Converts objects by asking a server. */
export interface RemoteConversion {
  /**
   * @param objects of one kind in other versions than the wanted one
   * @returns new objects in the same order
   * @throws ApiError
   */
  convert(objects: readonly DeepReadonly<KubernetesObject>[], apiVersion: string): Promise<readonly KubernetesObject[]>;
  /** As `convert`, but neither sets defaults before nor prunes unknown fields afterwards. */
  readonly unpruned: Pick<RemoteConversion, 'convert'>;
}

/**
 * Behaviour specific to one kind. All members are optional; without a strategy the generic registry only applies the
 * schema.
 *
 * Order on create: `setDefaults`, mutating admission, `prepareForCreate`, `validateFirst`, `validateCreate`, validating
 * admission, store. Order on update: `setDefaults`, mutating admission, `prepareForUpdate`, …
 *
 * Methods modify objects of type `T` in place; `DeepReadonly` objects are frozen. Methods are synchronous and
 * deterministic, and are called again with the new state after conflicts.
 */
export interface ResourceStrategy<T extends KubernetesObject = KubernetesObject> {
  readonly resource: Resource<T>;
  /** Default: a DNS-1123 subdomain (`NameIsDNSSubdomain`). */
  readonly nameRule?: NameRule;
  /** Upstream's `SetObjectDefaults_*`. Must be idempotent, since it also runs on stored objects. */
  setDefaults?(object: T): void;

  /** Whether clients may set the status of a new object, as for Nodes. Default false. */
  readonly keepsStatusOnCreate?: boolean;
  /** Runs after the default, which resets `status` to its zero value if the resource has a `status` subresource. */
  prepareForCreate?(object: T, context: StrategyContext): void;
  /** Errors after which upstream stops: it then reports no others, not even for metadata. */
  validateFirst?(object: DeepReadonly<T>): readonly FieldError[];
  validateCreate?(object: DeepReadonly<T>, context: StrategyContext): readonly FieldError[];
  /** Upstream's `Canonicalize`: completes a new object after its validation. */
  canonicalize?(object: T): void;
  /** Sent as `Warning` headers. */
  warningsOnCreate?(object: DeepReadonly<T>): readonly string[];

  /** Runs after the default, which restores the old `status` if the resource has a `status` subresource. */
  prepareForUpdate?(object: T, old: DeepReadonly<T>, context: StrategyContext): void;
  /** Metadata and (for kinds with `nameRule`) names are validated by the registry. */
  validateUpdate?(object: DeepReadonly<T>, old: DeepReadonly<T>, context: StrategyContext): readonly FieldError[];
  warningsOnUpdate?(object: DeepReadonly<T>, old: DeepReadonly<T>): readonly string[];

  /** By name: `status`, `approval`, `ephemeralcontainers`, `resize`, `finalize`. */
  readonly subresources?: Readonly<Record<string, SubresourceStrategy<T>>>;

  readonly fieldSelectors?: Readonly<Record<string, FieldSelectorGetter<T>>>;
  /** Error text for unknown fields. Default: `field label not supported: …`. */
  readonly unknownFieldMessage?: (field: string) => string;
  /** Default: a table with name and creation time. */
  readonly table?: TableDefinition<T>;

  /**
   * Fields that requests to the resource ('') or a subresource cannot own in server-side apply, as dotted paths
   * (`status`, `spec.nodeName`). Default for resources with a `status` subresource: '' resets `status`, `status` resets
   * `spec`.
   */
  readonly resetFields?: Readonly<Record<string, readonly string[]>>;

  /**
   * Changes that `metadata.generation` counts: `spec` for everything except metadata and status, `none`, or a function
   * that compares objects. Default: `spec` for kinds with a `status` subresource, else `none`.
   */
  readonly generation?: 'spec' | 'none' | ((object: DeepReadonly<T>, old: DeepReadonly<T>) => boolean);
  /** False disables `metadata.managedFields`. Default true. */
  readonly tracksOwnership?: boolean;
  /** The resource's name in errors. Default: its plural. */
  readonly nameInErrors?: string;
  /** Whether PUT creates missing objects (Leases, Endpoints, Events, …). Default false. */
  readonly allowCreateOnUpdate?: boolean;
  /** Whether PUT without a resourceVersion is allowed. Default true. */
  readonly allowUnconditionalUpdate?: boolean;

  /**
   * Whether the object is one that Nestor provides under a name that other projects use, too. A create or an apply of
   * an object for which this is false replaces it.
   */
  isStandIn?(object: DeepReadonly<T>): boolean;

  readonly gracefulDeletion?: GracefulDeletion<T>;
  /**
   * Deletion that the kind delays by other means than `metadata.finalizers` (namespaces with their `spec.finalizers`).
   */
  readonly heldDeletion?: HeldDeletion<T>;
  /** @param namesPolicy whether the client sets a propagation policy */
  warningsOnDelete?(namesPolicy: boolean): readonly string[];
  /** Whether DELETE returns the deleted object instead of a Status. Default false. */
  readonly returnsDeletedObject?: boolean;
  /**
   * The propagation policy if the client sets none. Default `background`; `orphan` for old Jobs and
   * ReplicationControllers.
   */
  readonly defaultPropagation?: 'background' | 'orphan';
  /** Whether objects are deleted some time after their last change. Only Events are. */
  readonly isTransient?: boolean;

  readonly conversion?: Conversion<T>;
  /** The schema of a custom resource, for OpenAPI documents. */
  readonly openApiSchema?: DeepReadonly<JSONSchemaProps>;
  /** The warning that every response has, if the version is deprecated. */
  readonly deprecation?: string;
  /** Where a custom resource has the fields that `scale` shows. Built-in kinds have them in `spec` and `status`. */
  readonly scale?: DeepReadonly<CustomResourceSubresourceScale>;
}
