import { errorMessage, UserError } from '#machinery';
import { Cluster } from '../../src/cluster';

export interface TestClusterOptions {
  readonly filename?: readonly string[];
  readonly nodes: number;
  readonly without?: readonly string[];
}

/**
 * Calls `use` with a cluster in this process that has the manifests of the options.
 * @throws UserError
 */
export async function withTestCluster<T>(
  { filename = [], nodes, without }: TestClusterOptions,
  use: (cluster: Cluster) => Promise<T>,
): Promise<T> {
  const cluster = await Cluster.start({ nodes, without, timeoutMs: 60_000 }).catch(throwAsUserError);
  try {
    await cluster.apply(filename).catch(throwAsUserError);
    return await use(cluster);
  } finally {
    await cluster.stop();
  }
}

/** The messages of the test kit are written for users. */
export function throwAsUserError(error: unknown): never {
  throw new UserError(errorMessage(error), { cause: error });
}
