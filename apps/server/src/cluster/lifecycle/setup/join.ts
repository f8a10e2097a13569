import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  checkedPlan,
  configHeader,
  readKnownServers,
  readServerIdentity,
  type RuntimeOption,
  serverDirectory,
  type ServerDirectory,
  type ServerIdentity,
} from '#cluster';
import { listNodeUses, makePrivateDirectory, writeFileAtomically } from '#host';
import { errorMessage, UserError } from '#machinery';
import { SettingsError } from '#process';
import { operations } from '#servers-api/operations';
import { type SavedConfig } from '#snapshot';
import { confirmRisks, type PlanFlags } from '#plans';
import { type Dialog, withInterruption } from '#terminal';
import { ClusterConfig, ConfigFile } from '../../../../../composition';
import { checkPublicAddress, type HostCheck } from '../../../machine/host-check';
import { findOverlayPort } from '../../../machine/overlay-checks';
import { checkedAddress } from '../../../machine/own-address';
import { withServerPorts } from '../../../machine/port-checks';
import { askServer, NoResponseError } from '../../../machine/supervisor-client';
import { JoinClient } from '../../membership/join-client';
import { type JoinToken, parseJoinToken } from '../../membership/join-token';
import { LEAVE_MS } from '../../membership/protocol';
import { checkVirtualAddress } from '../../../machine/virtual-address/address-checks';
import { quorumNote } from '../quorum-note';
import { launchServer, resumeServer, type Setup } from './launch';
import {
  beginCheck,
  checkedName,
  checkedRuntime,
  checkEmptyDirectory,
  checkForSettings,
  checkNetworks,
} from './machine-checks';

export interface ServerJoinOptions extends Pick<PlanFlags, 'yes' | 'accept'> {
  readonly dataDir: string;
  readonly address?: string;
  readonly nodeName?: string;
  readonly runtime?: RuntimeOption;
  readonly foreground: boolean;
}

/** The name and the addresses of the inviting machine, which a joining one must not copy. */
const inviterKeys = /^components\.(node-agent\.NODE_(NAME|IP)|dashboard\.LISTEN_ADDRESS)$/;

/** Makes this machine a server of an existing cluster. */
export async function joinServer(dialog: Dialog, text: string | undefined, options: ServerJoinOptions): Promise<void> {
  if (text === undefined)
    throw new UserError('the token is missing; nestor server token on a server prints the whole command');
  const token = parseJoinToken(text);
  const directory = serverDirectory(options.dataDir);
  const check = await beginCheck(directory, options.foreground);
  await withInterruption(async (signal) => {
    if (!existsSync(directory.serverFile))
      return launchServer(
        dialog,
        directory,
        () => planServer(dialog, check, directory, token, options, signal),
        options.foreground,
        signal,
      );
    check.conclude();
    const self = readServerIdentity(directory);
    if (!readKnownServers(directory, self).some(({ address }) => token.addresses.includes(address)))
      throw new UserError(`this machine is the server ${self.name} of another cluster; run nestor server leave first`);
    await resumeServer(dialog, directory, options, signal);
  });
}

async function planServer(
  dialog: Dialog,
  check: HostCheck,
  directory: ServerDirectory,
  token: JoinToken,
  options: ServerJoinOptions,
  signal: AbortSignal,
): Promise<Setup> {
  await check.attempt(() => checkEmptyDirectory(directory));
  if (existsSync(directory.configFile))
    check.add({ problem: `${directory.configFile} exists, but a joining server gets the cluster's; remove the file` });
  const invited = await check.attempt(async () => {
    const client = await JoinClient.connect(token, signal);
    const address = checkedAddress(options.address ?? (await client.localAddress()));
    const machine = { name: checkedName(options.nodeName), address };
    return { ...machine, client, invitation: await client.check(machine) };
  });
  if (invited === undefined) {
    signal.throwIfAborted();
    // The cluster's settings are unknown, so this names what most clusters need.
    await check.attempt(async () =>
      check.require(listNodeUses(await checkedRuntime(options.runtime ?? 'auto'), 'none')),
    );
    check.conclude();
  }
  const { name, address, client, invitation } = invited!;
  const { config, files } = localSettings(directory, invitation.config, options.runtime);
  const plan = checkedPlan(invitation.cluster, config.options);
  await check.attempt(() => checkNetworks(plan, 'remove that network from this machine'));
  const runtime = await checkForSettings(dialog, check, directory, config, plan);
  check.add(...checkPublicAddress(config, address));
  check.conclude(dialog);
  await confirmRisks(dialog, options, check.risks);
  const self: ServerIdentity = { name, address, runtime, storeState: 'existing', recoveries: invitation.recoveries };
  checkVirtualAddress(config, self);
  const overlayPort = runtime === 'fake' ? undefined : findOverlayPort(config);
  await withServerPorts(config, () => client.checkPorts(self, invitation.servers, config.options.port, overlayPort));
  signal.throwIfAborted();

  dialog.say(`Joining as the server ${name} at ${address}, in ${directory.root}`);
  const prepare = async (): Promise<void> => {
    await write(directory.clusterFile, `${JSON.stringify(invitation.cluster)}\n`);
    const { keys, servers } = await client.admit(self, signal);
    await write(directory.serversFile, `${JSON.stringify(servers)}\n`);
    for (const [file, content] of files) await write(file, content);
    for (const [path, content] of Object.entries(keys)) await write(join(directory.authority, path), decode(content));
    await write(directory.serverFile, `${JSON.stringify(self)}\n`);
  };
  const withdraw = async (): Promise<void> => {
    // A voter must leave while it runs: one of two servers cannot remove the other.
    if (existsSync(directory.kubeconfig)) {
      await askServer(directory, address, operations.membership.leave, {}, { timeoutMs: LEAVE_MS }).catch(
        (error: unknown) => {
          if (!(error instanceof NoResponseError)) throw error;
        },
      );
    }
    await client.withdraw(self).catch((error: unknown) => {
      dialog.note(`nestor: the cluster will forget this machine in a minute: ${errorMessage(error)}`);
    });
  };
  const finish = (): Promise<void> => {
    dialog.say(`The server ${name} is ready. ${quorumNote(readKnownServers(directory, self).length)}`);
    return Promise.resolve();
  };
  return { prepare, withdraw, finish };
}

/**
 * Adapts another server's `cluster.yaml` to this machine.
 * @returns the files to write by path, and the settings without those that name files
 */
export function localSettings(
  directory: ServerDirectory,
  saved: SavedConfig,
  runtime: RuntimeOption | undefined,
  isFirstServer = false,
): { config: ClusterConfig; files: Map<string, string> } {
  try {
    const file = new ConfigFile(saved.text, "the cluster's cluster.yaml");
    const shared = [...file.values].filter(([path]) => !inviterKeys.test(path));
    const hasDatabase = shared.some(([path]) => path.startsWith('components.logs.DATABASE_URL'));
    const config = new ClusterConfig(new Map(shared.filter(([path]) => !(path in saved.files)))).with(
      {
        ...(runtime === undefined ? {} : { runtime }),
        // Each server would have its own database, with a part of the lines.
        ...(hasDatabase || isFirstServer ? {} : { logs: false, dashboard: false }),
      },
      'nestor server join',
    );
    const values = new Map(config.values);
    const files = new Map<string, string>();
    for (const [path, value] of shared.filter(([one]) => one in saved.files)) {
      const copy = join(directory.settingFiles, path);
      files.set(copy, decode(saved.files[path]!));
      values.set(path, { ...value, text: copy });
    }
    const text = file.withValues(values);
    files.set(directory.configFile, text.includes(configHeader) ? text : `${configHeader}\n${text}`);
    return { config, files };
  } catch (error) {
    throw error instanceof SettingsError ? new UserError(error.message, { cause: error }) : error;
  }
}

function decode(base64: string): string {
  return Buffer.from(base64, 'base64').toString();
}

export async function write(file: string, content: string): Promise<void> {
  await makePrivateDirectory(dirname(file));
  await writeFileAtomically(file, content);
}
