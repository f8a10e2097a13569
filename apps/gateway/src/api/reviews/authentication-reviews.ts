import { Inject, Injectable } from '@nestjs/common';
import { type TokenReview } from '#api';
import { type UserInfo } from '#kinds';
import { ApiError, badRequest, type Clock, formatTime, type KubernetesObject } from '#machinery';
import { TokenError } from '#pki';
import { Authenticator, authenticated } from '../../auth/authn/authenticator';
import { ServiceAccountTokenAuthenticator } from '../../auth/authn/service-account-tokens';
import { type GatewayConfig } from '../../config';
import { type ApiRequest } from '../../core/request/api-request';
import { type ApiResult } from '../../core/request/api-result';
import { type RequestInfo } from '../../core/request/request-info';
import { type ServedResource } from '../../core/resources/served-resource';
import { CLOCK, CONFIG } from '../../core/tokens';
import { type SubresourceHandler } from '../subresource-handler';
import { respond, decodeReview, recordManager } from './access-reviews';

/** Handles TokenReview: authenticates a token. */
@Injectable()
export class TokenReviewHandler implements SubresourceHandler {
  constructor(
    private readonly authenticator: Authenticator,
    private readonly serviceAccounts: ServiceAccountTokenAuthenticator,
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  async create(request: ApiRequest, _info: RequestInfo, resource: ServedResource): Promise<ApiResult> {
    const decoded = await decodeReview(request, resource);
    recordManager(decoded.review, request, resource, this.clock.now());
    const body = decoded.review as TokenReview;
    const { token = '', audiences: wanted = [] } = body.spec;
    if (token === '') throw badRequest('token is required for TokenReview in authentication');
    return respond({ ...body, status: await this.review(token, wanted) } as KubernetesObject, decoded.warnings);
  }

  private async review(token: string, wanted: readonly string[]): Promise<object> {
    const { audiences } = this.config.serviceAccounts;
    const asked = wanted.length === 0 ? audiences : wanted;
    try {
      const own = await this.serviceAccounts.verify(token, asked);
      if (own !== undefined) {
        const shared = asked.filter((audience) => own.claims.audiences.includes(audience));
        return { authenticated: true, user: describe(authenticated(own.user)), audiences: shared };
      }
      // Any token other than a ServiceAccount token is valid only for the API server's audiences.
      const common = asked.filter((audience) => audiences.includes(audience));
      if (common.length === 0) return { user: {} };
      return {
        authenticated: true,
        user: describe(await this.authenticator.authenticateToken(token)),
        audiences: common,
      };
    } catch (error) {
      if (error instanceof TokenError) return { user: {}, error: error.message };
      if (error instanceof ApiError && error.reason === 'Unauthorized') return { user: {} };
      throw error;
    }
  }
}

/** Handles SelfSubjectReview: returns the caller's user. */
export function selfSubjectReviewHandler(now: () => number): SubresourceHandler {
  return {
    async create(request, _info, resource) {
      const { review, warnings } = await decodeReview(request, resource);
      const metadata = { creationTimestamp: formatTime(now()) };
      const status = { userInfo: describe(request.user) };
      return respond({ ...review, metadata, status } as KubernetesObject, warnings);
    },
  };
}

function describe({ name, uid, groups, extra }: UserInfo): object {
  return {
    username: name,
    ...(uid === undefined || uid === '' ? {} : { uid }),
    ...(groups.length === 0 ? {} : { groups }),
    ...(extra === undefined ? {} : { extra }),
  };
}
