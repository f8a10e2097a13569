import { Injectable } from '@nestjs/common';
import { acmeCertificates } from '#acme';
import { resources } from '#api';
import { isKeptFor, teamOf } from '#teams';
import { ResourceTable } from '../../core/resources/resource-table';
import { type Attributes, type Authorizer, resourceAttributes, type Verdict } from './attributes';
import { RbacAuthorizer } from './rbac-authorizer';

export const dashboardPath = '/nestor/v1/dashboard';

/**
 * Gives the members of teams two rights that a RoleBinding cannot give, because they concern nothing in a namespace: to reach the dashboard,
 * and to read and delete the AcmeCertificates of their namespaces. Both follow from the user's rights for Ingresses.
 */
@Injectable()
export class TeamAuthorizer implements Authorizer {
  constructor(
    private readonly table: ResourceTable,
    private readonly rbac: RbacAuthorizer,
  ) {}

  authorize({ user, verb, isResourceRequest, path, group, resource, name }: Attributes): Verdict {
    const may = (act: string, namespace: string): boolean =>
      this.rbac.authorize(
        resourceAttributes(user, { verb: act, group: 'networking.k8s.io', resource: 'ingresses', namespace }),
      ).allowed;
    const isRecord = group === acmeCertificates.group && resource === acmeCertificates.plural;
    let allowed = false;
    if (!isResourceRequest && path === dashboardPath) allowed = this.teamNamespaces().some((one) => may('get', one));
    else if (isRecord && ['get', 'list', 'watch', 'delete'].includes(verb))
      allowed = this.teamNamespaces().some(
        (one) => name.startsWith(`${one}.`) && may(verb, one) && !this.isForeignRecord(name, one),
      );
    return { allowed, reason: allowed ? 'allowed for the members of a team' : '' };
  }

  /** A record outlives its namespace for as long as it counts against the CA's limits. */
  private isForeignRecord(name: string, namespace: string): boolean {
    const records = this.table.find(acmeCertificates.group, acmeCertificates.version, acmeCertificates.plural);
    const record = records?.cache.get(records.key('', name))?.object;
    const namespaces = this.table.require(resources.namespaces);
    return record !== undefined && !isKeptFor(namespaces.cache.get(namespaces.key('', namespace))?.object, record);
  }

  private teamNamespaces(): string[] {
    const { cache } = this.table.require(resources.namespaces);
    return [...cache.range(cache.prefix)].flatMap(({ object }) => (teamOf(object) && object.metadata?.name) || []);
  }
}
