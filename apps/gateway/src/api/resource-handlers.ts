import { Inject, Injectable } from '@nestjs/common';
import { deleteReturnsObject, schemaFor } from '#api';
import {
  ApiError,
  type Clock,
  type JsonValue,
  type KubernetesObject,
  notFound,
  type StructSchema,
  badRequest,
  decodeBody as decodeText,
  genericServerResponse,
  goQuote,
  unsupportedMediaType,
} from '#machinery';
import { type Logger } from '#telemetry';
import { CacheFeed } from '../core/cache/cache-feed';
import { type VersionedObject } from '../core/cache/versioned-object';
import { decodeBody, decodeObject, decodeProtobufOptions, mediaTypeOf } from '../core/codec/decode-body';
import { parseAhead } from '../core/codec/parse-text';
import { checkName, checkNamespace, expectedOf } from '../core/codec/request-checks';
import { GatewayMetrics } from '../core/metrics/gateway-metrics';
import { type ApiRequest } from '../core/request/api-request';
import { type ApiResult, type ListResult, type ObjectResult, type WatchResult } from '../core/request/api-result';
import { knownMediaTypes, protobufMediaType } from '../core/request/media-types';
import {
  type ListOptions,
  parseListOptions,
  parseRevision,
  parseWriteOptions,
  type WriteOptions,
} from '../core/request/options';
import { isTrue, type RequestInfo } from '../core/request/request-info';
import { type WriteContext, managerFromUserAgent } from '../core/request/write-context';
import { type ServedResource } from '../core/resources/served-resource';
import { CLOCK, LOGGER, RANDOM } from '../core/tokens';
import { type DeleteOptions, validateDeleteOptions } from '../storage/registry/deletion';
import { Freshness } from '../storage/registry/freshness';
import { recordUpdate } from '../storage/registry/ownership';
import { uidMismatch } from '../storage/registry/preconditions';
import { type ListPage, Reader } from '../storage/registry/reader';
import { parseSelection } from '../storage/registry/selection';
import { WatchBacklogs } from '../storage/registry/watch-backlogs';
import { Watcher } from '../storage/registry/watcher';
import { type UpdateSource, Writer } from '../storage/registry/writer';
import { MemberReads } from './member-reads';
import { applyMediaType, Patcher, requirePatchType } from './patcher';
import { failWith } from './warned-error';

/**
 * Watches without `timeoutSeconds` end after a random time between this and twice this, so that clients do not
 * reconnect all at once.
 */
const minimumWatchSeconds = 1800;
/** How many objects of a collection are deleted at once, so that the store writes several changes to the disk together. */
const parallelDeletions = 128;
/** More than fit into the headers of a response. */
const maximumWarnings = 500;

/** Implements the verbs for objects of any resource. */
@Injectable()
export class ResourceHandlers {
  private readonly backlogs = new WatchBacklogs();

  constructor(
    private readonly feed: CacheFeed,
    private readonly freshness: Freshness,
    private readonly reader: Reader,
    private readonly writer: Writer,
    private readonly patcher: Patcher,
    private readonly members: MemberReads,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly metrics: GatewayMetrics,
  ) {}

  async get(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const resourceVersion = request.query.get('resourceVersion') ?? '';
    const found = await this.reader.get(resource, info.namespace, nameOf(info, resource), resourceVersion);
    // Helm refuses a chart with an object that exists. If it finds none, it creates its own, which replaces a stand-in.
    if (
      resource.strategy.isStandIn?.(found.object) === true &&
      request.header('user-agent')?.startsWith('Helm/') === true
    ) {
      throw notFound(resource.groupResource, info.name);
    }
    return objectResult(200, found, resource);
  }

  async list(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ListResult> {
    const options = parseListOptions(request.query, false);
    const page = await this.readPage(request, info, resource, options, request.maximumListBytes);
    return { type: 'list', resource, ...page };
  }

  async watch(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<WatchResult> {
    const { feed, freshness, clock, random } = this;
    const options = parseListOptions(request.query, true);
    const name = info.parts[1] ?? '';
    const isCollection = name === '' || (info.parts[0] === 'namespaces' && resource.definition.plural !== 'namespaces');
    const selection = parseSelection(resource, options.labelSelector, options.fieldSelector, isCollection ? '' : name);
    const revision = parseRevision(options.resourceVersion, 'other');
    const withInitialState = options.sendInitialEvents ?? revision === 0;
    const scope = this.members.scopeOf(request, info);
    const oldestRevision = scope && !withInitialState ? await this.members.findOldestRevision(scope, revision) : 0;
    if (options.resourceVersion === '' && withInitialState) await freshness.latest();
    else if (withInitialState) await freshness.atLeast(revision);
    const seconds = options.timeoutSeconds ?? 0;
    const timeoutMs = (seconds > 0 ? seconds : minimumWatchSeconds * (1 + random())) * 1000;
    const plan = {
      resource,
      keyPrefix: resource.keyPrefix(info.namespace),
      selection,
      withInitialState,
      withInitialEventsEnd: options.sendInitialEvents === true && options.allowWatchBookmarks,
      after: revision,
      oldestRevision,
      bookmarks: options.allowWatchBookmarks,
      timeoutMs,
      onTooSlow: () => {
        const labels = { group: resource.definition.group, resource: resource.definition.plural };
        this.metrics.terminatedWatchers.inc(labels);
        const client = { user: request.user.name, userAgent: request.header('user-agent') };
        this.logger.warn(
          { ...labels, namespace: info.namespace, ...client },
          'ending a watch whose client is too slow',
        );
      },
    };
    return {
      type: 'watch',
      resource,
      start: (sink) => {
        const limited = scope === undefined ? sink : this.members.limitWatch(scope, sink);
        return new Watcher(plan, limited, clock, () => feed.revision, this.backlogs).start();
      },
    };
  }

  async create(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ObjectResult> {
    const options = parseWriteOptions(request.query, 'CreateOptions');
    const { context, warnings } = this.context(request, info, options, '');
    const object = await this.decode(request, resource, options, context);
    const created = await this.writer.create(resource, object, context).catch(failWith(warnings));
    return objectResult(201, created, resource, warnings);
  }

  async update(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ObjectResult> {
    const options = parseWriteOptions(request.query, 'UpdateOptions');
    const name = nameOf(info, resource);
    const { context, warnings } = this.context(request, info, options, name);
    const first = await this.decode(request, resource, options, context);
    checkName(first, name);
    checkNamespace(first, resource, info.namespace);
    let attempts = 0;
    const source: UpdateSource = {
      next: async (old) => {
        // Admission and strategies modify the object, so every retry decodes the body again.
        const next = attempts++ === 0 ? first : await this.decode(request, resource, options, context);
        checkNamespace(next, resource, info.namespace);
        const { uid = '' } = next.metadata ?? {};
        if (old !== undefined && uid !== '' && uid !== old.metadata?.uid) throw uidMismatch(resource, old, uid);
        await recordUpdate(resource, next, old, context, this.clock.now());
        return next;
      },
    };
    const outcome = await this.writer.update(resource, name, source, context).catch(failWith(warnings));
    return objectResult(outcome.created ? 201 : 200, outcome.object, resource, warnings);
  }

  async patch(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ObjectResult> {
    const mediaType = mediaTypeOf(request);
    requirePatchType(mediaType, resource.isCustom);
    const isApply = mediaType === applyMediaType;
    const options = parseWriteOptions(request.query, 'PatchOptions', isApply);
    const name = nameOf(info, resource);
    const { context, warnings } = this.context(request, info, options, name);
    const source = await this.patcher.source(request, resource, context, mediaType);
    const outcome = await this.writer.update(resource, name, source, context).catch(failWith(warnings));
    return objectResult(outcome.created ? 201 : 200, outcome.object, resource, warnings);
  }

  async delete(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const options = await decodeDeleteOptions(request);
    const name = nameOf(info, resource);
    const { context, warnings } = this.context(request, info, writeOptionsOf(options), name);
    for (const warning of deletionWarnings(resource, options)) context.warn(warning);
    const outcome = this.writer.delete(resource, name, options, context);
    const { object, removed } = await outcome.catch(failWith(warnings));
    if (!removed || (resource.strategy.returnsDeletedObject ?? deleteReturnsObject(resource.definition))) {
      const isPendingCascade = !removed && options.orphanDependents === false;
      return objectResult(isPendingCascade ? 202 : 200, object, resource, warnings);
    }
    return { type: 'object', status: 200, object: deletedStatus(resource, object), resource, warnings };
  }

  /** Deletes the selected objects and responds with the list of them before the deletion. */
  async deleteCollection(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ListResult> {
    const listOptions = parseListOptions(request.query, false);
    const options = await decodeDeleteOptions(request);
    // Only a client that sets a limit expects a continue token.
    const maximumBytes = listOptions.limit > 0 ? request.maximumListBytes : undefined;
    const page = await this.readPage(request, info, resource, listOptions, maximumBytes);
    const warnings = [...deletionWarnings(resource, options)];
    // All loops below take their objects from one generator. If a deletion fails, `for … of` closes it, and the other loops stop, too.
    const rest = (function* () {
      yield* page.items;
    })();
    const deleteRest = async (): Promise<void> => {
      for (const { object } of rest) {
        const { name = '', namespace = '' } = object.metadata ?? {};
        const one = this.context(request, { ...info, namespace }, writeOptionsOf(options), name);
        try {
          await this.writer.delete(resource, name, options, one.context);
        } catch (error) {
          if (!(error instanceof ApiError) || error.reason !== 'NotFound') throw error;
        }
        warnings.push(...one.warnings);
      }
    };
    const ends = await Promise.allSettled(Array.from({ length: parallelDeletions }, deleteRest));
    const failure = ends.find((end) => end.status === 'rejected');
    if (failure !== undefined) throw failure.reason;
    return { type: 'list', resource, ...page, warnings };
  }

  /** Creates the write context of a request, and the list in which its warnings are collected. */
  context(
    request: ApiRequest,
    info: RequestInfo,
    options: WriteOptions,
    name: string,
  ): { context: WriteContext; warnings: string[] } {
    const warnings: string[] = [];
    const manager =
      options.fieldManager === '' ? managerFromUserAgent(request.header('user-agent') ?? '') : options.fieldManager;
    const context: WriteContext = {
      user: request.user,
      namespace: info.namespace,
      name,
      subresource: info.subresource,
      options,
      manager,
      fence: request.fence,
      audit: request.audit,
      request,
      warn: (message) => {
        if (warnings.length < maximumWarnings && !warnings.includes(message)) warnings.push(message);
      },
    };
    return { context, warnings };
  }

  private async readPage(
    request: ApiRequest,
    info: RequestInfo,
    resource: ServedResource,
    options: ListOptions,
    maximumBytes: number | undefined,
  ): Promise<ListPage> {
    const scope = this.members.scopeOf(request, info);
    const page = await this.reader.list(resource, info.namespace, options, maximumBytes);
    return scope === undefined ? page : this.members.limitPage(scope, page);
  }

  private async decode(
    request: ApiRequest,
    resource: ServedResource,
    options: WriteOptions,
    context: WriteContext,
  ): Promise<KubernetesObject> {
    const object = await decodeBody(request, expectedOf(resource), options.fieldValidation, context.warn);
    resource.strategy.setDefaults?.(object);
    request.audit?.requested(object);
    return object;
  }
}

export function objectResult(
  status: number,
  object: VersionedObject,
  resource: ServedResource,
  warnings: readonly string[] = [],
): ObjectResult {
  return { type: 'object', status, object: object.object, stored: object, resource, warnings };
}

/** The object's name in the path. */
export function nameOf(info: RequestInfo, _resource: ServedResource): string {
  return info.name;
}

/** Reads DeleteOptions from the body, or from the query if there is no body. */
async function decodeDeleteOptions(request: ApiRequest): Promise<DeleteOptions> {
  const schema = schemaFor('', 'v1', 'DeleteOptions');
  const { value } = request.body;
  let options: DeleteOptions;
  const bytes = value === undefined ? await request.body.bytes() : undefined;
  if (value !== undefined) {
    const expected = { group: '', version: 'v1', kind: 'DeleteOptions', schema };
    options = decodeObject(value as unknown as JsonValue, expected, 'Ignore', () => undefined) as DeleteOptions;
  } else if (bytes !== undefined && bytes.length > 0 && mediaTypeOf(request) === protobufMediaType) {
    options = decodeProtobufOptions(bytes, 'DeleteOptions', schema) as DeleteOptions;
  } else if (bytes !== undefined && bytes.length > 0) {
    options = await decodeTextOptions(bytes.toString('utf8'), mediaTypeOf(request), schema);
  } else {
    options = deleteOptionsFromQuery(request.query);
  }
  validateDeleteOptions(options);
  // Upstream logs its internal version.
  if (value !== undefined || bytes !== undefined) {
    request.audit?.patched({ ...options, kind: 'DeleteOptions', apiVersion: 'meta.k8s.io/__internal' });
  }
  return options;
}

/** @throws BadRequest with the decoder's error, without the prefix that it has for objects; UnsupportedMediaType */
async function decodeTextOptions(text: string, mediaType: string, schema: StructSchema): Promise<DeleteOptions> {
  if (mediaType !== 'application/json' && mediaType !== 'application/yaml') throw unsupportedMediaType(knownMediaTypes);
  const format = mediaType === 'application/yaml' ? 'yaml' : 'json';
  const parse = await parseAhead(text, format);
  try {
    return decodeText(
      text,
      {
        format,
        expected: { group: 'meta.k8s.io', version: 'v1', kind: 'DeleteOptions' },
        schemaOf: ({ kind }) => (kind === 'DeleteOptions' ? schema : undefined),
        fieldValidation: 'Ignore',
      },
      parse,
    ).object as DeleteOptions;
  } catch (error) {
    const { message } = error as Error;
    const cause =
      / cannot be handled as a DeleteOptions: (.*)$/s.exec(message) ?? /\): (.*) \([^()]*\)$/s.exec(message);
    if (!(error instanceof ApiError) || cause === null) throw error;
    // Upstream decodes options with a scheme of their own.
    throw badRequest((cause[1] ?? '').replace(/"pkg\/api\/legacyscheme[^"]*"/, optionsScheme));
  }
}

const optionsScheme = '"pkg/apis/meta/internalversion/scheme/register.go:27"';

function deleteOptionsFromQuery(query: URLSearchParams): DeleteOptions {
  const grace = query.get('gracePeriodSeconds');
  if (grace !== null && !/^-?\d+$/.test(grace)) {
    throw badRequest(`strconv.ParseInt: parsing ${goQuote(grace)}: invalid syntax`);
  }
  const policy = query.get('propagationPolicy');
  const orphan = query.get('orphanDependents');
  const dryRun = query.getAll('dryRun');
  const [uid, resourceVersion] = [query.get('uid'), query.get('resourceVersion')];
  const preconditions = { ...(uid ? { uid } : {}), ...(resourceVersion ? { resourceVersion } : {}) };
  return {
    ...(uid || resourceVersion ? { preconditions } : {}),
    ...(grace === null ? {} : { gracePeriodSeconds: Number(grace) }),
    ...(policy === null ? {} : { propagationPolicy: policy }),
    ...(orphan === null ? {} : { orphanDependents: isTrue(orphan) }),
    ...(dryRun.length === 0 ? {} : { dryRun }),
  };
}

function writeOptionsOf(options: DeleteOptions): WriteOptions {
  return {
    dryRun: (options.dryRun ?? []).length > 0,
    fieldManager: '',
    fieldValidation: 'Ignore',
    force: undefined,
  };
}

function deletedStatus(resource: ServedResource, { object }: VersionedObject): KubernetesObject {
  const { group, plural } = resource.definition;
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: {
      name: object.metadata?.name,
      ...(group === '' ? {} : { group }),
      kind: plural,
      uid: object.metadata?.uid,
    },
  } as KubernetesObject;
}

export function methodNotAllowed(): ApiError {
  return genericServerResponse(405);
}

function deletionWarnings({ strategy }: ServedResource, options: DeleteOptions): readonly string[] {
  const namesPolicy = options.propagationPolicy !== undefined || options.orphanDependents !== undefined;
  return strategy.warningsOnDelete?.(namesPolicy) ?? [];
}
