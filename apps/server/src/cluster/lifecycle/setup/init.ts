import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  checkedPlan,
  type ClusterIdentity,
  freePlanIndex,
  readIdentity,
  serverDirectory,
  type ServerDirectory,
  type ServerIdentity,
} from '#cluster';
import { isWithin, makePrivateDirectory, readOptional, writeFileAtomically } from '#host';
import { UserError } from '#machinery';
import { hostAddresses, SettingsError } from '#process';
import { confirmRisks } from '#plans';
import { type Dialog, withInterruption } from '#terminal';
import { type ClusterConfig, type ConfigFlags, readConfigFile, resolveConfig } from '../../../../../composition';
import { locationOptionsOf } from '../../../backups/open-location';
import { tryLocation } from '../../../backups/try-location';
import { createEncryptionKey } from '../../keys/encryption-key';
import { checkPublicAddress, type HostCheck } from '../../../machine/host-check';
import { readLocalServer } from '../../../machine/local-server';
import { checkedAddress } from '../../../machine/own-address';
import { checkBackupFormat, checkServerSettings, checkSupportedKeys } from '../../settings/check-settings';
import { checkNewVirtualAddress } from '../../../machine/virtual-address/address-checks';
import { type ServerJoinOptions, write } from './join';
import { joinCommand } from './join-command';
import { LocalClusterAdoption } from './adoption';
import { launchServer, resumeServer, type Setup } from './launch';
import { beginCheck, checkedName, checkEmptyDirectory, checkForSettings, checkNetworks } from './machine-checks';

type InitOptions = ConfigFlags & Omit<ServerJoinOptions, 'runtime'>;

/** Makes this machine the first server of a new cluster, or of the cluster of `nestor up` in the data directory. */
export async function initServer(dialog: Dialog, options: InitOptions): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  const check = await beginCheck(directory, options.foreground);
  if (existsSync(directory.serverFile)) check.conclude();
  await withInterruption(async (signal) => {
    if (existsSync(directory.serverFile)) return resume(dialog, directory, options, signal);
    const plan = async (): Promise<Setup> => {
      const setup = await planServer(dialog, check, directory, options);
      await confirmRisks(dialog, options, check.risks);
      return setup;
    };
    await launchServer(dialog, directory, plan, options.foreground, signal);
  }).catch(throwForUser);
}

function throwForUser(error: unknown): never {
  throw error instanceof SettingsError ? new UserError(error.message, { cause: error }) : error;
}

/** Runs the checks of `initServer`, and changes nothing. On a server it checks for that server's settings. */
export async function checkServer(dialog: Dialog, options: InitOptions): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  const isServer = existsSync(directory.serverFile);
  const check = await beginCheck(directory, options.foreground || isServer);
  if (isServer) {
    const { self, plan } = await readLocalServer(options.dataDir);
    const { config } = await resolveConfig(directory, options, {}).catch(throwForUser);
    await checkForSettings(dialog, check, directory, config, plan, self.runtime);
    check.conclude(dialog);
  } else {
    const address = options.address ?? hostAddresses()[0];
    await planServer(dialog, check, directory, { ...options, address }).catch(throwForUser);
  }
  dialog.say('This machine has what a server needs with these settings.');
}

async function resume(
  dialog: Dialog,
  directory: ServerDirectory,
  options: InitOptions,
  signal: AbortSignal,
): Promise<void> {
  const refusal = 'this machine is a server already; nestor server config set changes its settings';
  if (dialog.ssh !== undefined) {
    if ((await readOptional(directory.sshCommandFile)) !== dialog.ssh.commandId) throw new UserError(refusal);
    // The laptop prints the next steps.
    return resumeServer(dialog, directory, options, signal, () => Promise.resolve());
  }
  const [stored, wanted] = [await resolveConfig(directory, {}, {}), await resolveConfig(directory, options, {})];
  if (wanted.changes.join() !== stored.changes.join()) throw new UserError(refusal);
  await resumeServer(dialog, directory, options, signal);
}

async function planServer(
  dialog: Dialog,
  check: HostCheck,
  directory: ServerDirectory,
  options: InitOptions,
): Promise<Setup> {
  const adoption = await LocalClusterAdoption.of(directory);
  if (adoption === undefined) await check.attempt(() => checkEmptyDirectory(directory));
  // Variables of the shell do not become settings.
  const resolved = await resolveConfig(directory, { port: adoption?.port, ...options }, {});
  const { config } = resolved;
  checkSupportedKeys(config);
  await checkServerSettings(config, options.config ?? directory.configFile);
  checkBackupFormat(config);
  const agent = config.environmentOf('node-agent');
  const givenName = options.nodeName ?? agent['NODE_NAME'];
  const name = await check.attempt(() => checkedName(adoption?.nodeName(givenName) ?? givenName));
  const address = await check.attempt(() => checkedAddress(options.address ?? agent['NODE_IP']));
  const cluster = (await readIdentity(directory)) ?? (await check.attempt(() => newCluster(config)));
  const adopted = config.options.runtime === 'auto' ? adoption?.runtime : undefined;
  const runtime = await checkForSettings(
    dialog,
    check,
    directory,
    config,
    cluster && checkedPlan(cluster, config.options),
    adopted,
  );
  check.add(...checkPublicAddress(config, address));
  check.conclude(dialog);
  const self: ServerIdentity = { name: name!, address: address!, runtime, storeState: 'new' };
  await checkNewVirtualAddress(config, self);

  const prepare = async (): Promise<void> => {
    // `nestor server check` also runs the checks above, and must change nothing. `tryLocation` creates the backup directory, so it runs only here.
    if (config.options.backupLocation !== undefined) await tryLocation(locationOptionsOf({ directory, config }));
    dialog.say(`Creating the server ${self.name} at ${self.address}, in ${directory.root}`);
    await makePrivateDirectory(directory.root);
    await writeFileAtomically(directory.clusterFile, `${JSON.stringify(cluster)}\n`);
    await resolved.save();
    await makePrivateDirectory(directory.server);
    if (dialog.ssh !== undefined) {
      await keepCallersFiles(directory, dialog.ssh.filesFolder);
      await writeFileAtomically(directory.sshCommandFile, dialog.ssh.commandId);
    }
    await adoption?.copyKeys();
    if (adoption === undefined && !config.values.has('components.gateway.ENCRYPTION_PROVIDER_CONFIG'))
      await createEncryptionKey(directory);
    await writeFileAtomically(directory.serverFile, `${JSON.stringify(self)}\n`);
  };
  const finish = async (): Promise<void> => {
    await adoption?.finish();
    // The laptop prints the next steps for its user, who needs no token.
    if (dialog.ssh !== undefined) return dialog.say(`The server ${self.name} is ready.`);
    dialog.say(`The server ${self.name} is ready.

Add two more servers, so that any one machine may fail. Within 24 hours, run on each:

  ${await joinCommand(directory)}

Workers:  sudo nestor token create
kubectl:  export KUBECONFIG=${directory.kubeconfig}`);
    if (config.options.firewall)
      dialog.say('Firewall: before a machine joins, run sudo nestor server token --for <its address>');
  };
  return { prepare, undo: adoption && (() => adoption.undo()), finish };
}

/** The copies of the laptop's files are deleted when the command ends, so the settings must name copies of their own. */
async function keepCallersFiles(directory: ServerDirectory, filesFolder: string): Promise<void> {
  const file = readConfigFile(directory);
  const values = new Map(file.values);
  for (const [path, value] of file.values) {
    if (!isWithin(value.text, filesFolder)) continue;
    const copy = join(directory.settingFiles, path);
    await write(copy, await readFile(value.text, 'utf8'));
    values.set(path, { ...value, text: copy });
  }
  await writeFileAtomically(directory.configFile, file.withValues(values));
}

function newCluster({ options }: ClusterConfig): ClusterIdentity {
  const { clusterCidr, serviceCidr, clusterDns } = options;
  const cluster = { name: randomBytes(4).toString('hex'), plan: freePlanIndex(), clusterCidr, serviceCidr, clusterDns };
  checkNetworks(checkedPlan(cluster, options), 'choose free ranges with --cluster-cidr and --service-cidr');
  return cluster;
}
