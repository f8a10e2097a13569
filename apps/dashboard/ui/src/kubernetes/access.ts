import { type KubernetesClient } from './client';
import { type KubernetesObject } from './objects';
import { type ObjectPath } from './resource-type';

/** A request in the terms of RBAC. */
export interface AccessRequest extends ObjectPath {
  verb: string;
  group?: string;
  /** The plural name. */
  resource: string;
}

export interface Access {
  isAllowed: boolean;
  /** Why, if the authorizer says so. */
  reason?: string;
}

interface Review extends KubernetesObject {
  status?: { allowed?: boolean; reason?: string };
}

/** Responses are used again for so long. Permissions that change meanwhile are enforced by the API server anyway. */
const validMs = 60_000;

/** Asks the API server what the user may do (SelfSubjectAccessReview), each question once. */
export class AccessReviews {
  private readonly cache = new Map<string, { until: number; access: Promise<Access> }>();

  constructor(private readonly client: Pick<KubernetesClient, 'request' | 'environment'>) {}

  /** Never rejects: if the review fails, the request is allowed here, and the API server decides. */
  ask(request: AccessRequest): Promise<Access> {
    const { verb, group = '', resource, subresource, namespace, name } = request;
    const attributes = { verb, group, resource, subresource, namespace, name };
    const key = JSON.stringify(Object.values(attributes));
    const now = this.client.environment.clock.now();
    const known = this.cache.get(key);
    if (known !== undefined && known.until > now) return known.access;
    for (const [old, { until }] of this.cache) if (until <= now) this.cache.delete(old);
    const access = this.review(attributes).catch(() => {
      this.cache.delete(key);
      return { isAllowed: true };
    });
    this.cache.set(key, { until: now + validMs, access });
    return access;
  }

  private async review(resourceAttributes: AccessRequest): Promise<Access> {
    const { status } = await this.client.request<Review>(
      'POST',
      '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
      {
        body: { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec: { resourceAttributes } },
      },
    );
    return { isAllowed: status?.allowed === true, reason: status?.reason || undefined };
  }
}
