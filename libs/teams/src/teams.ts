import { type DeepReadonly, type KubernetesObject } from '#machinery';

type AnyObject = DeepReadonly<KubernetesObject>;

export const teamNames = {
  /** On a namespace. Without `isolatedLabel`, it only groups namespaces for fair shares. */
  teamLabel: 'nestor.dev/team',
  isolatedLabel: 'nestor.dev/isolated',
  /** On a namespace: domains of its team, with commas. */
  domainsAnnotation: 'nestor.dev/domains',
  /** On a NetworkPolicy that says who may enter a team's namespace. */
  policyLabel: 'nestor.dev/team-policy',
  /** The value of that label on the policies that the controller keeps. */
  generatedPolicy: 'generated',
  /** The name of a team's ResourceQuota, LimitRange and main NetworkPolicy. */
  object: 'nestor-team',
} as const;

/** A user of `nestor user add` is a ServiceAccount with role bindings. */
export const userNames = {
  /** Of the ServiceAccounts. It is not the user's own namespace, whose editors may act as each of its ServiceAccounts. */
  namespace: 'nestor-users',
  /** Marks the objects of a user with the user's name. Others are never changed. */
  label: 'nestor.dev/user',
  /** On a user's bindings: the UID of the ServiceAccount. */
  uidAnnotation: 'nestor.dev/user-uid',
  /** On the ServiceAccount: the lifetime of its token in seconds. It only informs; the token has its own expiry. */
  lifetimeAnnotation: 'nestor.dev/token-seconds',
  /**
   * The ClusterRole behind `--role deploy`. It has a prefix because gateways add missing rules to their roles, which would widen an
   * administrator's own role `deploy`.
   */
  deployRole: 'nestor:deploy',
} as const;

/** The annotation reserves one host for this namespace, even within a team's domain. A route of others there would get session cookies. */
export const dashboardDomainNames = { namespace: 'kube-system', annotation: 'nestor.dev/dashboard-domain' } as const;

export function dashboardDomainOf(namespace: AnyObject | undefined): string | undefined {
  const { name, annotations } = namespace?.metadata ?? {};
  return name === dashboardDomainNames.namespace ? annotations?.[dashboardDomainNames.annotation] : undefined;
}

export function teamOf(namespace: AnyObject | undefined): string | undefined {
  const labels = namespace?.metadata?.labels;
  return labels?.[teamNames.isolatedLabel] === 'true' ? labels[teamNames.teamLabel] : undefined;
}

export function domainsOf(namespace: AnyObject | undefined): string[] {
  if (teamOf(namespace) === undefined) return [];
  return namespace?.metadata?.annotations?.[teamNames.domainsAnnotation]?.split(',').filter(Boolean) ?? [];
}

/** A connection must pass these policies and also the other ones, so that a team's members can narrow them but not widen them. */
export function isTeamPolicy(policy: AnyObject | undefined): boolean {
  return policy?.metadata?.labels?.[teamNames.policyLabel] !== undefined;
}

/** Which team owns a host. `example.com` includes all names below it, and `*.example.com` has only those. The longest domain decides. */
export class TeamDomains {
  /** Teams by domain. */
  readonly owners: ReadonlyMap<string, string | undefined>;
  readonly dashboard: string | undefined;
  private readonly teams: ReadonlyMap<string | undefined, string | undefined>;

  constructor(namespaces: readonly AnyObject[]) {
    this.dashboard = namespaces.map(dashboardDomainOf).find(Boolean);
    this.teams = new Map(namespaces.map((one) => [one.metadata?.name, teamOf(one)]));
    this.owners = new Map(namespaces.flatMap((one) => domainsOf(one).map((domain) => [domain, teamOf(one)] as const)));
  }

  teamOfNamespace(namespace: string | undefined): string | undefined {
    return this.teams.get(namespace);
  }

  /** @param host in lower case; it may be a wildcard */
  ownerOf(host: string): string | undefined {
    // Annotations can have names of any length, but a domain has at most 253 characters.
    const labels = host.slice(-255).split('.');
    const parents = labels.slice(1).map((_, index) => labels.slice(index + 1).join('.'));
    const domains = [host, ...parents.flatMap((parent) => [`*.${parent}`, parent])];
    return domains.map((domain) => this.owners.get(domain)).find(Boolean);
  }

  /** Whether the host belongs to the dashboard, or to a team that the namespace is not part of. */
  isForeign(namespace: string | undefined, host: string): boolean {
    if (host === this.dashboard) return namespace !== dashboardDomainNames.namespace;
    const owner = this.ownerOf(host);
    return owner !== undefined && owner !== this.teams.get(namespace);
  }
}
