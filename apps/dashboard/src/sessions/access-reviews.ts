import { Injectable } from '@nestjs/common';
import { ApiServers } from '../cluster/api-servers';
import { type Session } from './session';

export interface ListedResource {
  readonly group: string;
  /** `deployments` */
  readonly resource: string;
  /** '': all namespaces. */
  readonly namespace: string;
}

/** Asks the API what the user of a session may do. */
@Injectable()
export class AccessReviews {
  constructor(private readonly apiServers: ApiServers) {}

  async mayList(session: Session, { group, resource, namespace }: ListedResource): Promise<boolean> {
    const review = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SelfSubjectAccessReview',
      spec: { resourceAttributes: { verb: 'list', group, resource, namespace } },
    };
    const status = await this.apiServers.review(session.credentials, 'selfsubjectaccessreviews', review);
    return (status as { readonly allowed?: boolean }).allowed === true;
  }
}
