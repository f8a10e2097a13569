import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { peerUrl } from '#cluster';
import { systemClock } from '#machinery';
import { removeDirectory } from '#host';
import { revisionsPerMs, storeEntry } from '#snapshot';
import { restoreSnapshot, salvageMember } from '#store';
import { type Dialog } from '#terminal';
import { type LocalServer, updateIdentity } from '../../../machine/local-server';
import { installStagedStore, replacedStore, stagedStore } from '../../../machine/store-files';
import { describeConsequences } from '../dialog';
import { unlessRefused } from '../../../machine/outcome';
import { createRecovery, maintainServer, whileStopped } from '../setup/maintenance';
import { describePeers } from '../store-facts';
import { refusal } from '../survey';
import { collectRecover, readSavedStore, type RecoverOptions } from './collect';
import { planRecover, type RecoverPlan } from './plan';

const advice = `It is the only server.

A former server that returns stands down. To rejoin with its volumes, run on it:  sudo nestor server repair
For each one that is lost for good, run here:  kubectl delete node <name>
To add an empty machine:  sudo nestor server token`;

/** Makes this server a cluster of one, after the majority of the servers was lost. */
export function recoverCluster(dialog: Dialog, options: RecoverOptions): Promise<void> {
  return maintainServer(dialog, options, async (local) => {
    const { directory, self } = local;
    const { fromBackup, dryRun } = options;
    const facts = await collectRecover(local, options);
    const plan = unlessRefused(planRecover(facts));
    if (plan.kind === 'already-recovered') {
      dialog.say(`The cluster was recovered at ${plan.time} already.`);
      return { advice };
    }
    const savedStore = fromBackup === undefined || dryRun ? undefined : join(directory.restore, storeEntry);
    try {
      if (savedStore !== undefined) await mkdir(directory.restore, { recursive: true, mode: 0o700 });
      const objects = fromBackup && `, with the objects of ${await readSavedStore(local, fromBackup, savedStore)}`;
      const dropped = facts.peers.length === 0 ? '' : ` It drops:${describePeers(facts.peers)}`;
      dialog.say(`This makes ${self.name} the only server${objects ?? ''}.${dropped}\n${describeConsequences(plan)}\n`);
      if (dryRun) return {};
      if (!options.yes) {
        if (!(await dialog.confirm('Recover the cluster from this server?')))
          throw refusal('the recovery was not confirmed; type yes, or add --yes');
        // Servers may have returned while the question was open.
        unlessRefused(planRecover(await collectRecover(local, options)));
      }
      await whileStopped(local, () => replaceStore(dialog, local, plan, savedStore));
      return { advice };
    } finally {
      if (savedStore !== undefined) await removeDirectory(directory.restore);
    }
  });
}

/** @param savedStore the snapshot from a backup. Default: this server's own store */
async function replaceStore(
  { say }: Dialog,
  local: LocalServer,
  { address, dropped }: RecoverPlan,
  savedStore?: string,
): Promise<void> {
  const { directory, self } = local;
  const recovery = createRecovery({ name: self.name, address }, dropped);
  const { id } = recovery;
  const staged = stagedStore(directory, id);
  const url = peerUrl(address);
  await removeDirectory(dirname(staged));
  const member = {
    directory: staged,
    cluster: { initialCluster: [{ name: self.name, peerUrl: url }], peerUrls: [url], token: id },
    minRevision: systemClock.now() * revisionsPerMs,
  };
  await (savedStore === undefined
    ? salvageMember(directory.store, member)
    : restoreSnapshot({ ...member, file: savedStore }));
  // With this write the recovery takes effect. If the command is killed afterwards, the next start installs the store.
  const recoveries = [...(self.recoveries ?? []), recovery];
  await updateIdentity(local, { address, recoveries, isSuperseded: undefined, movedMember: undefined });
  await installStagedStore(directory);
  say(`  kept the old store in ${replacedStore(directory, id)}`);
}
