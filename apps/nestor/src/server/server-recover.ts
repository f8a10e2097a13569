import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathsIn, peerUrl } from '#cluster';
import { formatTime, systemClock } from '#machinery';
import { removeDirectory } from '#process/host';
import { revisionsPerMs } from '#snapshot';
import { type MemberSummary, restoreSnapshot, salvageMember } from '#store';
import {
  compareRecoveries,
  installStagedStore,
  type LocalServer,
  replacedStore,
  stagedStore,
  updateIdentity,
} from '../../../server';
import { isConfirmed } from '../options/confirmation';
import {
  chooseAddress,
  createMaintenanceId,
  maintainServer,
  type MaintenanceOptions,
  whileStopped,
} from './setup/maintenance';
import { type SavedStore, unpackSavedStore } from './setup/saved-store';
import { describePeers, inspectOwnStore, listOtherServers, type Peer, refusal, surveyPeers } from './setup/survey';

const advice = `It is the only server.

A former server that returns stands down. To rejoin with its volumes, run on it:  sudo nestor server repair
For each one that is lost for good, run here:  kubectl delete node <name>
To add an empty machine:  sudo nestor server token`;

interface RecoverOptions extends MaintenanceOptions {
  readonly yes: boolean;
  readonly fromBackup?: string;
}

/** Makes this server a cluster of one, after the majority of the servers was lost. */
export function recoverCluster(options: RecoverOptions): Promise<void> {
  return maintainServer(options, async (local) => {
    const address = await chooseAddress(local, options.address);
    if (options.fromBackup !== undefined) {
      await recoverFromBackup(local, address, options.fromBackup, options.yes);
      return { advice };
    }
    const plan = await planRecovery(local);
    if (plan === undefined) {
      const last = local.self.recoveries?.at(-1);
      if (last === undefined || address !== local.self.address)
        throw refusal(
          'this is the only server, so it is a majority. nestor server repair starts it, also at a new address',
        );
      console.log(`The cluster was recovered at ${last.time} already.`);
      return { advice };
    }
    console.log(describeRisks(local, plan));
    if (!options.yes) {
      await confirm();
      // Servers may have returned while the question was open.
      await planRecovery(local);
    }
    await whileStopped(local, () => replaceStore(local, address, plan.peers));
    return { advice };
  });
}

/** For a cluster in which no store is intact. Unlike `nestor server restore`, it keeps the volumes as they are. */
async function recoverFromBackup(local: LocalServer, address: string, backup: string, yes: boolean): Promise<void> {
  const check = async (): Promise<Peer[]> => {
    if (typeof (await inspectOwnStore(local.directory)) !== 'string')
      throw refusal(
        'the store of this server is intact. Run nestor server recover without --from-backup, also to complete an interrupted recovery',
      );
    const peers = await surveyPeers(local, listOtherServers(local));
    const intact = peers.find(({ lineage, store }) => (lineage ? !lineage.needsRepair : store !== undefined));
    if (intact === undefined) return peers;
    throw refusal(
      `${intact.name} has newer data than a backup; run nestor server ${intact.isServing ? 'repair here' : 'recover there'}`,
      peers,
    );
  };
  const peers = await check();
  try {
    const saved = await unpackSavedStore(local, backup);
    console.log(`This makes ${local.self.name} the only server, with the objects of ${saved.createdAt}.${describePeers(peers)}

What is kept:
  - the files of all local volumes, and a copy of the damaged store
What is lost:
  - all later changes of objects. Later pods stop, and the directories of later claims stay without a claim
`);
    if (!yes) await confirm().then(check);
    await whileStopped(local, () => replaceStore(local, address, peers, saved));
  } finally {
    await removeDirectory(local.directory.restore);
  }
}

interface RecoveryPlan {
  readonly own: MemberSummary;
  readonly peers: readonly Peer[];
}

/** Undefined if this server is a cluster of one already. @throws UserError if a recovery is needless, or better done elsewhere */
async function planRecovery(local: LocalServer): Promise<RecoveryPlan | undefined> {
  const { directory, self } = local;
  const own = await inspectOwnStore(directory);
  const peers = await surveyPeers(local, listOtherServers(local));
  const elsewhere = 'Run nestor server recover on another server. If no store is intact, add --from-backup';
  const repair = 'If this server does not work, run nestor server repair';
  if (peers.some(({ isServing }) => isServing)) throw refusal(`a majority of the servers responds. ${repair}`, peers);
  if (typeof own === 'string') throw refusal(`the store of this server is damaged: ${own}. ${elsewhere}`, peers);
  const voters = own.members.filter(({ isLearner }) => !isLearner);
  if (!voters.some(({ id }) => id === own.memberId))
    throw refusal(`this server was removed, or has not completed its join. ${elsewhere}`, peers);
  if (voters.length === 1 && !self.isSuperseded) return undefined;

  // A server whose store is still starting counts too.
  const alive = peers.filter(({ lineage, store }) =>
    lineage ? !lineage.needsRepair : store?.clusterId === own.clusterId,
  );
  const ahead = alive.find(
    ({ lineage, store }) =>
      self.isSuperseded ||
      compareRecoveries(lineage?.recoveries ?? [], self.recoveries) === 'newer' ||
      (store?.clusterId === own.clusterId && store.raftIndex > own.lastIndex),
  );
  const votes = 1 + alive.filter(({ name }) => voters.some((voter) => voter.name === name)).length;
  if (!self.isSuperseded && 2 * votes > voters.length)
    throw refusal(
      `a majority of the servers responds, with this one. ${repair}. Stop a server that cannot work`,
      peers,
    );
  if (ahead !== undefined) throw refusal(`${ahead.name} has newer data; run nestor server recover there`, peers);
  return { own, peers };
}

function describeRisks({ directory, self }: LocalServer, { own, peers }: RecoveryPlan): string {
  const segments = pathsIn(join(directory.store, 'wal')).filter((file) => file.endsWith('.wal'));
  const writtenAt = formatTime(statSync(segments.sort().at(-1)!).mtimeMs);
  const missed = self.isSuperseded ? `\n  - all changes since the recovery at ${self.recoveries?.at(-1)?.time}` : '';
  return `This makes ${self.name} the only server. It drops:${describePeers(peers)}

What is kept:
  - the store at revision ${own.revision}, and ${own.undecidedEntries} later log entries that are not known to be committed
  - all local volumes and running pods, and a copy of the old store
What may be lost:${missed}
  - changes that the other servers accepted without this one, whose log was last written at ${writtenAt}
  - if they still run behind a network partition, all that they accept until it ends; switch them off first
Pods with local volumes on the dropped servers wait until those rejoin.
`;
}

async function confirm(): Promise<void> {
  if (!(await isConfirmed('Recover the cluster from this server?')))
    throw refusal('the recovery was not confirmed; type yes, or add --yes');
}

async function replaceStore(
  local: LocalServer,
  address: string,
  peers: readonly Peer[],
  saved?: SavedStore,
): Promise<void> {
  const { directory, self } = local;
  const id = createMaintenanceId();
  const staged = stagedStore(directory, id);
  const url = peerUrl(address);
  await removeDirectory(dirname(staged));
  const member = {
    directory: staged,
    cluster: { initialCluster: [{ name: self.name, peerUrl: url }], peerUrls: [url], token: id },
    minRevision: systemClock.now() * revisionsPerMs,
  };
  await (saved === undefined
    ? salvageMember(directory.store, member)
    : restoreSnapshot({ ...member, file: saved.file }));
  const recovery = {
    id,
    time: formatTime(systemClock.now()),
    survivor: { name: self.name, address },
    dropped: peers.map((peer) => ({ name: peer.name, address: peer.address })),
  };
  // With this write the recovery takes effect. If the command is killed afterwards, the next start installs the store.
  const recoveries = [...(self.recoveries ?? []), recovery];
  await updateIdentity(local, { address, recoveries, isSuperseded: undefined, movedMember: undefined });
  await installStagedStore(directory);
  console.log(`  kept the old store in ${replacedStore(directory, id)}`);
}
