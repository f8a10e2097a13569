import { type ServedResource } from '../core/resources/served-resource';
import { type ApiRequest } from '../core/request/api-request';
import { type ApiResult } from '../core/request/api-result';
import { type RequestInfo } from '../core/request/request-info';

type Handler = (request: ApiRequest, info: RequestInfo, resource: ServedResource) => Promise<ApiResult>;

/**
 * Handles a resource or subresource that is not a stored object, such as a review, `scale` or `binding`. Verbs without
 * a method here use the generic handlers if the subresource has the kind of its resource. Otherwise the response is 405.
 */
export interface SubresourceHandler {
  readonly get?: Handler;
  readonly list?: Handler;
  readonly create?: Handler;
  readonly update?: Handler;
  readonly patch?: Handler;
  /** Handles all methods, and paths that continue after the subresource. */
  readonly connect?: Handler;
}
