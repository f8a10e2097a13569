import { readFile } from 'node:fs/promises';
import {
  checkedPlan,
  type ClusterIdentity,
  type NetworkPlan,
  readIdentity,
  readServerIdentity,
  serverDirectory,
  type ServerDirectory,
  type ServerIdentity,
} from '#cluster';
import { SettingsError } from '#process';
import { UserError } from '#terminal';
import { ClusterConfig, ConfigFile, decodeText } from '../../../composition';

/** What the files of this machine's server say. */
export interface LocalServer {
  readonly directory: ServerDirectory;
  readonly self: ServerIdentity;
  readonly cluster: ClusterIdentity;
  readonly plan: NetworkPlan;
  readonly config: ClusterConfig;
}

/** The server need not run. @throws UserError if the directory has no server, or its `cluster.yaml` is invalid */
export async function readLocalServer(dataDir: string): Promise<LocalServer> {
  const directory = serverDirectory(dataDir);
  const self = readServerIdentity(directory);
  const cluster = await readIdentity(directory);
  if (cluster === undefined) throw new UserError(`${directory.clusterFile} is missing`);
  try {
    const text = decodeText(await readFile(directory.configFile));
    const config = new ClusterConfig(new ConfigFile(text, directory.configFile).values);
    return { directory, self, cluster, config, plan: checkedPlan(cluster, config.options) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') throw new UserError(`${directory.configFile} is missing`);
    throw error instanceof SettingsError ? new UserError(error.message, { cause: error }) : error;
  }
}
