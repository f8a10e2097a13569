import { existsSync } from 'node:fs';
import { peerUrl, readKnownServers, type ServerAddress } from '#cluster';
import { writeFileAtomically } from '#host';
import { errorMessage, pollUntil, systemClock, UserError } from '#machinery';
import { runPlan } from '#plans';
import { type Dialog } from '#terminal';
import { type LocalServer, updateIdentity } from '../../../machine/local-server';
import { replacedStore, setStoreAside } from '../../../machine/store-files';
import { ServerMembers } from '../../membership/members';
import { createMaintenanceId, maintainServer, whileStopped } from '../setup/maintenance';
import { collectRepair, type RepairOptions } from './collect';
import { type KeepStorePlan, planRepair, type ReplaceStorePlan } from './plan';

/** The store takes one learner at a time, so a repair may have to wait for another. */
const QUEUE_MS = 180_000;
const GRACE_MS = 3_000;
const RETRY_MS = 500;

/** Brings this server back into its cluster: with a new copy of the store if its own is unusable, and at its current address. */
export function repairServer(dialog: Dialog, options: RepairOptions): Promise<void> {
  return maintainServer(dialog, options, async (local) => {
    const awaitsOthers = await runPlan(dialog, options, {
      collect: () => collectRepair(local, options),
      plan: planRepair,
      apply: async (plan) => {
        if (plan.kind === 'replace-store') await replaceMember(dialog, local, plan);
        else await keepStore(dialog, local, plan);
        return plan.kind === 'keep-store' && plan.awaitsOthers;
      },
    });
    return { awaitsOthers };
  });
}

async function keepStore({ say }: Dialog, local: LocalServer, plan: KeepStorePlan): Promise<void> {
  const { address, restart } = plan;
  if (restart !== undefined) {
    await whileStopped(local, async () => {
      await updateIdentity(local, { address, movedMember: String(restart.memberId) });
      await writeServers(local, restart.servers);
    });
  }
  if (!plan.awaitsOthers) return;
  const list = readKnownServers(local.directory, local.self).map((one) => `${one.name}=${one.address}`);
  say(
    'It serves when a majority of the servers know the current addresses. Check these, and run on each server:\n\n' +
      `  sudo nestor server repair --servers ${list.sort().join(',')}`,
  );
}

async function replaceMember(dialog: Dialog, local: LocalServer, plan: ReplaceStorePlan): Promise<void> {
  const { directory } = local;
  const { address, source, others, recoveries } = plan;
  const members = new ServerMembers(directory, () => [source, ...others]);
  // This comes before the stop, because one of two servers cannot remove the other.
  for (const member of plan.previous) await members.remove(member);
  const rejoin = async (): Promise<void> => {
    const id = createMaintenanceId();
    await writeServers(local, others);
    await updateIdentity(local, { storeState: 'existing', hasStore: true });
    await setStoreAside(directory, id);
    const kept = replacedStore(directory, id);
    if (existsSync(kept)) dialog.say(`  kept the old store in ${kept}`);
    await addLearner(dialog, members, address);
    await updateIdentity(local, {
      address,
      recoveries,
      hasStore: undefined,
      isSuperseded: undefined,
      movedMember: undefined,
    });
  };
  await whileStopped(local, rejoin, GRACE_MS);
}

async function addLearner({ say }: Dialog, members: ServerMembers, address: string): Promise<void> {
  let failure: UserError | undefined;
  const isAdded = await pollUntil(systemClock, { timeoutMs: QUEUE_MS, intervalMs: RETRY_MS }, async () => {
    try {
      const learner = (await members.list()).find(({ isLearner }) => isLearner);
      if (learner === undefined) await members.operate((operator) => operator.memberAdd([peerUrl(address)], true));
      else if (learner.address !== address)
        throw new UserError(
          `${learner.address} is joining; if it has given up, run nestor server remove ${learner.address}`,
        );
      return true;
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      if (failure === undefined) say(`  waiting: ${errorMessage(error)}`);
      failure = error;
      return false;
    }
  });
  if (!isAdded && failure !== undefined) throw failure;
}

function writeServers({ directory, self }: LocalServer, servers: readonly ServerAddress[]): Promise<void> {
  const others = servers.filter(({ name }) => name !== '' && name !== self.name);
  return writeFileAtomically(directory.serversFile, `${JSON.stringify(others, ['name', 'address'])}\n`);
}
