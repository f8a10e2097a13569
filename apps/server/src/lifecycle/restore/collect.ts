import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  checkedPlan,
  type ClusterIdentity,
  type ServerAddress,
  type ServerDirectory,
  type ServerIdentity,
  storedVolumes,
  version,
} from '#cluster';
import { type LocationOptions } from '../../backup/open-location';
import { type StagedBackup } from '../../backup/stage-backup';
import { checkOverlay } from '../../machine/overlay-checks';
import { withServerPorts } from '../../machine/port-checks';
import { checkPool } from '../../volumes/pool/pool-files';
import { localSettings, type ServerJoinOptions } from '../setup/join';
import { checkedName, checkedRuntime, checkEmptyDirectory, checkNetworks } from '../setup/machine-checks';
import { type TargetFacts } from './plan';

export type RestoreOptions = ServerJoinOptions &
  Omit<LocationOptions, 'location'> & { readonly keyFile?: string; readonly dryRun: boolean };

/** @throws UserError if the directory is in use, or the name is invalid */
export async function collectTarget(directory: ServerDirectory, { nodeName }: RestoreOptions): Promise<TargetFacts> {
  await checkEmptyDirectory(directory);
  return {
    localVolumes: storedVolumes(directory.nodes),
    configFile: existsSync(directory.configFile) ? directory.configFile : undefined,
    name: checkedName(nodeName),
    isNameGiven: nodeName !== undefined,
    version,
  };
}

/**
 * Adapts the backup's settings to this machine, and changes nothing.
 * @returns the identities, and the files of settings by path
 * @throws UserError if the machine cannot follow those settings
 */
export async function adaptSettings(
  directory: ServerDirectory,
  staged: StagedBackup,
  machine: ServerAddress,
  { runtime }: RestoreOptions,
): Promise<{ self: ServerIdentity; cluster: ClusterIdentity; files: ReadonlyMap<string, string> }> {
  const { config, files } = localSettings(directory, staged.config, runtime, true);
  const self: ServerIdentity = { ...machine, runtime: await checkedRuntime(config.options.runtime), storeState: 'new' };
  // With a new ID, the retention of this cluster never deletes the backups of the original, which may still exist.
  const cluster = { ...staged.ranges, name: randomBytes(4).toString('hex') };
  checkNetworks(checkedPlan(cluster, config.options), 'remove that network from this machine');
  await checkOverlay(config, self);
  await checkPool(directory, config.options.replicatedVolumes);
  await withServerPorts(config, () => Promise.resolve());
  return { self, cluster, files };
}
