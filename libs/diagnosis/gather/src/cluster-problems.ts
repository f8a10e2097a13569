import { withQuery } from '#client';
import { type ClusterProblems, type Problem, problemsPath, type Unread } from '#diagnosis';
import { ApiError } from '#machinery';
import { type Client } from './gather';

export interface ReadProblems {
  readonly problems: readonly Problem[];
  /** Says so if the user may not see all problems, or if they could not be read. */
  readonly unread: readonly Unread[];
}

const resource = 'problems of the cluster';

/**
 * Asks the gateway what is wrong with the cluster itself. Upstream Kubernetes and older versions have no such list, which is no failure.
 * @param namespaces where the user works. Without rights in the whole cluster, the user gets outages and the problems in these
 */
export async function readClusterProblems(client: Client, namespaces: readonly string[]): Promise<ReadProblems> {
  try {
    const path = withQuery(problemsPath, { namespaces: namespaces.join() });
    const { problems, isPartial } = (await client.raw({ method: 'GET', path })) as unknown as ClusterProblems;
    const message = 'only outages and the problems in your namespaces are shown';
    return { problems, unread: isPartial ? [{ resource, isForbidden: true, message }] : [] };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    if (error.code === 404) return { problems: [], unread: [] };
    return { problems: [], unread: [{ resource, isForbidden: error.code === 403, message: error.message }] };
  }
}
