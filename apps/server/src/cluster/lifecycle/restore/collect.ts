import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import {
  checkedPlan,
  type ClusterIdentity,
  type ServerAddress,
  type ServerDirectory,
  type ServerIdentity,
  storedVolumes,
  version,
} from '#cluster';
import { formatTime } from '#machinery';
import { type Risk } from '#plans';
import { type Dialog } from '#terminal';
import { ConfigFile } from '../../../../../composition';
import { describeGaps } from '../../../backups/backup-catalog';
import { isInLocation, type LocationOptions } from '../../../backups/open-location';
import { savedTreeOf } from '../../../backups/read-backup';
import { type StagedBackup } from '../../../backups/stage-backup';
import { checkPublicAddress, HostCheck } from '../../../machine/host-check';
import { virtualAddressProblem } from '../../../machine/virtual-address/address-checks';
import { measurePoolRoom, measureSetting } from '../../../volumes/pool/pool-files';
import { localSettings, type ServerJoinOptions } from '../setup/join';
import { checkedName, checkEmptyDirectory, checkForSettings, checkNetworks } from '../setup/machine-checks';
import { type SettingChange } from '../take-over/fit-addresses';
import { type RestoreFacts, type TargetFacts } from './plan';
import { type SavedStore } from './saved-store';

export type RestoreOptions = ServerJoinOptions &
  Omit<LocationOptions, 'location'> & {
    readonly dryRun: boolean;
    readonly alone?: boolean;
    readonly skipUnreadable?: boolean;
  };

/** With `--ssh`, the real run installs the packages that the machine lacks. */
export function isDryRunOverSsh({ ssh }: Dialog, { dryRun }: RestoreOptions): boolean {
  return dryRun && ssh !== undefined;
}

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

/** Adds what the backup says, and what this machine offers for its settings. */
export async function collectRestore(
  directory: ServerDirectory,
  { url, ...target }: TargetFacts & { readonly address: string; readonly url: string },
  staged: StagedBackup,
  { objects, users }: SavedStore,
  { dryRun, alone = false, runtime }: RestoreOptions,
): Promise<RestoreFacts> {
  const { options } = localSettings(directory, staged.config, runtime, true).config;
  const {
    replicatedVolumes: setting,
    virtualAddress,
    publicAddresses,
    trustedNetworks,
    tlsSan,
    backupLocation,
  } = options;
  const sizes = staged.backup.volumes.flatMap((volume) => {
    const { name } = volume;
    const bytes = staged.sizes.get(savedTreeOf(volume));
    return bytes === undefined ? [] : [[name, bytes] as const];
  });
  const total = (amounts: Iterable<number> = []): number => [...amounts].reduce((sum, bytes) => sum + bytes, 0);
  const unwritten = dryRun ? total(staged.sizes.values()) : 0;
  const { free, room } = await measurePoolRoom(directory);
  const settingBytes = setting === undefined ? undefined : await measureSetting(setting);
  // Machines that join need the same directory, so without --alone the check of the machine asks for it.
  const lacksDirectory = setting !== undefined && isAbsolute(setting) && settingBytes === undefined && !alone;
  return {
    ...target,
    backup: staged.backup,
    savedAt: formatTime(Date.parse(staged.createdAt)),
    author: staged.machineName,
    gaps: describeGaps(staged),
    isAlone: alone,
    objects,
    users,
    sizes: new Map(sizes),
    missingBytes: Math.max(0, unwritten + total(staged.scratchSizes?.values()) - free),
    otherLocation: backupLocation && !isInLocation(url, backupLocation) ? backupLocation : undefined,
    fillsHoles: (staged.scratchSizes?.size ?? 0) > 0,
    pool:
      setting === undefined || lacksDirectory
        ? undefined
        : { setting, settingBytes, room: Math.max(0, room - unwritten) },
    addresses: {
      virtualAddress,
      virtualAddressProblem: virtualAddress && virtualAddressProblem(virtualAddress, target.address),
      publicAddresses,
      trustedNetworks,
      tlsSan,
    },
  };
}

/**
 * Adapts the backup's settings to this machine, and changes nothing.
 * @returns the identities, the files of settings by path, and the risks of this machine
 * @throws UserError if the machine cannot follow those settings
 */
export async function adaptSettings(
  dialog: Dialog,
  directory: ServerDirectory,
  staged: StagedBackup,
  machine: ServerAddress,
  changes: readonly SettingChange[],
  options: RestoreOptions,
): Promise<{
  self: ServerIdentity;
  cluster: ClusterIdentity;
  files: ReadonlyMap<string, string>;
  risks: readonly Risk[];
}> {
  const file = new ConfigFile(staged.config.text, "the backup's cluster.yaml");
  const values = new Map(file.values);
  for (const { key, value } of changes) {
    if (value === undefined) values.delete(key);
    else values.set(key, { ...values.get(key)!, text: value });
  }
  const saved = { ...staged.config, text: file.withValues(values) };
  const { config, files } = localSettings(directory, saved, options.runtime, true);
  // With a new ID, the retention of this cluster never deletes the backups of the original, which may still exist.
  const cluster = { ...staged.ranges, name: randomBytes(4).toString('hex') };
  const check = new HostCheck(directory.root, isDryRunOverSsh(dialog, options));
  const plan = checkedPlan(cluster, config.options);
  await check.attempt(() => checkNetworks(plan, 'remove that network from this machine'));
  const self = {
    ...machine,
    runtime: await checkForSettings(dialog, check, directory, config, plan),
    storeState: 'new' as const,
  };
  check.add(...checkPublicAddress(config, machine.address));
  check.conclude(dialog);
  return { self, cluster, files, risks: check.risks };
}
