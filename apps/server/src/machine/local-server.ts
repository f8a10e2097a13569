import { readFile } from 'node:fs/promises';
import {
  checkedPlan,
  type ClusterIdentity,
  type NetworkPlan,
  readIdentity,
  readServerIdentity,
  type ServerAddress,
  serverDirectory,
  type ServerDirectory,
  type ServerIdentity,
} from '#cluster';
import { writeFileAtomically } from '#host';
import { Semaphore, UserError } from '#machinery';
import { SettingsError } from '#process';
import { type StoreMember } from '#store';
import { ClusterConfig, ConfigFile, decodeText } from '../../../composition';

export const LOGGER = Symbol('Logger');

/** What the files of this machine's server say. A class, so that Nest can inject it. */
export abstract class LocalServer {
  abstract readonly directory: ServerDirectory;
  abstract readonly self: ServerIdentity;
  abstract readonly cluster: ClusterIdentity;
  abstract readonly plan: NetworkPlan;
  abstract readonly config: ClusterConfig;
}

/** The server need not run. Throws a UserError if the directory has no server, or its `cluster.yaml` is invalid. */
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

const identityWrites = new Semaphore(1);

/** Changes `server.json`, and then `self`. The caller has locked the data directory. */
export function updateIdentity({ directory, self }: LocalServer, change: Partial<ServerIdentity>): Promise<void> {
  return identityWrites.run(async () => {
    await writeFileAtomically(
      directory.serverFile,
      `${JSON.stringify({ ...readServerIdentity(directory), ...change })}\n`,
    );
    Object.assign(self, change);
  });
}

/** A member that has never started has no name yet. */
export function serverOf({ name, peerUrls: [url = ''] }: StoreMember): ServerAddress {
  return { name, address: URL.canParse(url) ? new URL(url).hostname : '' };
}
