import { Inject, Injectable } from '@nestjs/common';
import { expandGenerateName } from '#client';
import { type FeatureGate, type StrategyContext } from '#kinds';
import {
  ApiError,
  type Clock,
  type DeepReadonly,
  type KubernetesObject,
  type ObjectMeta,
  alreadyExists,
  beingDeleted,
  conflict,
  field,
  generateNameConflict,
  goQuote,
  invalid,
  notFound,
  unknownError,
  runSteps,
} from '#machinery';
import { type GatewayConfig } from '../../config';
import { type VersionedObject, versioned } from '../../core/cache/versioned-object';
import { largeBytes, nextStep, runPaced } from '../../core/pacing';
import { type WriteContext, strategyContext } from '../../core/request/write-context';
import { type ServedResource } from '../../core/resources/served-resource';
import { CLOCK, CONFIG, RANDOM } from '../../core/tokens';
import { type Decision, joinParts, ObjectStorage, type PutDecision, type TransactionPart } from '../object-storage';
import { type Admission, type AdmissionRequest, admissionRequest } from './admission-request';
import { type DeleteOptions, checkPreconditions, isDeletedByUpdate, planDeletion } from './deletion';
import { NamespaceGuard } from './namespace-guard';
import { recordUpdate } from './ownership';
import { matchNamespace, prepareChanged, prepareNew } from './prepare';

/** Attempts to find a free name for `generateName`. */
const nameAttempts = 8;

/** Reserves cluster IPs and node ports in the transaction that writes their object. */
export interface Reservations {
  /** The resource whose objects need reservations. */
  readonly resource: ServedResource;
  /** Called before all other checks of a new object. Throws errors that upstream reports first. */
  begin?(object: DeepReadonly<KubernetesObject>): void;
  /**
   * Allocates missing values in the object, and returns the reservations to write with it. Throws `ApiError` if a value
   * is taken or none is free.
   */
  reserve(object: KubernetesObject, old: DeepReadonly<KubernetesObject> | undefined): TransactionPart | undefined;
  release(old: DeepReadonly<KubernetesObject>): TransactionPart | undefined;
}

export const RESERVATIONS = Symbol('Reservations');
export const ADMISSION = Symbol('Admission');

/** Computes the new state of an object from the current one, for update, patch and apply. */
export interface UpdateSource {
  /**
   * Returns the decoded object with defaults and current managedFields. The caller may modify it. Called again on
   * conflicts.
   * @param old undefined if the object does not exist
   */
  next(old: DeepReadonly<KubernetesObject> | undefined): KubernetesObject | Promise<KubernetesObject>;
  /** Create a missing object, even if updates of its kind do not. */
  readonly createIfMissing?: boolean;
  readonly view?: AdmissionView;
}

/** What admission sees in place of an object: the body of a subresource, such as a Scale. */
export interface AdmissionView {
  show(object: DeepReadonly<KubernetesObject>): KubernetesObject;
  /** Changes the object as admission has changed what it saw. */
  adopt(object: KubernetesObject, shown: DeepReadonly<KubernetesObject>): void;
}

export interface WriteOutcome {
  readonly object: VersionedObject;
  readonly created: boolean;
}

export interface DeleteOutcome {
  readonly object: VersionedObject;
  /** False if the object remains until its finalizers are removed or its grace period ends. */
  readonly removed: boolean;
}

/** Create, update and delete of any resource: `registry/generic/registry.Store`. */
@Injectable()
export class Writer {
  private readonly featureGates: ReadonlySet<FeatureGate>;
  private readonly eventTtlMs: number;

  constructor(
    private readonly storage: ObjectStorage,
    @Inject(ADMISSION) private readonly admission: Admission,
    @Inject(RESERVATIONS) private readonly reservations: Reservations,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(CONFIG) { featureGates = new Set(), eventTtlMs = 3_600_000 }: GatewayConfig,
  ) {
    this.featureGates = featureGates;
    this.eventTtlMs = eventTtlMs;
  }

  /** @param object decoded and with defaults; the writer modifies it */
  async create(resource: ServedResource, object: KubernetesObject, context: WriteContext): Promise<VersionedObject> {
    matchNamespace(resource, (object.metadata ??= {}), context.namespace);
    await recordUpdate(resource, object, undefined, context, this.clock.now());
    const proposal = context.options.isNameGenerated === true ? withdrawName(object) : undefined;
    const request = admissionRequest('CREATE', resource, context, object, undefined);
    if (isLarge(context)) await nextStep();
    await this.admission.mutate(request);
    const meta = (object.metadata ??= {});
    const generated = (meta.name ?? '') === '' && (meta.generateName ?? '') !== '';
    // Like upstream, ignore a resourceVersion that is not a number, and any in a dry run.
    const hasRevision = !context.options.dryRun && /^0*[1-9]\d*$/.test(meta.resourceVersion ?? '');
    for (let attempt = 1; ; attempt++) {
      if (generated) meta.name = proposal ?? expandGenerateName(meta.generateName ?? '', this.random);
      if (attempt === 1 && !context.options.dryRun) this.reservationsOf(resource)?.begin?.(object);
      if (attempt === 1) await this.admitNew(resource, object, context, request);
      // Upstream's storage finds this, after admission and validation.
      if (hasRevision) throw unknownError('resourceVersion should not be set on objects to be created');
      const key = resource.key(meta.namespace ?? '', meta.name ?? '');
      if (isLarge(context)) await nextStep();
      try {
        return await this.write(resource, key, object, context, request);
      } catch (error) {
        const taken = error instanceof ApiError && error.reason === 'AlreadyExists';
        if (!generated || !taken || proposal !== undefined) throw error;
        if (attempt >= nameAttempts) throw generateNameConflict(resource.groupResource, meta.name ?? '', 1);
      }
    }
  }

  async update(
    resource: ServedResource,
    name: string,
    source: UpdateSource,
    context: WriteContext,
  ): Promise<WriteOutcome> {
    const { strategy } = resource;
    const key = resource.key(context.namespace, name);
    const reservations = this.reservationsOf(resource);
    const namespace = new NamespaceGuard(this.storage);
    let result: VersionedObject | undefined;
    let created = false;
    let removes: KubernetesObject | undefined;
    const outcome = await this.storage.update(
      key,
      async (stored) => {
        removes = undefined;
        created = stored === undefined;
        const current = stored === undefined ? undefined : await resource.read(stored);
        const old = current?.object;
        if (old === undefined && strategy.allowCreateOnUpdate !== true && source.createIfMissing !== true) {
          throw notFound(resource.groupResource, name);
        }
        if (isLarge(context, stored)) await nextStep();
        const object = await source.next(old);
        if (isLarge(context, stored)) await nextStep();
        const meta = (object.metadata ??= {});
        const operation = old === undefined ? 'CREATE' : 'UPDATE';
        const { view } = source;
        const [shown, shownOld] = [view?.show(object) ?? object, old && (view?.show(old) ?? old)];
        const request = admissionRequest(operation, resource, context, shown, shownOld);
        await this.admission.mutate(request);
        view?.adopt(object, shown);
        if (old === undefined) {
          await this.admitNew(resource, object, context, request);
        } else {
          this.checkRevision(resource, name, meta, old);
          prepareChanged(resource, object, old, this.strategyContext(context), (warning) => context.warn(warning));
          await this.admission.validate(request);
          if (isDeletedByUpdate(strategy, object, old)) {
            removes = object;
            if (context.options.dryRun) return { type: 'keep' };
            return { type: 'delete', part: reservations?.release(old) };
          }
        }
        if (isLarge(context, stored)) await nextStep();
        const part = context.subresource === '' ? reservations?.reserve(object, old) : undefined;
        if (context.options.dryRun) {
          result = versioned(key, object, stored?.revision ?? 0);
          return { type: 'keep' };
        }
        return this.withConditions(await this.put(resource, object, part), request, namespace);
      },
      context,
    );
    if (removes !== undefined) {
      const revision = outcome.object?.revision ?? 0;
      return { object: versioned(key, removes, revision), created: false };
    }
    const object = result ?? (outcome.object === undefined ? undefined : await resource.read(outcome.object));
    if (object === undefined) throw notFound(resource.groupResource, name);
    return { object, created };
  }

  /**
   * Changes an object without defaults, strategy or validation, for subresources with rules of their own.
   * @param change returns the new object, which may share parts with the old one, or undefined for no change
   */
  async modify(
    resource: ServedResource,
    name: string,
    context: WriteContext,
    change: (
      old: DeepReadonly<KubernetesObject>,
    ) => KubernetesObject | undefined | Promise<KubernetesObject | undefined>,
  ): Promise<VersionedObject> {
    const key = resource.key(context.namespace, name);
    const outcome = await this.storage.update(
      key,
      async (stored) => {
        if (stored === undefined) throw notFound(resource.groupResource, name);
        const object = await change((await resource.read(stored)).object);
        if (object === undefined || context.options.dryRun) return { type: 'keep' };
        return this.put(resource, object, undefined);
      },
      context,
    );
    if (outcome.object === undefined) throw notFound(resource.groupResource, name);
    return resource.read(outcome.object);
  }

  async delete(
    resource: ServedResource,
    name: string,
    options: DeleteOptions,
    context: WriteContext,
  ): Promise<DeleteOutcome> {
    const { strategy } = resource;
    const key = resource.key(context.namespace, name);
    let removed = false;
    let again = false;
    let dryRun: VersionedObject | undefined;
    const decide = async (stored: VersionedObject | undefined): Promise<Decision> => {
      removed = again = false;
      dryRun = undefined;
      if (stored === undefined) throw notFound(resource.groupResource, name);
      const { object } = await resource.read(stored);
      checkPreconditions(resource, object, options);
      await this.admission.validate(admissionRequest('DELETE', resource, context, undefined, object));
      const step = planDeletion(strategy, object, options, this.clock.now());
      if (step.type === 'pending') return { type: 'keep' };
      if (step.type === 'remove') {
        removed = true;
        if (context.options.dryRun) return { type: 'keep' };
        return { type: 'delete', part: this.reservationsOf(resource)?.release(object) };
      }
      again = step.type === 'mark-and-remove';
      const marked = { ...(object as KubernetesObject), metadata: step.metadata };
      if (strategy.heldDeletion !== undefined) {
        const own = structuredClone(marked);
        strategy.heldDeletion.begin(own);
        marked.metadata = own.metadata ?? {};
        Object.assign(marked, own);
      }
      if (context.options.dryRun) {
        dryRun = versioned(key, structuredClone(marked), stored.revision);
        removed = again;
        return { type: 'keep' };
      }
      return this.put(resource, marked, undefined);
    };
    const outcome = await this.storage.update(key, decide, context);
    const found = outcome.object;
    if (found === undefined) throw notFound(resource.groupResource, name);
    if (dryRun !== undefined) return { object: dryRun, removed };
    if (again) {
      await this.removeMarked(resource, key, found, context);
      return { object: await resource.read(found), removed: true };
    }
    return { object: await resource.read(found), removed };
  }

  /** Removes an object after it was marked as deleted. It may be gone already. */
  private async removeMarked(
    resource: ServedResource,
    key: string,
    marked: VersionedObject,
    context: WriteContext,
  ): Promise<void> {
    const uid = marked.object.metadata?.uid;
    await this.storage.update(
      key,
      async (stored) => {
        if (stored === undefined || stored.object.metadata?.uid !== uid) return { type: 'keep' };
        if ((stored.object.metadata?.finalizers ?? []).length > 0) return { type: 'keep' };
        return { type: 'delete', part: this.reservationsOf(resource)?.release((await resource.read(stored)).object) };
      },
      context,
    );
  }

  private async write(
    resource: ServedResource,
    key: string,
    object: KubernetesObject,
    context: WriteContext,
    request: AdmissionRequest,
  ): Promise<VersionedObject> {
    const name = object.metadata?.name ?? '';
    const reservations = this.reservationsOf(resource);
    const namespace = new NamespaceGuard(this.storage);
    let dryRun: VersionedObject | undefined;
    const outcome = await this.storage.update(
      key,
      async (stored) => {
        if (stored !== undefined && !replaces(resource, object, stored.object)) {
          throw stored.object.metadata?.deletionTimestamp === undefined
            ? alreadyExists(resource.groupResource, name)
            : beingDeleted(resource.groupResource, name);
        }
        const part = reservations?.reserve(object, undefined);
        if (context.options.dryRun) {
          dryRun = versioned(key, object, 0);
          return { type: 'keep' };
        }
        return this.withConditions(await this.put(resource, object, part), request, namespace);
      },
      context,
    );
    if (dryRun !== undefined) return dryRun;
    if (outcome.object === undefined) throw notFound(resource.groupResource, name);
    return resource.read(outcome.object);
  }

  /**
   * Adds the namespace check and the ResourceQuota usage to the transaction. Call this right before the write: other
   * requests that use the same quota may wait until it is complete.
   */
  private async withConditions(
    decision: PutDecision,
    request: AdmissionRequest,
    namespace: NamespaceGuard,
  ): Promise<Decision> {
    const guarded = joinParts(decision.part, await namespace.condition(request));
    const part = joinParts(guarded, await this.admission.reserve(request));
    return part === undefined ? decision : { ...decision, part };
  }

  private async put(
    resource: ServedResource,
    object: KubernetesObject,
    part: TransactionPart | undefined,
  ): Promise<PutDecision> {
    const ttlSeconds = Math.ceil(this.eventTtlMs / 1000);
    return {
      type: 'put',
      object: await resource.store(object),
      ...(part === undefined ? {} : { part }),
      ...(resource.strategy.isTransient === true && ttlSeconds > 0 ? { ttlSeconds } : {}),
    };
  }

  private async admitNew(
    resource: ServedResource,
    object: KubernetesObject,
    context: WriteContext,
    request: AdmissionRequest,
  ): Promise<void> {
    const steps = prepareNew(resource, object, this.strategyContext(context), (warning) => context.warn(warning));
    if (isLarge(context)) await runPaced(steps);
    else runSteps(steps);
    await this.admission.validate(request);
  }

  private strategyContext(context: WriteContext): StrategyContext {
    return strategyContext(context, this.clock, this.featureGates);
  }

  private reservationsOf(resource: ServedResource): Reservations | undefined {
    return resource === this.reservations.resource ? this.reservations : undefined;
  }

  private checkRevision(
    resource: ServedResource,
    name: string,
    meta: ObjectMeta,
    old: DeepReadonly<KubernetesObject>,
  ): void {
    if (!isRevision(meta.resourceVersion)) {
      if (resource.strategy.allowUnconditionalUpdate === false) {
        throw invalid({ group: resource.definition.group, kind: resource.definition.plural }, name, [
          field.invalid('metadata.resourceVersion', 0, 'must be specified for an update'),
        ]);
      }
    } else if (meta.resourceVersion !== old.metadata?.resourceVersion) {
      throw conflict(resource.groupResource, name);
    }
  }
}

/** Whether the steps of a write may take long. A small patch is as much work as the object that it changes. */
function isLarge({ request }: WriteContext, stored?: VersionedObject): boolean {
  return request?.body.isLarge === true || (stored?.value.byteLength ?? 0) > largeBytes;
}

function replaces(
  { strategy }: ServedResource,
  object: KubernetesObject,
  stored: DeepReadonly<KubernetesObject>,
): boolean {
  return strategy.isStandIn?.(stored) === true && !strategy.isStandIn(object);
}

/** Removes and returns the name that the client has generated, so that the object has no name during admission. */
function withdrawName(object: KubernetesObject): string | undefined {
  // `delete` would make V8 store the metadata as a hash table, which slows all later steps.
  const { name = '', ...metadata } = object.metadata ?? {};
  if (name === '' || (metadata.generateName ?? '') === '') return undefined;
  object.metadata = metadata;
  return name;
}

/** Whether a resourceVersion is given; '0' counts as none. @throws upstream's 500 for text that is not a number */
function isRevision(text: string | undefined): boolean {
  if (text === undefined || text === '') return false;
  if (!/^\d+$/.test(text)) throw unknownError(`strconv.ParseUint: parsing ${goQuote(text)}: invalid syntax`);
  return Number(text) !== 0;
}
