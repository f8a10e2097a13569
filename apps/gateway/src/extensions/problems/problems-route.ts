import { type ClusterProblems, isOutage, type Problem, problemsPath } from '#diagnosis';
import { type UserInfo } from '#kinds';
import { type Clock, forbidden, genericServerResponse, SharedRead } from '#machinery';
import { type Authorizer, resourceAttributes } from '../../auth/authz/attributes';
import { jsonResult } from '../../core/request/api-result';
import { type PathRoute } from '../../core/request/path-route';
import { type ProblemFinder } from './problem-finder';

/** Users without rights in the whole cluster share a check for this long, so that they cannot keep all servers checking. */
const KEEP_FOR_MEMBERS_MS = 5_000;
const MAX_NAMESPACES = 100;

/**
 * Serves the problems of the cluster. Whoever may list nodes or servers gets all. Whoever may list the pods of one of the `namespaces` in
 * the query learns of outages, and gets the problems in each namespace whose pods they may list.
 */
export function problemsRoute(finder: ProblemFinder, authorizer: Authorizer, clock: Clock): PathRoute {
  const forMembers = new SharedRead(KEEP_FOR_MEMBERS_MS, () => finder.find(), clock);
  return async ({ path, method, user, query }) => {
    if (path !== problemsPath) return undefined;
    if (method !== 'GET') throw genericServerResponse(405);
    const mayListPods = (namespace: string): boolean => mayList(authorizer, user, '', 'pods', namespace);
    if (maySeeCluster(authorizer, user))
      return jsonResult(200, { problems: await finder.find() } satisfies ClusterProblems);
    const named = (query.get('namespaces') ?? '').split(',').slice(0, MAX_NAMESPACES);
    if (!named.some(mayListPods))
      throw forbidden(
        { group: '', resource: '' },
        '',
        `User "${user.name}" may list neither nodes nor the pods of a namespace in the query`,
      );
    const all = await forMembers.get();
    const own = all.filter(({ object }) => object.namespace && mayListPods(object.namespace));
    const problems = [...all.filter(isOutage).map(withoutDetails), ...own];
    return jsonResult(200, { problems, isPartial: true } satisfies ClusterProblems);
  };
}

/** Whether the user may list nodes or servers, which a member of a team may not. */
export function maySeeCluster(authorizer: Authorizer, user: UserInfo): boolean {
  return mayList(authorizer, user, '', 'nodes') || mayList(authorizer, user, 'servers.nestor.dev', 'servers');
}

function mayList(authorizer: Authorizer, user: UserInfo, group: string, resource: string, namespace?: string): boolean {
  return authorizer.authorize(resourceAttributes(user, { verb: 'list', group, resource, namespace })).allowed;
}

/** Errors may quote the objects of other namespaces, and only administrators can take the steps. */
function withoutDetails(problem: Problem): Problem {
  const { responding = 0, total = 0 } = problem.params;
  return { ...problem, params: { responding, total }, evidence: [], steps: [] };
}
