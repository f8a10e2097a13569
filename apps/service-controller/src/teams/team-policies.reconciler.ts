import { type Namespace, type NetworkPolicy, type NetworkPolicySpec, type Node, resources, type Service } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  InjectClient,
  InjectLister,
  InjectWatches,
  type Lister,
  Reconciler,
  type Watches,
} from '#controller';
import { type DeepReadonly, objectKey, type Stored } from '#machinery';
import { sourceAddressesOf } from '#network';
import { teamNames, teamOf } from '#teams';

/** Keeps the NetworkPolicies that admit only the team, the ingress, and the clients of published Services to a team's namespace. */
@Reconciler({ for: resources.namespaces, only: ({ status }) => status?.phase === 'Active', name: 'team_policies' })
export class TeamPoliciesReconciler implements Reconciler<Namespace> {
  constructor(
    @InjectClient('service-controller') private readonly client: ObjectClient,
    @InjectLister(resources.services) private readonly services: Lister<Service>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectLister(resources.networkPolicies) private readonly policies: Lister<NetworkPolicy>,
    @InjectLister(resources.namespaces) namespaces: Lister<Namespace>,
    @InjectWatches() watches: Watches,
  ) {
    watches.mapped(resources.services, ({ metadata }) => [metadata.namespace ?? '']);
    watches.mapped(resources.networkPolicies, ({ metadata }) => [metadata.namespace ?? '']);
    watches.mapped(
      resources.nodes,
      () => namespaces.list().flatMap((one) => (teamOf(one) === undefined ? [] : one.metadata.name)),
      (node, old) => !deepEqualSemantic([node.spec, node.status?.addresses], [old.spec, old.status?.addresses]),
    );
  }

  async reconcile(object: Stored<Namespace>): Promise<void> {
    const { name: namespace } = object.metadata;
    const wanted = this.wantedPolicies(namespace, teamOf(object));
    const isGenerated = ({ metadata }: Stored<NetworkPolicy>): boolean =>
      metadata.labels?.[teamNames.policyLabel] === teamNames.generatedPolicy;
    for (const [name, spec] of wanted) {
      const current = this.policies.get(namespace, name);
      if (current !== undefined && isGenerated(current) && deepEqualSemantic(current.spec, spec)) continue;
      const labels = { ...current?.metadata.labels, [teamNames.policyLabel]: teamNames.generatedPolicy };
      const policy = { metadata: { ...current?.metadata, namespace, name, labels }, spec };
      await this.client[current === undefined ? 'create' : 'update'](resources.networkPolicies, policy);
    }
    for (const policy of this.policies.list(namespace).filter(isGenerated))
      if (!wanted.has(policy.metadata.name)) await this.client.delete(resources.networkPolicies, objectKey(policy));
  }

  private wantedPolicies(namespace: string, team: string | undefined): Map<string, DeepReadonly<NetworkPolicySpec>> {
    const wanted = new Map<string, DeepReadonly<NetworkPolicySpec>>();
    if (team === undefined) return wanted;
    const matchLabels = { [teamNames.teamLabel]: team, [teamNames.isolatedLabel]: 'true' };
    // The ingress is a process of the machines, so only their addresses can stand for it.
    const machines = [...new Set(this.nodes.list().flatMap(sourceAddressesOf))].sort();
    const from = [{ namespaceSelector: { matchLabels } }, ...machines.map((cidr) => ({ ipBlock: { cidr } }))];
    wanted.set(teamNames.object, { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ from }] });
    for (const { metadata, spec: { type, selector = {}, ports = [], externalIPs = [] } = {} } of this.services.list(
      namespace,
    )) {
      const isPublished = type === 'NodePort' || type === 'LoadBalancer' || externalIPs.length > 0;
      if (!isPublished || ports.length === 0 || Object.keys(selector).length === 0) continue;
      wanted.set(`${teamNames.object}-${metadata.name}`, {
        podSelector: { matchLabels: selector },
        policyTypes: ['Ingress'],
        ingress: [{ ports: ports.map(({ protocol, port, targetPort }) => ({ protocol, port: targetPort ?? port })) }],
      });
    }
    return wanted;
  }
}
