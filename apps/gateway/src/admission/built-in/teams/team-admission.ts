import { type Ingress, type Namespace } from '#api';
import { isDns1123Subdomain, jsonEquals, keyOf } from '#machinery';
import { dashboardDomainOf, domainsOf, isTeamPolicy, TeamDomains, teamNames, teamOf } from '#teams';
import { type Authorizer, resourceAttributes } from '../../../auth/authz/attributes';
import { type AdmissionPlugin, type AdmissionRequest, type LookUp, refusal } from '../../admission';
import { describeViolations, podTemplates } from '../pod-security/pod-security';
import { violationsOf } from '../pod-security/standards';
import { type AnyObject, claimedHosts, hostViolations, priorityViolations, serviceViolations } from './team-rules';

const ingresses = 'networking.k8s.io/ingresses';
const routeKinds = ['gateways', 'listenersets', 'httproutes', 'grpcroutes', 'tlsroutes']
  .map((plural) => `gateway.networking.k8s.io/${plural}`)
  .concat(ingresses);
const restrictedKinds = new Set([...routeKinds, '/services', '/pods', ...Object.keys(podTemplates)]);
const protectedKinds = new Set(['/resourcequotas', '/limitranges', 'networking.k8s.io/networkpolicies']);
const baseline = { level: 'baseline', version: Infinity } as const;
const maximumCauses = 5;

/** Keeps each team within its domains and ports, and keeps its members from changing its limits. A kind is `group/plural` here. */
export class TeamAdmission implements AdmissionPlugin {
  readonly name = 'Teams';

  /** @param list returns the cached objects of a kind, in one namespace or in all */
  constructor(
    private readonly namespaces: LookUp<Namespace>,
    private readonly list: (kind: string, namespace?: string) => AnyObject[],
    private readonly authorizer: Authorizer,
  ) {}

  validate(request: AdmissionRequest): void | Promise<void> {
    const kind = `${request.resource.definition.group}/${request.resource.definition.plural}`;
    if (kind === '/namespaces') return this.checkNamespace(request);
    if (protectedKinds.has(kind)) return this.protectLimits(request);
    if (request.object !== undefined && request.subresource === '' && restrictedKinds.has(kind))
      return this.checkObject(request, kind, request.object);
  }

  private async checkObject(request: AdmissionRequest, kind: string, object: AnyObject): Promise<void> {
    const namespace = await this.namespaces('', request.namespace);
    if (namespace === undefined) return;
    const violations = this.violations(kind, object, namespace);
    // An object from before the team can still be updated, and lose its finalizers.
    const known = new Set(request.old && violations.length > 0 ? this.violations(kind, request.old, namespace) : []);
    refuseFor(
      request,
      [...new Set(violations)].filter((one) => !known.has(one)),
    );
    if (kind === ingresses) this.checkSharedHosts(request, object);
  }

  private violations(kind: string, object: AnyObject, namespace: AnyObject): string[] {
    if (routeKinds.includes(kind)) {
      // Without the team's other namespaces, so that the preview for this one shows the effect of a removed domain.
      const others = this.otherNamespaces(namespace).filter((one) => !teamOf(one) || teamOf(one) !== teamOf(namespace));
      return hostViolations(object, new TeamDomains([...others, namespace]));
    }
    if (teamOf(namespace) === undefined) return [];
    if (kind === '/services') return serviceViolations(object, () => [...this.list(kind), ...this.list('/pods')]);
    return priorityViolations(kind === '/pods' ? object : podTemplates[kind]?.(object));
  }

  /** Namespaces may share a host, as upstream. A Compose project expects to get all of its domain, though. */
  private checkSharedHosts(request: AdmissionRequest, ingress: AnyObject): void {
    const classOf = (one: AnyObject): string | undefined => (one as Ingress).spec?.ingressClassName;
    const hosts = new Set(claimedHosts(ingress).filter((host) => host !== '*'));
    const known = new Set(request.old && claimedHosts(request.old));
    let warning: string | undefined;
    for (const other of this.list(ingresses)) {
      if (other.metadata?.namespace === request.namespace || classOf(other) !== classOf(ingress)) continue;
      for (const host of claimedHosts(other).filter((one) => hosts.has(one))) {
        const cause = `the Ingress ${keyOf(other)} of another namespace serves the domain ${host}`;
        if (!known.has(host) && ingress.metadata?.labels?.['compose.nestor.dev/project'] !== undefined)
          throw refusal(request, `${cause}; choose another domain, or have that Ingress deleted`);
        warning ??= `${cause} too; for each path, the older rule applies`;
      }
    }
    if (warning !== undefined) request.warn(warning);
  }

  private async protectLimits(request: AdmissionRequest): Promise<void> {
    const { object, old, name } = request;
    if (!name.startsWith(teamNames.object) && !isTeamPolicy(object) && !isTeamPolicy(old)) return;
    this.requireAdministrator(request, teamOf(await this.namespaces('', request.namespace)));
  }

  private requireAdministrator(request: AdmissionRequest, team: string | undefined): void {
    const { user } = request;
    if (team === undefined || user.name.startsWith('system:serviceaccount:kube-system:')) return;
    const attributes = resourceAttributes(user, { verb: 'patch', group: '', resource: 'namespaces' });
    if (!this.authorizer.authorize(attributes).allowed)
      throw refusal(
        request,
        `it sets the limits of the team ${team}; ask an administrator of the cluster to change it`,
      );
  }

  private checkNamespace(request: AdmissionRequest): void {
    const { object, old } = request;
    const team = teamOf(object) ?? teamOf(old);
    const settingsOf = (one?: AnyObject) => [one?.metadata?.labels ?? {}, domainsOf(one)];
    if (object && dashboardDomainOf(object) !== dashboardDomainOf(old))
      refuseFor(request, this.domainConflicts(object));
    if (team === undefined || object === undefined) return;
    if (!jsonEquals(settingsOf(object), settingsOf(old))) {
      this.requireAdministrator(request, team);
      refuseFor(request, this.domainConflicts(object));
    }
    if (old !== undefined) this.warnAboutContents(request, object, old);
  }

  /** A team gets no domain that somebody else has or serves, so that a change of a team never takes a site down. */
  private domainConflicts(namespace: AnyObject): string[] {
    const before = new TeamDomains(this.list('/namespaces'));
    const after = new TeamDomains([...this.otherNamespaces(namespace), namespace]);
    const conflicts = domainsOf(namespace).flatMap((domain) => {
      if (isDns1123Subdomain(domain.replace(/^\*\./, '')).length > 0)
        return `"${domain}" is not a domain; use a name such as shop.example.com`;
      const owner = before.owners.get(domain);
      if (owner === undefined && domain === before.dashboard) return `${domain} belongs to the dashboard`;
      if (owner === undefined || owner === teamOf(namespace)) return [];
      return `${domain} belongs to the team ${owner}; release it with: nestor team set ${owner} --remove-domain '${domain}'`;
    });
    for (const route of routeKinds.flatMap((kind) => this.list(kind))) {
      const home = route.metadata?.namespace;
      const host = claimedHosts(route).find((one) => after.isForeign(home, one) && !before.isForeign(home, one));
      // When the dashboard gets a new domain, its Ingress still has the old one. That is no conflict.
      if (host === undefined || host === before.dashboard) continue;
      conflicts.push(
        host === after.dashboard
          ? `the ${route.kind} ${keyOf(route)} serves ${host}; delete it first, or choose another domain for the dashboard`
          : `the ${route.kind} ${keyOf(route)} would lose the host ${host} to the team ${after.ownerOf(host)}; change or delete it first, or make its namespace a part of that team`,
      );
    }
    return conflicts;
  }

  /** Names the objects that could no longer be created. With a dry run, this is the preview of `nestor team`. */
  private warnAboutContents(request: AdmissionRequest, namespace: AnyObject, old: AnyObject): void {
    for (const kind of restrictedKinds) {
      for (const object of this.list(kind, request.name).filter(({ metadata }) => !metadata?.ownerReferences?.length)) {
        const known = this.violations(kind, object, old);
        const causes = this.violations(kind, object, namespace).filter((one) => !known.includes(one));
        // Pod Security warns only about pods, and a CronJob may have none now.
        const template = teamOf(old) === undefined ? podTemplates[kind]?.(object) : undefined;
        const insecure = template === undefined ? [] : violationsOf(template, baseline);
        if (insecure.length > 0) causes.push(`its pods violate ${describeViolations(baseline, insecure)}`);
        for (const cause of causes) request.warn(`${object.kind} ${keyOf(object)}: ${cause}`);
      }
    }
  }

  private otherNamespaces(namespace: AnyObject): AnyObject[] {
    return this.list('/namespaces').filter(({ metadata }) => metadata?.name !== namespace.metadata?.name);
  }
}

function refuseFor(request: AdmissionRequest, causes: readonly string[]): void {
  if (causes.length > 0) throw refusal(request, causes.slice(0, maximumCauses).join('. Also, '));
}
