import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  asAdministrator,
  describeVolumes,
  holderOf,
  inspectDirectory,
  readKnownServers,
  readServerIdentity,
  type ServerAddress,
  serverDirectory,
  type ServerDirectory,
  someOf,
  storedVolumes,
  pathsIn,
  readCredentials,
} from '#cluster';
import { UploadsClient } from '#images/uploads';
import { errorMessage } from '#machinery';
import { runProgram } from '#process/host';
import { UserError, withInterruption } from '#terminal';
import {
  askServer,
  drain,
  heldFolder,
  listClusterVolumes,
  Members,
  adviseRestore,
  listReplicatedVolumes,
} from '../../../server';
import { checkPoolCanMove, checkPoolIsEmpty, waitForVolumes } from './leave-pool';
import { removeIncompleteServer, removeServer, withSetupLock } from './setup/removal';

export interface LeaveOptions {
  readonly dataDir: string;
  readonly force: boolean;
  readonly deleteVolumes: boolean;
  /** For the eviction of pods, in milliseconds. */
  readonly timeout: number;
}

/** The processes of a server may each take their time to stop. */
export const LEAVE_MS = 180_000;

/** What a cluster of this size survives. */
export function quorumNote(servers: number): string {
  const spare = Math.ceil(servers / 2) - 1;
  const size = `The cluster has ${servers} server${servers === 1 ? '' : 's'}`;
  return spare === 0 ? `${size}, and needs 3 to survive the failure of one.` : `${size}, of which ${spare} may fail.`;
}

/** Takes this server out of its cluster, and removes its pods and data from the machine. */
export async function leaveCluster(options: LeaveOptions): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  const selection = options.deleteVolumes ? 'all' : undefined;
  const cleanUp = (): Promise<boolean> => withSetupLock(directory, () => removeIncompleteServer(directory, selection));
  if (process.getuid?.() === 0 && !existsSync(directory.serverFile) && (await cleanUp()))
    return console.log('This machine is no server.');
  const self = readServerIdentity(directory);
  const held = storedVolumes(heldFolder(directory));
  const volumes = [...storedVolumes(directory.nodes), ...held];
  if (volumes.length > 0 && !options.deleteVolumes) {
    throw new UserError(
      `${self.name} has the data of local volumes: ${describeVolumes(volumes)}. Move them, or add --delete-volumes to lose them`,
    );
  }
  const isLast = readKnownServers(directory, self).length === 1;
  if (isLast && !options.force)
    throw new UserError(`${self.name} is the last server; nestor server leave --force deletes the cluster`);
  if (options.force && !options.deleteVolumes) await checkPoolIsEmpty(directory);
  let note = 'The cluster is deleted.';
  let hasResigned = false;
  try {
    if (!isLast) note = await withInterruption((signal) => resign(directory, self, options, signal));
    hasResigned = !isLast;
  } catch (error) {
    if (!options.force) throw error;
    console.error(`nestor: ${errorMessage(error)}`);
    note = `The cluster may still list it; run nestor server remove ${self.name} on another server.`;
  }
  if (!hasResigned) await rescueStoreBackups(directory);
  // A pod may have got a new volume since the check.
  await removeServer(directory, selection ?? []);
  if (held.length > 0) console.log(`  deleted the restored volumes of other machines: ${describeVolumes(held)}`);
  const { foreign } = await inspectDirectory(directory.root);
  if (foreign.length > 0) console.log(`  kept what Nestor did not create in ${directory.root}: ${someOf(foreign)}`);
  console.log(`${self.name} is no longer a server. ${note}`);
}

/** No working cluster is known to remain, so the backups in the data directory may be the only ones. */
async function rescueStoreBackups({ root, server }: ServerDirectory): Promise<void> {
  const [source, target] = [join(server, 'store-backups'), join(`${root}-backups`, 'store')];
  const backups = pathsIn(source).filter((file) => /\.tar(\.enc)?(\.json)?$/.test(file));
  if (backups.length === 0) return;
  await mkdir(target, { recursive: true, mode: 0o700 });
  await runProgram('mv', ['--target-directory', target, ...backups]);
  console.log(`  moved the backups of the store to ${target}; they contain the cluster's keys`);
}

/** @returns a note on the remaining cluster */
async function resign(
  directory: ServerDirectory,
  self: ServerAddress,
  { force, timeout, deleteVolumes }: LeaveOptions,
  signal: AbortSignal,
): Promise<string> {
  const members = new Members(directory, () => readKnownServers(directory, self).slice(1));
  const all = await members.list();
  const own = all.find(({ address }) => address === self.address);
  if (own === undefined) {
    if (!deleteVolumes) await checkPoolIsEmpty(directory);
    return quorumNote(all.length);
  }
  if ((await holderOf(directory)) === undefined)
    throw new UserError(
      `${self.name} is not running; start it, or run nestor server remove ${self.name} on another server`,
    );
  await members.checkRemoval(own);
  if (!force) {
    if (existsSync(directory.uploads)) {
      console.log('  checking that another server has the uploaded images');
      await new UploadsClient(await readCredentials({ dataDir: directory.root }), '', signal).handOver();
    }
    await asAdministrator({ dataDir: directory.root }, async (client) => {
      if (!deleteVolumes) await checkPoolCanMove(client, directory, self.name);
      console.log('  evicting pods');
      await drain(client, self.name, timeout, signal, () => waitForVolumes(client, self.name, timeout, signal));
    });
  }
  console.log('  leaving the store');
  await askServer(directory, self.address, 'membership/leave', {}, { timeoutMs: LEAVE_MS });
  return quorumNote(all.length - 1);
}

/** Takes a server that is lost out of the cluster. @param name or address */
export async function removeFromCluster(name: string, { dataDir }: { readonly dataDir: string }): Promise<void> {
  const directory = serverDirectory(dataDir);
  const self = readServerIdentity(directory);
  const members = new Members(directory, () => readKnownServers(directory, self));
  const all = await members.list();
  const member = all.find((one) => one.name === name || one.address === name);
  if (member === undefined && self.recoveries?.some(({ dropped }) => dropped.some((one) => one.name === name)))
    throw new UserError(
      `a recovery has removed the server ${name}; if it is lost for good, run kubectl delete node ${name}`,
    );
  if (member === undefined)
    throw new UserError(
      `there is no server ${name}; there are ${all.map((one) => one.name || one.address).join(', ')}`,
    );
  if (member.address === self.address) throw new UserError(`${name} is this machine; run nestor server leave instead`);
  if (!member.isLearner && (await members.isUp(member)))
    throw new UserError(`${name} is running; run nestor server leave there, which also moves its pods`);
  await members.checkRemoval(member);
  const volumes = (await listClusterVolumes({ directory })).filter(
    ({ node, isBound }) => isBound && node === member.name,
  );
  const lost = volumes.filter(({ isReplicated }) => !isReplicated);
  const replicated = await asAdministrator({ dataDir }, listReplicatedVolumes);
  const kept = replicated.flatMap(({ spec, status }) => (status.copies[member.name]?.kept?.length ? spec.claim : []));
  console.log('  removing it from the store, and its pods from Services');
  await members.remove(member);
  if (member.name !== '') await members.deleteNode(member.name);
  console.log(`Removed ${name}. ${quorumNote(all.length - 1)}`);
  if (lost.length > 0) {
    console.log(
      `It had the local volumes of ${someOf(lost.map(({ claim, name: volume }) => claim ?? volume))}. Their pods wait until you delete ` +
        `the claims, or ${adviseRestore(member.name)}.`,
    );
  }
  for (const { claim } of volumes.filter(({ isReplicated }) => isReplicated))
    console.log(`It was the primary of ${claim}. To continue from a standby, run nestor volume promote ${claim}.`);
  if (kept.length > 0) console.log(`The snapshots that failovers have kept of ${someOf(kept)} stay on its disk.`);
  console.log("Its disk has the cluster's keys. If others can read it, run nestor pki rotate-ca.");
}
