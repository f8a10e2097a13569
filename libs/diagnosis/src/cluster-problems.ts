import { type Problem } from './problem';

/** Every gateway serves the problems of its cluster here, however the cluster runs. */
export const problemsPath = '/nestor/v1/problems';

/** The response to a GET of `problemsPath`. */
export interface ClusterProblems {
  readonly problems: readonly Problem[];
  /** The user may not see the whole cluster, so there may be other problems. */
  readonly isPartial?: true;
}
