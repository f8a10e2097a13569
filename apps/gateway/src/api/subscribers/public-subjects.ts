import { Inject, Injectable } from '@nestjs/common';
import { type ResourceDefinition } from '#api';
import { eventSubject, subjectMatcher } from '#bus';
import { type UserInfo } from '#kinds';
import { ApiError, badRequest, genericServerResponse, goQuote, nearestName } from '#machinery';
import { type Attributes, AUTHORIZER, type Authorizer, resourceAttributes } from '../../auth/authz/attributes';
import { forbiddenBy } from '../../auth/authz/forbidden';
import { ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';

const whyClusterScope = 'the bus has the events of all namespaces; for those of one, use kubectl get --watch';

/** The subjects of the public bus: one for each resource. Whoever may watch a resource in all namespaces may subscribe to its subject. */
@Injectable()
export class PublicSubjects {
  private bySubject = new Map<string, ServedResource>();
  private indexed: readonly ResourceDefinition[] | undefined;

  constructor(
    private readonly table: ResourceTable,
    @Inject(AUTHORIZER) private readonly authorizer: Authorizer,
  ) {}

  find(subject: string): ServedResource | undefined {
    return this.index().get(subject);
  }

  /** @param pattern a subject, which may have wildcards */
  matching(pattern: string): string[] {
    return [...this.index().keys()].filter(subjectMatcher(pattern));
  }

  isAllowed(user: UserInfo, subject: string): boolean {
    const resource = this.find(subject);
    return resource !== undefined && this.authorizer.authorize(watchAttributes(user, resource)).allowed;
  }

  /**
   * The subjects that match the pattern, and that the user may subscribe to.
   * @throws BadRequest if no subject matches; Forbidden if the user may subscribe to none of them
   */
  requireAllowed(user: UserInfo, pattern: string): string[] {
    const matching = this.matching(pattern);
    const allowed = matching.filter((subject) => this.isAllowed(user, subject));
    if (allowed.length > 0) return allowed;
    if (matching.length === 0) throw this.noSuchSubject(pattern);
    const resource = this.find(pattern);
    if (resource !== undefined) throw forbiddenBy(watchAttributes(user, resource), whyClusterScope);
    const message = `User ${goQuote(user.name)} cannot watch any resource of ${pattern} at the cluster scope: ${whyClusterScope}`;
    throw new ApiError({ ...genericServerResponse(403).status, message });
  }

  /** The resource of one subject. @throws as `requireAllowed` */
  require(user: UserInfo, subject: string): ServedResource {
    const resource = this.find(subject);
    if (resource === undefined) throw this.noSuchSubject(subject);
    this.requireAllowed(user, subject);
    return resource;
  }

  private noSuchSubject(subject: string): ApiError {
    const similar = nearestName(subject, [...this.index().keys()], 3);
    const advice =
      similar === undefined
        ? 'a subject is nestor.event.<group or core>.<plural>, and a custom resource needs its CRD first'
        : `did you mean ${similar}?`;
    return badRequest(`no resource has the subject ${goQuote(subject)}; ${advice}`);
  }

  private index(): ReadonlyMap<string, ServedResource> {
    if (this.indexed === this.table.definitions) return this.bySubject;
    this.indexed = this.table.definitions;
    this.bySubject = new Map();
    for (const resource of this.table.all) {
      const { group, plural, verbs } = resource.definition;
      const subject = eventSubject(group, plural);
      // All versions of a resource share one subject, which has the version that the components get.
      if (verbs.includes('watch') && !this.bySubject.has(subject)) this.bySubject.set(subject, resource);
    }
    return this.bySubject;
  }
}

function watchAttributes(user: UserInfo, { definition }: ServedResource): Attributes {
  return resourceAttributes(user, { verb: 'watch', group: definition.group, resource: definition.plural });
}
