import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm, rmdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { resources } from '#api';
import {
  asAdministrator,
  checkedPlan,
  compareVersions,
  createDataDirectory,
  describeVolumes,
  type ServerAddress,
  serverDirectory,
  type ServerDirectory,
  type ServerIdentity,
  storedVolumes,
  toUserError,
  version,
} from '#cluster';
import { errorMessage, formatTime, ignoring } from '#machinery';
import { readOptional, removeDirectory } from '#process/host';
import { stagingOf } from '#snapshot';
import { UserError, withInterruption } from '#terminal';
import {
  describeGaps,
  installBackup,
  type LocationOptions,
  readKey,
  restoredServerAnnotation,
  stageBackup,
  type StagedBackup,
  withLocation,
  withServerPorts,
  checkOverlay,
  checkPool,
} from '../../../server';
import { backupAt } from './server-backup';
import { localSettings, type ServerJoinOptions, write } from './server-join';
import { DEFAULT_TOKEN_TTL_MS, joinCommand } from './server-token';
import { launchServer, resumeServer, type Setup } from './setup/launch';
import {
  checkedAddress,
  checkedName,
  checkedRuntime,
  checkEmptyDirectory,
  checkMachine,
  checkNetworks,
} from './setup/machine-checks';

export type RestoreOptions = ServerJoinOptions & Omit<LocationOptions, 'location'> & { readonly keyFile?: string };

/** What is left to do when the server is ready. It is in a file until then, so that a killed restore can be repeated. */
interface RestoreRecord {
  readonly url: string;
  readonly name: string;
  readonly others: readonly string[];
  readonly workers: readonly string[];
  readonly gaps: readonly string[];
}

const recordFile = ({ server }: ServerDirectory): string => join(server, 'restore.json');
const warn = (message: string): void => console.error(`Note: ${message}.`);

/** Makes this empty machine the first server of the cluster in a backup. */
export async function restoreServer(backup: string, options: RestoreOptions): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  await checkMachine(directory, options.foreground);
  await withInterruption(async (signal) => {
    if (!existsSync(directory.serverFile))
      return launchServer(directory, () => stage(directory, backup, options, signal), options.foreground, signal);
    const text = await readOptional(recordFile(directory));
    const record = JSON.parse(text ?? 'null') as RestoreRecord | null;
    if (record?.url !== backupAt(backup).url)
      throw new UserError(
        'this machine is a server; a restore needs an empty one. nestor server leave --force --delete-volumes empties it',
      );
    await resumeServer(directory, options, signal, () => finish(directory, record));
  });
}

async function stage(
  directory: ServerDirectory,
  backup: string,
  options: RestoreOptions,
  signal: AbortSignal,
): Promise<Setup> {
  await checkEmptyDirectory(directory);
  const volumes = storedVolumes(directory.nodes);
  if (volumes.length > 0)
    throw new UserError(
      `a restore does not overwrite the local volumes ${describeVolumes(volumes)}; move or delete them first`,
    );
  if (existsSync(directory.configFile))
    throw new UserError(`${directory.configFile} exists, but a restored server gets the backup's; remove the file`);
  const address = checkedAddress(options.address);
  const key = await readKey(options.keyFile);
  const { url, location, name } = backupAt(backup);
  const isNew = !existsSync(directory.root);
  try {
    await createDataDirectory(directory);
    await removeDirectory(directory.restore);
    console.log(`Reading ${url}`);
    const staged = await withLocation({ ...options, location, signal }, (opened) =>
      stageBackup(directory, { location: opened, name, key }, warn, signal),
    );
    return await planServer(
      directory,
      { ...staged, url },
      { address, name: nameOf(staged, options.nodeName) },
      options,
    );
  } catch (error) {
    await removeDirectory(directory.restore);
    if (isNew && existsSync(directory.root)) await rmdir(directory.root);
    throw new UserError(`${errorMessage(toUserError(error))}\nNothing was changed.`, { cause: error });
  }
}

/** Volumes are bound to the names of servers. Without a name, this machine replaces its namesake, or the server that took the backup. */
function nameOf({ backup: { servers }, machineName }: StagedBackup, given: string | undefined): string {
  const name = checkedName(given);
  if (servers.includes(name)) return name;
  if (given === undefined) return machineName;
  throw new UserError(`the backup has no server ${name}; --node-name must be one of ${servers.join(', ')}`);
}

async function planServer(
  directory: ServerDirectory,
  staged: StagedBackup & { readonly url: string },
  machine: ServerAddress,
  options: RestoreOptions,
): Promise<Setup> {
  const { backup } = staged;
  if (compareVersions(backup.version, version) > 0)
    throw new UserError(
      `the backup was written by Nestor ${backup.version}, and this is ${version}; install that version`,
    );
  const { config, files } = localSettings(directory, staged.config, options.runtime, true);
  const self: ServerIdentity = { ...machine, runtime: await checkedRuntime(config.options.runtime), storeState: 'new' };
  // With a new ID, the retention of this cluster never deletes the backups of the original, which may still exist.
  const cluster = { ...staged.ranges, name: randomBytes(4).toString('hex') };
  checkNetworks(checkedPlan(cluster, config.options), 'remove that network from this machine');
  await checkOverlay(config, self);
  await checkPool(directory, config.options.replicatedVolumes);
  await withServerPorts(config, () => Promise.resolve());
  console.log(
    `Restoring the cluster of ${formatTime(Date.parse(staged.createdAt))} as the server ${self.name} at ${self.address}`,
  );
  const others = backup.servers.filter((name) => name !== self.name);
  const record = {
    url: staged.url,
    name: self.name,
    others,
    workers: backup.workers ?? [],
    gaps: describeGaps(staged),
  };
  return {
    copiedVolumes: storedVolumes(join(stagingOf(directory).unpacked, 'nodes')).map((path) => basename(path)),
    prepare: async () => {
      await write(directory.clusterFile, `${JSON.stringify(cluster)}\n`);
      await write(recordFile(directory), JSON.stringify(record));
      await installBackup(directory, staged, self);
      for (const [file, content] of files) await write(file, content);
      await write(directory.serverFile, `${JSON.stringify(self)}\n`);
    },
    finish: () => finish(directory, record),
  };
}

async function finish(directory: ServerDirectory, record: RestoreRecord): Promise<void> {
  const { others } = record;
  await asAdministrator({ dataDir: directory.root }, async (client) => {
    const patch = { metadata: { annotations: { [restoredServerAnnotation]: 'true' } } };
    for (const name of others)
      await ignoring(client.patch(resources.nodes, { namespace: '', name }, 'merge', patch), 'NotFound');
  });
  for (const gap of record.gaps) warn(`the backup ${gap}`);
  const command = await joinCommand(directory, DEFAULT_TOKEN_TTL_MS);
  const joins = others.map((name) => `  ${command} --node-name ${name}\n`).join('');
  const advice = `\nThe other servers get their volumes when they join under their old names. Run one line on each empty machine:\n\n${joins}`;
  const workers = record.workers.map(
    (name) => `The worker ${name} gets its volumes with the command of nestor token create, and --node-name ${name}.\n`,
  );
  console.log(
    `The server ${record.name} is ready.\n${joins && advice}\n${workers.join('')}kubectl:  export KUBECONFIG=${directory.kubeconfig}`,
  );
  await rm(recordFile(directory));
}
