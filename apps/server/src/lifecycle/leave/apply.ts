import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  asAdministrator,
  inspectDirectory,
  pathsIn,
  readCredentials,
  serverDirectory,
  type ServerDirectory,
  someOf,
} from '#cluster';
import { UploadsClient } from '#images/uploads';
import { errorMessage } from '#machinery';
import { runProgram } from '#process/host';
import { withInterruption } from '#terminal';
import { askServer } from '../../machine/supervisor-client';
import { drain } from '../../membership/drain';
import { LEAVE_MS } from '../../membership/protocol';
import { waitUntil } from '../cluster-volumes';
import { type Dialog, dryRunNote, formatList, quorumNote } from '../dialog';
import { describeItem, unlessRefused } from '../outcome';
import { hasLeftovers, removeIncompleteServer, removeServer, withSetupLock } from '../setup/removal';
import { collectData, collectLeave, type LeaveOptions } from './collect';
import { findDrainObstacle, type LeaveFacts, type LeavePlan, mayDeletePool, planLeave } from './plan';

/** Takes this server out of its cluster, and removes its pods and data from the machine. */
export async function leaveCluster(dialog: Dialog, options: LeaveOptions): Promise<void> {
  const { say } = dialog;
  const directory = serverDirectory(options.dataDir);
  if (process.getuid?.() === 0 && !existsSync(directory.serverFile) && (await hasLeftovers(directory)))
    return cleanUp(dialog, directory, options);
  const facts = await collectLeave(directory, options);
  const { name } = facts.self;
  const plan = unlessRefused(planLeave(facts));
  say(describePlan(facts, plan));
  if (options.dryRun) return say(dryRunNote);
  let { remaining } = plan;
  try {
    if (plan.departure !== 'none')
      await withInterruption((signal) =>
        resign(dialog, directory, facts, plan, { timeoutMs: options.timeout, signal }),
      );
  } catch (error) {
    if (!options.force) throw error;
    dialog.warn(`nestor: ${errorMessage(error)}`);
    remaining = undefined;
  }
  if (remaining === undefined) await rescueStoreBackups(dialog, directory);
  // Volumes that have appeared since the plan stay.
  const named = plan.deletes.map(({ volume }) => basename(volume));
  const isPoolSpare = async (): Promise<boolean> =>
    mayDeletePool(plan, await collectData(directory, { ...facts, isRunning: false }));
  await removeServer(dialog, directory, named, isPoolSpare);
  const { foreign } = await inspectDirectory(directory.root);
  if (foreign.length > 0) say(`  kept what Nestor did not create in ${directory.root}: ${someOf(foreign)}`);
  const ifUnknown = facts.isLast
    ? 'The cluster is deleted.'
    : `The cluster may still list it; run nestor server remove ${name} on another server.`;
  say(`${name} is no longer a server. ${remaining === undefined ? ifUnknown : quorumNote(remaining)}`);
}

function describePlan({ self, isLast }: LeaveFacts, plan: LeavePlan): string {
  const steps = {
    drain: `evicts the pods of ${self.name}, takes it out of the cluster, and cleans its machine`,
    resign: `takes ${self.name} out of the cluster without evictions, and cleans its machine`,
    none: isLast ? 'deletes the cluster' : `cleans the machine of ${self.name}`,
  };
  const obstacle = plan.obstacle === undefined ? '' : ` It cannot leave the store: ${plan.obstacle}.`;
  const own = "this machine's store, keys, pods and images, and its database of logs and dashboard";
  return (
    `This ${steps[plan.departure]}.${obstacle}` +
    formatList('What is deleted', [own, ...plan.deletes.map(describeItem)]) +
    formatList('What is kept', plan.keeps) +
    formatList('What is not known', plan.unknown)
  );
}

/** After a command that was killed while it created or removed a server. */
async function cleanUp(dialog: Dialog, directory: ServerDirectory, options: LeaveOptions): Promise<void> {
  if (options.dryRun)
    return dialog.say(`This cleans up after an interrupted command in ${directory.root}.\n${dryRunNote}`);
  const selection = options.deleteVolumes ? 'all' : undefined;
  await withSetupLock(directory, () => removeIncompleteServer(dialog, directory, selection));
  dialog.say('This machine is no server.');
}

/** No working cluster is known to remain, so the backups in the data directory may be the only ones. */
async function rescueStoreBackups({ say }: Dialog, { root, server }: ServerDirectory): Promise<void> {
  const [source, target] = [join(server, 'store-backups'), join(`${root}-backups`, 'store')];
  const backups = pathsIn(source).filter((file) => /\.tar(\.enc)?(\.json)?$/.test(file));
  if (backups.length === 0) return;
  await mkdir(target, { recursive: true, mode: 0o700 });
  await runProgram('mv', ['--target-directory', target, ...backups]);
  say(`  moved the backups of the store to ${target}; they contain the cluster's keys`);
}

async function resign(
  { say }: Dialog,
  directory: ServerDirectory,
  facts: LeaveFacts,
  plan: LeavePlan,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<void> {
  const { self } = facts;
  const waitFor = (findObstacle: typeof findDrainObstacle): Promise<void> =>
    waitUntil(timeoutMs, async () => {
      signal.throwIfAborted();
      return findObstacle(plan, await collectData(directory, facts));
    });
  if (plan.departure === 'drain') {
    if (existsSync(directory.uploads)) {
      say('  checking that another server has the uploaded images');
      await new UploadsClient(await readCredentials({ dataDir: directory.root }), '', signal).handOver();
    }
    say('  evicting pods');
    await asAdministrator({ dataDir: directory.root }, (client) =>
      drain(client, self.name, timeoutMs, signal, () => waitFor(findDrainObstacle)),
    );
  }
  say('  leaving the store');
  await askServer(directory, self.address, 'membership/leave', {}, { timeoutMs: LEAVE_MS });
}
