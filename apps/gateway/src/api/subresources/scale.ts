import { Inject, Injectable } from '@nestjs/common';
import { type Scale, schemaFor } from '#api';
import {
  applyConfiguration,
  type Clock,
  copyJson,
  type DeepReadonly,
  field,
  formatTime,
  goQuote,
  internalError,
  invalid,
  type JsonObject,
  type KubernetesObject,
  type LabelSelector,
  labelSelectorMatcher,
  labelsMatcher,
  type ObjectMeta,
  runSteps,
} from '#machinery';
import { decodeBody, decodeObject, mediaTypeOf } from '../../core/codec/decode-body';
import { checkName, checkNamespace } from '../../core/codec/request-checks';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult, type ObjectResult } from '../../core/request/api-result';
import { parseWriteOptions } from '../../core/request/options';
import { type RequestInfo } from '../../core/request/request-info';
import { type WriteContext } from '../../core/request/write-context';
import { type ServedResource } from '../../core/resources/served-resource';
import { CLOCK } from '../../core/tokens';
import { valueAt, withValueAt } from '../../extensions/custom-resources/scale-paths';
import { recordUpdate } from '../../storage/registry/ownership';
import { uidMismatch } from '../../storage/registry/preconditions';
import { Reader } from '../../storage/registry/reader';
import { Writer } from '../../storage/registry/writer';
import { applyMediaType, applyPatch, readConfiguration, readPatch, requireKind, requirePatchType } from '../patcher';
import { ResourceHandlers } from '../resource-handlers';
import { type SubresourceHandler } from '../subresource-handler';
import { ownersOfScale, ownersOfWorkload, withoutTimes } from './scale-ownership';

interface Scalable extends KubernetesObject {
  spec?: { replicas?: number; selector?: unknown };
  status?: { replicas?: number };
}

const expected = {
  group: 'autoscaling',
  version: 'v1',
  kind: 'Scale',
  schema: schemaFor('autoscaling', 'v1', 'Scale'),
};

/** Handles `scale`: shows a workload's replicas and selector as a Scale, and changes the replicas. */
@Injectable()
export class ScaleHandler implements SubresourceHandler {
  constructor(
    private readonly reader: Reader,
    private readonly writer: Writer,
    private readonly handlers: ResourceHandlers,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  async get(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const found = await this.reader.get(
      resource,
      info.namespace,
      info.name,
      request.query.get('resourceVersion') ?? '',
    );
    const object = scaleOf(resource, found.object);
    return { type: 'object', status: 200, object: object };
  }

  async update(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const options = parseWriteOptions(request.query, 'UpdateOptions');
    const { context, warnings } = this.handlers.context(request, info, options, info.name);
    const scale = (await decodeBody(request, expected, options.fieldValidation, context.warn)) as Scale;
    checkName(scale, info.name);
    return this.write(resource, context, warnings, () => scale);
  }

  async patch(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const mediaType = mediaTypeOf(request);
    requirePatchType(mediaType, resource.isCustom);
    const options = parseWriteOptions(request.query, 'PatchOptions', mediaType === applyMediaType);
    const { context, warnings } = this.handlers.context(request, info, options, info.name);
    // A body over the size limit is reported before a missing object.
    await request.body.bytes();
    if (mediaType === applyMediaType) {
      const source = async (current: Scale, live: DeepReadonly<Scalable>): Promise<Scale> => {
        const configuration = await readConfiguration(request, context);
        requireKind(configuration, expected);
        return this.apply(current, live, configuration, context);
      };
      return this.write(resource, context, warnings, source, true);
    }
    return this.write(resource, context, warnings, async (current) =>
      runSteps(applyPatch(mediaType, current as unknown as JsonObject, await readPatch(request), expected, context)),
    );
  }

  private async write(
    resource: ServedResource,
    context: WriteContext,
    warnings: readonly string[],
    next: (current: Scale, live: DeepReadonly<Scalable>) => Scale | Promise<Scale>,
    /** Take the managers of the replicas from the result of `next`. */
    isApplied = false,
  ): Promise<ObjectResult> {
    const outcome = await this.writer.update(
      resource,
      context.name,
      {
        next: async (live) => {
          const old = live as DeepReadonly<Scalable>;
          const scale = await next(scaleOf(resource, old), old);
          checkName(scale, context.name);
          checkNamespace(scale, resource, context.namespace);
          const replicas = scale.spec?.replicas ?? 0;
          if (replicas < 0 && !resource.isCustom) {
            const error = field.invalid('spec.replicas', replicas, 'must be greater than or equal to 0');
            throw invalid({ group: 'autoscaling', kind: 'Scale' }, context.name, [error]);
          }
          const { uid, resourceVersion } = scale.metadata ?? {};
          if (uid !== undefined && uid !== '' && uid !== old.metadata?.uid) throw uidMismatch(resource, old, uid);
          const metadata = { ...(old.metadata as ObjectMeta), ...(resourceVersion && { resourceVersion }) };
          const object = withReplicas(resource, old, metadata, replicas);
          const own = (object.metadata ??= {});
          if (isApplied) own.managedFields = ownersOfWorkload(old, scale.metadata?.managedFields);
          // Upstream omits `replicas: 0` in a Scale, so the field has no manager.
          else if (replicas === 0 && old.spec?.replicas !== 0) own.managedFields = ownersOfWorkload(old);
          else {
            await recordUpdate(resource, object, old, context, this.clock.now());
            own.managedFields = withoutTimes(own.managedFields ?? []);
          }
          return object;
        },
        view: {
          show: (object) => scaleOf(resource, object),
          adopt(object, shown) {
            const replicas = (shown as DeepReadonly<Scale>).spec?.replicas ?? 0;
            Object.assign(object, withReplicas(resource, object, object.metadata ?? {}, replicas));
          },
        },
      },
      context,
    );
    const object = scaleOf(resource, outcome.object.object);
    return { type: 'object', status: 200, object: object, warnings };
  }

  private apply(current: Scale, live: DeepReadonly<Scalable>, config: JsonObject, context: WriteContext): Scale {
    const managedFields = ownersOfScale(live.metadata?.managedFields);
    // The status is computed and has no managers.
    const { status: _status, ...configured } = config;
    const steps = applyConfiguration({ ...current, metadata: { ...current.metadata, managedFields } }, configured, {
      schema: expected.schema,
      apiVersion: 'autoscaling/v1',
      subresource: 'scale',
      now: formatTime(this.clock.now()),
      manager: context.manager,
      force: context.options.force === true,
      normalize: (merged) => decodeObject(merged, expected, 'Ignore', () => undefined),
    });
    return copyJson(runSteps(steps) as unknown as JsonObject);
  }
}

function withReplicas(
  { strategy }: ServedResource,
  old: DeepReadonly<Scalable>,
  metadata: ObjectMeta,
  replicas: number,
): KubernetesObject {
  const object = { ...old, metadata } as KubernetesObject & Scalable;
  if (strategy.scale === undefined) return { ...object, spec: { ...old.spec, replicas } } as KubernetesObject;
  return withValueAt(object as unknown as JsonObject, strategy.scale.specReplicasPath, replicas);
}

/** The numbers and the selector of a workload that its Scale shows. */
interface Measures {
  readonly replicas: number;
  readonly observed: number;
  readonly selector: string;
}

function scaleOf(resource: ServedResource, object: DeepReadonly<Scalable>): Scale {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata ?? {};
  const { replicas, observed, selector } = measuresOf(resource, object);
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, ...(namespace && { namespace }), uid, resourceVersion, creationTimestamp },
    spec: replicas === 0 ? {} : { replicas },
    status: { replicas: observed, ...(selector === '' ? {} : { selector }) },
  };
}

function measuresOf({ strategy, definition }: ServedResource, object: DeepReadonly<Scalable>): Measures {
  const { scale } = strategy;
  if (scale === undefined) {
    const selector = selectorText(definition.kind, object.spec?.selector);
    return { replicas: object.spec?.replicas ?? 0, observed: object.status?.replicas ?? 0, selector };
  }
  const value = object as unknown as JsonObject;
  const replicas = valueAt(value, scale.specReplicasPath);
  if (replicas === undefined || replicas === null) {
    throw internalError(`the spec replicas field ${goQuote(scale.specReplicasPath)} does not exist`);
  }
  const selector = valueAt(value, scale.labelSelectorPath ?? '');
  return {
    replicas: Number(replicas),
    observed: Number(valueAt(value, scale.statusReplicasPath) ?? 0),
    selector: typeof selector === 'string' ? selector : '',
  };
}

function selectorText(kind: string, selector: unknown): string {
  if (selector === undefined) return '';
  // The selector of a ReplicationController is a plain map of labels.
  if (kind === 'ReplicationController') return labelsMatcher(selector as Record<string, string>).toString();
  return labelSelectorMatcher(selector as LabelSelector).toString();
}
