import { Injectable } from '@nestjs/common';
import { resources as served } from '#api';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { forbidden, type GroupResource, ignoring, isDns1123Label } from '#machinery';
import { type Incarnation, reviewInIncarnation } from '#teams';
import { AccessReviews, type ListedResource } from '../sessions/access-reviews';
import { type Session } from '../sessions/session';
import { type VisibleChanges } from './history-reader.service';

/**
 * Decides which part of the history a user sees. The right to list a resource in all namespaces shows all of its history. The right in
 * one namespace shows only the history of the namespace's present incarnation.
 */
@Injectable()
export class HistoryAccess {
  constructor(
    private readonly reviews: AccessReviews,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  /**
   * @returns undefined if the user sees all incarnations
   * @throws Forbidden
   */
  async require(session: Session, listed: ListedResource): Promise<Incarnation | undefined> {
    const { everywhere, inNamespace, incarnation } = await this.findVisible(session, listed.namespace, [listed]);
    if (everywhere.length > 0) return undefined;
    if (inNamespace.length > 0) return incarnation;
    const where = listed.namespace === '' ? 'at the cluster scope' : `in the namespace "${listed.namespace}"`;
    throw forbidden(listed, '', `User "${session.user.name}" cannot list them ${where}`);
  }

  /** Sorts the resources by where the user may list them, and leaves out the others. @param namespace '' for all */
  async findVisible(session: Session, namespace: string, resources: readonly GroupResource[]): Promise<VisibleChanges> {
    const everywhere = await this.keepListable(session, '', resources);
    const others = resources.filter((resource) => !everywhere.includes(resource));
    if (others.length === 0 || isDns1123Label(namespace).length > 0)
      return { everywhere, inNamespace: [], incarnation: [] };
    const { incarnation, verdict: inNamespace } = await reviewInIncarnation(
      () => ignoring(this.dependencies.client.get(served.namespaces, { namespace: '', name: namespace }), 'NotFound'),
      () => this.keepListable(session, namespace, others),
    );
    return { everywhere, inNamespace, incarnation };
  }

  private async keepListable(
    session: Session,
    namespace: string,
    resources: readonly GroupResource[],
  ): Promise<readonly GroupResource[]> {
    const mayList = ({ group, resource }: GroupResource): Promise<boolean> =>
      this.reviews.mayList(session, { group, resource, namespace });
    if (resources.length > 1 && (await mayList({ group: '*', resource: '*' }))) return resources;
    const allowed = await Promise.all(resources.map(mayList));
    return resources.filter((_, index) => allowed[index]);
  }
}
