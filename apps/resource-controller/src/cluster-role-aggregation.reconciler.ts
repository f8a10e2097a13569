import { type ClusterRole, type PolicyRule, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  InjectClient,
  type Lister,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import { type DeepReadonly, type Stored, keyOf, labelSelectorMatcher } from '#machinery';

const FIELD_MANAGER = 'clusterrole-aggregation-controller';

/** Gives each ClusterRole with an `aggregationRule` the rules of the ClusterRoles that it selects. */
@Reconciler({ for: resources.clusterRoles, updates: () => false, name: 'ClusterRoleAggregator' })
export class ClusterRoleAggregationReconciler implements Reconciler<ClusterRole> {
  constructor(
    @InjectClient('clusterrole-aggregation-controller') private readonly client: ObjectClient,
    @InjectLister(resources.clusterRoles) private readonly clusterRoles: Lister<ClusterRole>,
    @InjectWatches() watches: Watches,
  ) {
    // Any role may be part of any aggregated one, and there are few roles.
    watches.mapped(resources.clusterRoles, () => this.aggregatedRoles());
  }

  async reconcile(role: Stored<ClusterRole>): Promise<void> {
    const { name } = role.metadata;
    if (role.aggregationRule === undefined) return;
    const rules = this.rulesFor(role);
    if (deepEqualSemantic(rules, role.rules)) return;
    const applied = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'ClusterRole', metadata: { name }, rules };
    const options = { fieldManager: FIELD_MANAGER, force: true };
    await this.client.patch(resources.clusterRoles, { namespace: '', name }, 'apply', applied, options);
  }

  /** In upstream's order: by selector, then by the role's name. A rule that several roles have comes once. */
  private rulesFor({ metadata, aggregationRule }: Stored<ClusterRole>): DeepReadonly<PolicyRule>[] {
    const rules: DeepReadonly<PolicyRule>[] = [];
    for (const selector of aggregationRule?.clusterRoleSelectors ?? []) {
      const matcher = labelSelectorMatcher(selector);
      const selected = this.clusterRoles
        .list()
        .filter((role) => role.metadata.name !== metadata.name && matcher.matches(role.metadata.labels ?? {}))
        .sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
      for (const rule of selected.flatMap((role) => role.rules ?? [])) {
        if (!rules.some((known) => deepEqualSemantic(known, rule))) rules.push(rule);
      }
    }
    return rules;
  }

  private aggregatedRoles(): string[] {
    return this.clusterRoles
      .list()
      .filter(({ aggregationRule }) => aggregationRule !== undefined)
      .map(keyOf);
  }
}
