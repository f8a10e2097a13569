import { type IncomingMessage } from 'node:http';
import { resources, type SubjectAccessReviewSpec, type UserInfo } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, failure, goQuote, hasReason, unauthorized } from '#machinery';
import { type Logger } from '#telemetry';
import { ReviewCache } from './review-cache';

/** How long responses of the API are valid, in milliseconds. */
export interface AccessLifetimes {
  readonly tokenMs: number;
  readonly allowedMs: number;
  readonly deniedMs: number;
}

/** The defaults of extension API servers (`RecommendedOptions`). */
export const extensionServerLifetimes: AccessLifetimes = { tokenMs: 10_000, allowedMs: 10_000, deniedMs: 10_000 };

/** The defaults of `KubeletConfiguration`: `authentication.webhook.cacheTTL` and `authorization.webhook`. */
export const kubeletLifetimes: AccessLifetimes = { tokenMs: 2 * 60_000, allowedMs: 5 * 60_000, deniedMs: 30_000 };

/** What a user wants to do. */
export type Action = Pick<SubjectAccessReviewSpec, 'resourceAttributes' | 'nonResourceAttributes'>;

export interface DelegatedAccessOptions {
  /** Its user may create TokenReviews and SubjectAccessReviews. */
  readonly client: Pick<ObjectClient, 'create'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Default: `extensionServerLifetimes`. */
  readonly lifetimes?: AccessLifetimes;
}

type User = DeepReadonly<UserInfo>;

const limits = { maxEntries: 4096, maxPending: 100 };

/** Lets the API authenticate and authorize the clients of a server. */
export class DelegatedAccess {
  private readonly users: ReviewCache<User | undefined>;
  private readonly verdicts: ReviewCache<boolean>;

  constructor(private readonly options: DelegatedAccessOptions) {
    const { clock, lifetimes = extensionServerLifetimes } = options;
    this.users = new ReviewCache({ ...limits, clock, lifetimeMs: () => lifetimes.tokenMs });
    const lifetimeMs = (isAllowed: boolean): number => (isAllowed ? lifetimes.allowedMs : lifetimes.deniedMs);
    this.verdicts = new ReviewCache({ ...limits, clock, lifetimeMs });
  }

  /** Throws Unauthorized or Forbidden unless the sender may access the path as a `nonResourceURL`, such as `/metrics`. */
  async admit(request: IncomingMessage): Promise<void> {
    const user = await this.authenticate(request);
    const verb = (request.method ?? 'GET').toLowerCase();
    const [path = '/'] = (request.url ?? '/').split('?');
    if (await this.isAllowed(user, { nonResourceAttributes: { verb, path } })) return;
    const message = `forbidden: User ${goQuote(user.username ?? '')} cannot ${verb} path ${goQuote(path)}`;
    throw failure(403, 'Forbidden', message, {});
  }

  /** Identifies the sender by bearer token. Throws Unauthorized if it is missing, invalid or cannot be verified now. */
  async authenticate(request: IncomingMessage): Promise<User> {
    const token = bearerToken(request.headers.authorization);
    if (token === undefined) throw unauthorized();
    const user = await this.users
      .get(token, () => this.reviewToken(token))
      .catch((error: unknown) => {
        if (hasReason(error, 'TooManyRequests')) throw error;
        this.options.logger.warn({ err: error }, 'cannot verify the token of a request');
        return undefined;
      });
    if (user === undefined) throw unauthorized();
    return user;
  }

  /**
   * Rejects with an ApiError if the API is unavailable.
   * @param cacheScope a cached verdict is used only for calls with the same value, such as the UID of the action's namespace
   */
  isAllowed({ username, uid, groups, extra }: User, action: Action, cacheScope?: string): Promise<boolean> {
    const spec = { ...action, user: username, uid, groups, extra };
    return this.verdicts.get({ spec, cacheScope }, async () => {
      const { status } = await this.options.client.create(resources.subjectAccessReviews, { spec });
      return status?.allowed === true;
    });
  }

  private async reviewToken(token: string): Promise<User | undefined> {
    const { status } = await this.options.client.create(resources.tokenReviews, { spec: { token } });
    if (status?.error) this.options.logger.debug({ reason: status.error }, 'a request has an invalid token');
    return status?.authenticated === true ? status.user : undefined;
  }
}

/** The token of an Authorization header. As upstream, the scheme is not case-sensitive. */
function bearerToken(header = ''): string | undefined {
  return /^bearer +(\S+)/i.exec(header.trim())?.[1];
}
