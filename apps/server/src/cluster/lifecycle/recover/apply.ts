import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { peerUrl } from '#cluster';
import { systemClock } from '#machinery';
import { removeDirectory } from '#host';
import { runPlan } from '#plans';
import { revisionsPerMs, storeEntry } from '#snapshot';
import { restoreSnapshot, salvageMember } from '#store';
import { type Dialog } from '#terminal';
import { type LocalServer, updateIdentity } from '../../../machine/local-server';
import { installStagedStore, replacedStore, stagedStore } from '../../../machine/store-files';
import { createRecovery, maintainServer, whileStopped } from '../setup/maintenance';
import { collectRecover, readSavedStore, type RecoverOptions } from './collect';
import { planRecover, type RecoverFacts, type RecoverPlan } from './plan';
import { adviseRejoinOrder } from './volumes';

const advice = `It is the only server.

A former server that returns stands down. To rejoin with its volumes, run on it:  sudo nestor server repair
For each one that is lost for good, run:  kubectl delete node <name>
To add an empty machine:  sudo nestor server token`;

/** Makes this server a cluster of one, after the majority of the servers was lost. */
export function recoverCluster(dialog: Dialog, options: RecoverOptions): Promise<void> {
  return maintainServer(dialog, options, async (local) => {
    const { directory } = local;
    const { fromBackup, dryRun } = options;
    const savedStore = fromBackup === undefined || dryRun ? undefined : join(directory.restore, storeEntry);
    let savedAt: string | undefined;
    let hasUnpacked = false;
    let rejoinOrder: string[] = [];
    const collect = async (): Promise<RecoverFacts> => {
      const facts = await collectRecover(local, options);
      // Reading a backup can take hours, so it happens once, and only if nothing else refuses the recovery.
      if (fromBackup !== undefined && savedAt === undefined && planRecover(facts).kind === 'recover') {
        hasUnpacked = savedStore !== undefined;
        if (hasUnpacked) await mkdir(directory.restore, { recursive: true, mode: 0o700 });
        savedAt = await readSavedStore(local, fromBackup, savedStore);
      }
      return { ...facts, savedAt };
    };
    try {
      await runPlan(dialog, options, {
        collect,
        plan: planRecover,
        apply: async (plan, facts) => {
          if (plan.kind !== 'recover') return;
          if (plan.source === 'backup') rejoinOrder = adviseRejoinOrder(facts);
          await whileStopped(local, () => replaceStore(dialog, local, plan, savedStore));
        },
      });
      return { advice: [advice, ...rejoinOrder].join('\n\n') };
    } finally {
      if (hasUnpacked) await removeDirectory(directory.restore);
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
  const recovery = {
    ...createRecovery({ name: self.name, address }, dropped),
    ...(savedStore !== undefined && { isFromBackup: true }),
  };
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
