import { Inject, Injectable, Optional } from '@nestjs/common';
import { type ResourceDefinition } from '#api';
import { type UserInfo } from '#kinds';
import { ApiError, type JsonValue, badRequest, genericServerResponse, notFound } from '#machinery';
import { serversApi } from '#servers-api';
import { type Attributes, attributesOf, type Authorizer, AUTHORIZER } from '../auth/authz/attributes';
import { forbiddenBy } from '../auth/authz/forbidden';
import { offerOf, representation } from '../core/request/accept';
import { type ApiRequest } from '../core/request/api-request';
import { type ApiResult, textResult } from '../core/request/api-result';
import { isImageTransfer } from '../core/request/long-running';
import { type RequestAudit } from '../core/request/request-audit';
import { infoOf, type RequestInfo } from '../core/request/request-info';
import { ResourceTable } from '../core/resources/resource-table';
import { type ServedResource } from '../core/resources/served-resource';
import { RELEASES, SERVERS, UPLOADS } from '../core/tokens';
import { Aggregator } from '../extensions/aggregation/aggregator';
import type { ReleaseApi } from '../extensions/releases/release-api';
import type { ServersHandler } from '../extensions/servers/servers-handler';
import type { UploadsHandler } from '../extensions/uploads/uploads-handler';
import { PathHandler } from './non-resource/path-handler';
import { ResourceHandlers, methodNotAllowed } from './resource-handlers';
import { type SubresourceHandler } from './subresource-handler';
import { Subresources } from './subresources/subresources';
import { withWarnings } from './warned-error';

/** Upstream's warnings about deprecated kinds. */
const deprecations: Readonly<Record<string, string>> = {
  'v1/componentstatuses': 'v1 ComponentStatus is deprecated in v1.19+',
  'v1/endpoints': 'v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice',
};

/** Handles authenticated requests: authorization, then the handler for the path and verb. */
@Injectable()
export class ApiServer {
  constructor(
    private readonly table: ResourceTable,
    @Inject(AUTHORIZER) private readonly authorizer: Authorizer,
    private readonly handlers: ResourceHandlers,
    private readonly subresources: Subresources,
    private readonly paths: PathHandler,
    private readonly aggregator: Aggregator,
    @Optional() @Inject(UPLOADS) private readonly uploads?: UploadsHandler,
    @Optional() @Inject(SERVERS) private readonly servers?: ServersHandler,
    @Optional() @Inject(RELEASES) private readonly releases?: ReleaseApi,
  ) {}

  /** Rejects with `ApiError` unless the request succeeds. */
  async handle(request: ApiRequest): Promise<ApiResult> {
    const info = infoOf(request);
    this.authorize(attributesOf(request.user, info, request.query), request.audit);
    const remote = this.aggregator.handle(request);
    if (remote !== undefined) return remote;
    if (!info.isResourceRequest) return this.releases?.announce(info) ?? this.paths.handle(request);
    let resource = this.table.find(info.group, info.version, info.resource);
    if (resource === undefined && this.releases?.needsDefinition(info, request.query)) {
      await this.releases.install();
      resource = this.table.find(info.group, info.version, info.resource);
    }
    if (resource === undefined) {
      if (this.uploads !== undefined && isImageTransfer(info)) return this.uploads.handle(request, info);
      if (this.servers !== undefined && info.group === serversApi.group) return this.servers.handle(request, info);
      if (info.resource === '' || !this.table.hasGroupVersion(info.group, info.version)) {
        return this.paths.handle(request);
      }
      throw genericServerResponse(404);
    }
    const warning =
      resource.strategy.deprecation ?? deprecations[`${resource.apiVersion}/${resource.definition.plural}`];
    if (warning === undefined) return await this.dispatch(request, info, resource);
    // Errors have the warning, too.
    try {
      const result = await this.dispatch(request, info, resource);
      return { ...result, warnings: [warning, ...(result.warnings ?? [])] };
    } catch (error) {
      throw isRefusedByRouter(error) ? error : withWarnings(error, [warning]);
    }
  }

  /** The user for whom the release controller makes a request. Rejects with Forbidden. */
  async findReleaseAuthor(request: ApiRequest, release: unknown): Promise<UserInfo> {
    if (this.releases === undefined) throw badRequest('this gateway serves no releases; set SERVES_RELEASES');
    return this.releases.findAuthor(request, infoOf(request), release);
  }

  /** @throws Forbidden */
  authorize(attributes: Attributes, audit?: RequestAudit): void {
    const verdict = this.authorizer.authorize(attributes);
    audit?.annotate('authorization.k8s.io/decision', verdict.allowed ? 'allow' : 'forbid');
    audit?.annotate('authorization.k8s.io/reason', verdict.reason);
    if (!verdict.allowed) throw forbiddenBy(attributes, verdict.reason);
  }

  private dispatch(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const { definition } = resource;
    if (!definition.namespaced && definition.plural !== 'namespaces' && info.namespace !== '') {
      if (resource.isCustom) return Promise.resolve(textResult(404, '404 page not found\n'));
      throw genericServerResponse(404);
    }
    const handler =
      info.name === '' ? undefined : this.subresources.get(`${info.group}/${info.resource}/${info.subresource}`);
    if (handler?.connect !== undefined) return handler.connect(request, info, resource);
    if (request.method === 'HEAD' || request.method === 'OPTIONS') throw methodNotAllowed();
    if (info.subresource !== '') return this.dispatchSubresource(request, info, resource);
    const isCollection = info.parts.length < 2;
    if (!isCollection && !hasItems(definition)) throw genericServerResponse(404);
    if (info.verb === '' || !definition.verbs.includes(info.verb as never)) throw methodNotAllowed();
    if (definition.namespaced && info.namespace === '' && !['list', 'watch'].includes(info.verb)) {
      throw isCollection ? methodNotAllowed() : genericServerResponse(404);
    }
    requireAcceptable(request, resource);
    const own = this.subresources.get(`${definition.group}/${definition.plural}`);
    switch (info.verb) {
      case 'get':
        return own?.get?.(request, info, resource) ?? this.handlers.get(request, info, resource);
      case 'list':
        return own?.list?.(request, info, resource) ?? this.handlers.list(request, info, resource);
      case 'watch':
        return this.handlers.watch(request, info, resource);
      case 'create':
        if (!isCollection) throw methodNotAllowed();
        return own?.create?.(request, info, resource) ?? this.handlers.create(request, info, resource);
      case 'update':
        if (isCollection) throw methodNotAllowed();
        return this.handlers.update(request, info, resource);
      case 'patch':
        if (isCollection) throw methodNotAllowed();
        return this.handlers.patch(request, info, resource);
      case 'delete':
        return this.handlers.delete(request, info, resource);
      case 'deletecollection':
        return this.handlers.deleteCollection(request, info, resource);
      default:
        throw methodNotAllowed();
    }
  }

  private dispatchSubresource(request: ApiRequest, info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const { definition } = resource;
    const subresource = definition.subresources.find(({ name }) => name === info.subresource);
    if (subresource === undefined) {
      throw resource.isCustom ? notFound(resource.groupResource, info.name) : genericServerResponse(404);
    }
    const handler =
      this.subresources.get(`${definition.group}/${definition.plural}/${subresource.name}`) ??
      this.subresources.get(`*/${subresource.name}`);
    // Logs are plain text.
    if (subresource.name !== 'log' && subresource.verbs.includes(info.verb as never)) {
      requireAcceptable(request, resource);
    }
    const response = callSubresource(handler, request, info, resource);
    if (response !== undefined) return response;
    if (!subresource.verbs.includes(info.verb as never)) throw methodNotAllowed();
    // A subresource with the kind of its resource is another view of the same object.
    if (subresource.kind !== definition.kind) throw notFound(resource.groupResource, info.name);
    switch (info.verb) {
      case 'get':
        return this.handlers.get(request, info, resource);
      case 'update':
        return this.handlers.update(request, info, resource);
      case 'patch':
        return this.handlers.patch(request, info, resource);
      default:
        throw methodNotAllowed();
    }
  }
}

/** Before anything is written or looked up. @throws NotAcceptable if the client accepts no encoding of the resource */
function requireAcceptable(request: ApiRequest, resource: ServedResource): void {
  representation(request.header('accept'), offerOf(resource));
}

/** False for reviews and bindings, which can only be created: the paths of single objects do not exist. */
function hasItems({ verbs }: ResourceDefinition): boolean {
  return verbs.some((verb) => ['get', 'update', 'patch', 'delete'].includes(verb));
}

/** Whether upstream's router, which adds no warnings, would reject the request. */
function isRefusedByRouter(error: unknown): boolean {
  return (
    error instanceof ApiError && (error.code === 405 || /^4(?:06: Not Acceptable|15: Unsupported)/.test(error.message))
  );
}

function callSubresource(
  handler: SubresourceHandler | undefined,
  request: ApiRequest,
  info: RequestInfo,
  resource: ServedResource,
): Promise<ApiResult> | undefined {
  switch (info.verb) {
    case 'get':
    case 'list':
      return handler?.get?.(request, info, resource);
    case 'create':
      return handler?.create?.(request, info, resource);
    case 'update':
      return handler?.update?.(request, info, resource);
    case 'patch':
      return handler?.patch?.(request, info, resource);
    default:
      return undefined;
  }
}

/** The Status for a failed request. Errors other than `ApiError` are bugs; their details stay hidden from clients. */
export function statusOf(error: unknown): { code: number; body: JsonValue } {
  if (error instanceof ApiError) return { code: error.code, body: error.status as unknown as JsonValue };
  const { status } = genericServerResponse(500);
  return { code: 500, body: status as unknown as JsonValue };
}
