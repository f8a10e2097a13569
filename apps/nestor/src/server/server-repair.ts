import { existsSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { peerUrl, readKnownServers, type ServerAddress } from '#cluster';
import { delay, errorMessage, jsonEquals, systemClock } from '#machinery';
import { writeFileAtomically } from '#pki';
import { UserError } from '#terminal';
import {
  compareRecoveries,
  findStoreDamage,
  type LocalServer,
  Members,
  replacedStore,
  type ServerMember,
  setStoreAside,
  updateIdentity,
} from '../../../server';
import {
  chooseAddress,
  createMaintenanceId,
  maintainServer,
  type MaintenanceOptions,
  type MaintenanceResult,
  whileStopped,
} from './setup/maintenance';
import { inspectOwnStore, listOtherServers, type Peer, refusal, surveyPeers } from './setup/survey';

export interface RepairOptions extends MaintenanceOptions {
  /** `name=address`, separated by commas. */
  readonly servers?: string;
  readonly from?: string;
}

/** The store takes one learner at a time, so a repair may have to wait for another. */
const QUEUE_MS = 180_000;
const GRACE_MS = 3_000;
const RETRY_MS = 500;
const noMajority =
  'Start the other servers. If they have new addresses, name these with --servers. ' +
  'If most are lost, run nestor server recover on one whose store is intact; without one, add --from-backup';

/** Brings this server back into its cluster: with a new copy of the store if its own is unusable, and at its current address. */
export function repairServer(options: RepairOptions): Promise<void> {
  return maintainServer(options, async (local) => {
    const { directory, self } = local;
    const { from } = options;
    const moves = parseMoves(options.servers, readKnownServers(directory, self));
    const address = await chooseAddress(local, options.address ?? moves.get(self.name));
    if ((moves.get(self.name) ?? address) !== address) throw refusal('--address and --servers differ for this server');
    if (from !== undefined && (!isIPv4(from) || from === address))
      throw refusal(`--from needs the IPv4 address of another server, not ${from}`);
    const move = (one: ServerAddress): ServerAddress => ({ ...one, address: moves.get(one.name) ?? one.address });
    const others = listOtherServers(local).map(move);
    const own = await inspectOwnStore(directory);
    const peers = await surveyPeers(local, from === undefined ? others : [{ name: from, address: from }]);
    const inOrder = (order: string): Peer[] =>
      peers.filter(({ lineage }) => lineage && compareRecoveries(lineage.recoveries, self.recoveries) === order);
    const newer = inOrder('newer');
    const candidates = from === undefined ? (newer.length > 0 ? newer : inOrder('same')) : peers;
    const source = candidates.find(({ isServing }) => isServing);
    const members = source && (await new Members(directory, () => [source]).list());
    const occupant = (members ?? readKnownServers(directory, self)).find((one) => one.address === address);
    if (occupant?.name && occupant.name !== self.name)
      throw refusal(
        `the cluster knows ${address} as the address of ${occupant.name}; repair or remove that server first`,
      );

    const rebuild = (reason: string): Promise<MaintenanceResult> => {
      if (source === undefined || members === undefined)
        throw refusal(`${reason}, and no majority of the other servers responds. ${noMajority}`, peers);
      console.log(`Copying the store from the other servers, because ${reason}`);
      return replaceMember(local, address, source, members);
    };
    if (self.isSuperseded || newer.length > 0) return rebuild('the cluster was recovered without this server');
    if (typeof own === 'string') return rebuild(own);
    if (from !== undefined) return rebuild('--from asks for a new copy');
    if (members?.every(({ id }) => id !== own.memberId)) return rebuild('this server is no longer a member');

    const hasMoved = address !== self.address || !jsonEquals(others, listOtherServers(local));
    const lacksMajority = source === undefined && others.length > 0;
    const responding = inOrder('same').filter(({ lineage }) => !lineage?.needsRepair).length;
    const isPending = hasMoved || self.movedMember !== undefined;
    if (!isPending && lacksMajority && 2 * (responding + 1) <= others.length + 1)
      throw refusal(`the store of this server is intact, but no majority responds. ${noMajority}`, peers);
    console.log(
      isPending ? `${self.name} keeps its store, at ${address}.` : 'The store and the address need no repair.',
    );
    // The supervisor does not restart a store that it has found damaged, also if somebody has put the files back.
    if (hasMoved || findStoreDamage(directory) !== undefined) {
      await whileStopped(local, async () => {
        await updateIdentity(local, { address, movedMember: String(own.memberId) });
        await writeServers(local, members?.map(move) ?? others);
      });
    }
    if (!isPending || !lacksMajority) return {};
    const list = readKnownServers(directory, self).map((one) => `${one.name}=${one.address}`);
    console.log(
      'It serves when a majority of the servers know the current addresses. Check these, and run on each server:\n\n' +
        `  sudo nestor server repair --servers ${list.sort().join(',')}`,
    );
    return { awaitsOthers: true };
  });
}

/** @returns the new addresses by server name */
function parseMoves(text: string | undefined, known: readonly ServerAddress[]): Map<string, string> {
  const names = known.map(({ name }) => name);
  const moves = new Map<string, string>();
  for (const entry of text?.split(',') ?? []) {
    const [, name = '', address = ''] = /^(.*?)=(.*)$/.exec(entry) ?? [];
    if (!isIPv4(address)) throw refusal(`--servers needs entries such as ${names[0]}=10.0.0.21, not "${entry}"`);
    if (!names.includes(name)) throw refusal(`there is no server ${name}; there are ${names.join(', ')}`);
    if (moves.has(name) || [...moves.values()].includes(address))
      throw refusal(`--servers repeats the name or the address of ${entry}`);
    moves.set(name, address);
  }
  return moves;
}

/** A member without its log has forgotten its votes and the entries that it confirmed. So a learner with a new ID takes its place. */
async function replaceMember(
  local: LocalServer,
  address: string,
  source: Peer,
  all: readonly ServerMember[],
): Promise<MaintenanceResult> {
  const { directory, self } = local;
  const isHere = (member: ServerMember): boolean => [self.address, address].includes(member.address);
  // An interrupted repair may have added a Raft learner that never started. It has no name, so it is matched by address.
  const previous = all.filter((member) => member.name === self.name || (member.name === '' && isHere(member)));
  const others = all.filter((member) => !previous.includes(member) && !member.isLearner);
  const members = new Members(directory, () => [source, ...others]);
  const twin = previous.find((member) => !isHere(member));
  if (twin !== undefined)
    throw refusal(
      `the cluster has a server ${twin.name} at ${twin.address}. If that is lost, run nestor server remove ${twin.name} on another server`,
    );
  for (const member of previous) {
    await members.checkRemoval(member);
    // This comes before the stop, because one of two servers cannot remove the other.
    await members.remove(member);
  }
  const rejoin = async (): Promise<void> => {
    const id = createMaintenanceId();
    await writeServers(local, others);
    await updateIdentity(local, { storeState: 'existing', hasStore: true });
    await setStoreAside(directory, id);
    const kept = replacedStore(directory, id);
    if (existsSync(kept)) console.log(`  kept the old store in ${kept}`);
    await addLearner(members, address);
    const { recoveries } = source.lineage!;
    await updateIdentity(local, {
      address,
      recoveries,
      hasStore: undefined,
      isSuperseded: undefined,
      movedMember: undefined,
    });
  };
  await whileStopped(local, rejoin, GRACE_MS);
  return {};
}

async function addLearner(members: Members, address: string): Promise<void> {
  const deadline = systemClock.monotonic() + QUEUE_MS;
  for (let attempt = 1; ; attempt++) {
    try {
      const learner = (await members.list()).find(({ isLearner }) => isLearner);
      if (learner === undefined) await members.operate((operator) => operator.memberAdd([peerUrl(address)], true));
      else if (learner.address !== address)
        throw new UserError(
          `${learner.address} is joining; if it has given up, run nestor server remove ${learner.address}`,
        );
      return;
    } catch (error) {
      if (!(error instanceof UserError) || systemClock.monotonic() > deadline) throw error;
      if (attempt === 1) console.log(`  waiting: ${errorMessage(error)}`);
      await delay(systemClock, RETRY_MS);
    }
  }
}

function writeServers({ directory, self }: LocalServer, servers: readonly ServerAddress[]): Promise<void> {
  const others = servers.filter(({ name }) => name !== '' && name !== self.name);
  return writeFileAtomically(directory.serversFile, `${JSON.stringify(others, ['name', 'address'])}\n`);
}
