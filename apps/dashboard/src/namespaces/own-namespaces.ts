import { Injectable } from '@nestjs/common';
import { resources, type RoleBinding } from '#api';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { type DeepReadonly } from '#machinery';
import { type SessionUser } from '../cluster/credentials';
import { AccessReviews } from '../sessions/access-reviews';
import { type Session } from '../sessions/session';

const MAX_BINDINGS = 5_000;
/** Each one costs an access review. */
const MAX_NAMESPACES = 50;

/**
 * Finds the namespaces of a user who may not list them. The API has no request for that, so the dashboard reads the RoleBindings as
 * itself. It reveals only namespaces in which the API server lets the user list pods.
 */
@Injectable()
export class OwnNamespaces {
  constructor(
    private readonly access: AccessReviews,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {}

  /** Sorted by name. Empty for a user who may list the pods of all namespaces. */
  async of(session: Session): Promise<readonly string[]> {
    const mayListPods = (namespace: string): Promise<boolean> =>
      this.access.mayList(session, { group: '', resource: 'pods', namespace });
    if (await mayListPods('')) return [];
    const bound = (await this.listBindings()).filter((binding) => isBound(session.user, binding));
    const candidates = [...new Set(bound.flatMap(({ metadata }) => metadata?.namespace ?? []))];
    const reviewed = candidates.sort().slice(0, MAX_NAMESPACES);
    const allowed = await Promise.all(reviewed.map(mayListPods));
    return reviewed.filter((_, index) => allowed[index]);
  }

  private async listBindings(): Promise<DeepReadonly<RoleBinding>[]> {
    const bindings: DeepReadonly<RoleBinding>[] = [];
    let token: string | undefined;
    do {
      const limit = MAX_BINDINGS - bindings.length;
      const page = await this.dependencies.client.list(resources.roleBindings, { limit, continue: token });
      bindings.push(...page.items);
      token = page.metadata.continue;
    } while (token && bindings.length < MAX_BINDINGS);
    return bindings;
  }
}

function isBound(user: SessionUser, { metadata, subjects = [] }: DeepReadonly<RoleBinding>): boolean {
  return subjects.some(({ kind, name, namespace = metadata?.namespace }) => {
    if (kind === 'Group') return user.groups.includes(name);
    return user.name === (kind === 'ServiceAccount' ? `system:serviceaccount:${namespace}:${name}` : name);
  });
}
