import { type Attributes, type Authorizer, type Verdict } from './attributes';

/**
 * Path at which components request NATS credentials. Every authenticated user may call it; the handler decides about
 * the permissions.
 */
export const busCredentialsPath = '/nestor/v1/bus-credentials';

/** Allows some paths for everybody, since their handlers check the user. Other requests go to the inner authorizer. */
export class AllowedPaths implements Authorizer {
  constructor(
    private readonly paths: ReadonlySet<string>,
    private readonly inner: Authorizer,
  ) {}

  authorize(attributes: Attributes): Verdict {
    if (!attributes.isResourceRequest && this.paths.has(attributes.path)) return { allowed: true, reason: '' };
    return this.inner.authorize(attributes);
  }
}
