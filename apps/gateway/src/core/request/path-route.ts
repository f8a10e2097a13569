import { type ApiRequest } from './api-request';
import { type ApiResult } from './api-result';

/** Handles requests for paths that are not resources. Returns undefined for paths that it does not serve. */
export type PathRoute = (request: ApiRequest) => ApiResult | undefined | Promise<ApiResult | undefined>;
