import { type APIService } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Problem } from './problem';

/** Every gateway serves the problems of its cluster here, however the cluster runs. */
export const problemsPath = '/nestor/v1/problems';

/** The response to a GET of `problemsPath`. */
export interface ClusterProblems {
  readonly problems: readonly Problem[];
  /** The user may not see the whole cluster, so there may be other problems. */
  readonly isPartial?: true;
}

/** Users must not be advised to repair or delete an APIService that Nestor maintains. */
export function classifyUnavailableApi({
  spec,
}: DeepReadonly<APIService>): 'own-api-unavailable' | 'api-service-unavailable' {
  const { namespace, name = '' } = spec?.service ?? {};
  const isOwn = namespace === 'kube-system' && ['nestor-logs', 'nestor-metrics'].includes(name);
  return isOwn ? 'own-api-unavailable' : 'api-service-unavailable';
}
