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
import { errorMessage, UserError } from '#machinery';
import { runProgram } from '#host';
import { formatList, runPlan, unlessRefused } from '#plans';
import { operations } from '#servers-api/operations';
import { type Dialog, withInterruption } from '#terminal';
import { askServer } from '../../../machine/supervisor-client';
import { drain } from '../../membership/drain';
import { LEAVE_MS } from '../../membership/protocol';
import { hasPool, removePool } from '../../../volumes/pool/pool-files';
import { waitUntil } from '../../../volumes/objects/claims';
import { describeItem } from '../data-item';
import { quorumNote } from '../quorum-note';
import { hasLeftovers, removeIncompleteServer, removeServer, withSetupLock } from '../setup/removal';
import { collectData, collectLeave, collectLeftovers, type LeaveOptions, listDirectories } from './collect';
import {
  findDrainObstacle,
  findMissingStandby,
  findUnnamedData,
  type LeaveFacts,
  type LeavePlan,
  mayDeletePool,
  planCleanup,
  planLeave,
} from './plan';

type WaitFor = (findObstacle: (plan: LeavePlan, facts: LeaveFacts) => string | undefined) => Promise<void>;

/** Takes this server out of its cluster, and removes its pods and data from the machine. */
export async function leaveCluster(dialog: Dialog, options: LeaveOptions): Promise<void> {
  const directory = serverDirectory(options.dataDir);
  if (process.getuid?.() === 0 && !existsSync(directory.serverFile) && (await hasLeftovers(directory)))
    return cleanUp(dialog, directory, options);
  if (process.getuid?.() === 0 && !existsSync(directory.serverFile) && hasPool(directory))
    return removeKeptPool(dialog, directory, options);
  return runPlan(dialog, options, {
    collect: () => collectLeave(directory, options),
    plan: planLeave,
    apply: (plan, facts) => leave(dialog, directory, options, plan, facts),
  });
}

async function leave(
  dialog: Dialog,
  directory: ServerDirectory,
  options: LeaveOptions,
  plan: LeavePlan,
  facts: LeaveFacts,
): Promise<void> {
  const { say } = dialog;
  const { name } = facts.self;
  const remaining = await withInterruption(async (signal) => {
    const waitFor: WaitFor = (findObstacle) =>
      waitUntil(options.timeout, async () => {
        signal.throwIfAborted();
        return findObstacle(plan, await collectData(directory, facts));
      });
    try {
      if (plan.departure === 'drain') await evacuate(dialog, directory, name, options.timeout, waitFor, signal);
      if (plan.departure !== 'none') {
        say('  leaving the store');
        await askServer(directory, facts.self.address, operations.membership.leave, {}, { timeoutMs: LEAVE_MS });
      }
    } catch (error) {
      if (!options.force) throw error;
      dialog.note(`nestor: ${errorMessage(error)}`);
      return undefined;
    }
    if (!options.force && plan.continued.length > 0) {
      say('  waiting for standbys on the other servers');
      await waitFor(findMissingStandby);
    }
    return plan.remaining;
  });
  // New local volumes and the pool can stay on a clean machine. Other data would go with the server's folders.
  const onDisk = { ...facts, ...listDirectories(directory), localVolumes: [], records: {} };
  const appeared = findUnnamedData(plan, onDisk).map(describeItem);
  if (appeared.length > 0)
    throw new UserError(
      `${name} has new data; run the command again.${formatList('Since the plan, it got', appeared)}`,
    );
  if (remaining === undefined) await rescueStoreBackups(dialog, directory);
  const named = plan.data.map(({ volume }) => basename(volume));
  const isPoolSpare = async (): Promise<boolean> =>
    mayDeletePool(plan, await collectData(directory, { ...facts, isRunning: false }));
  await removeServer(dialog, directory, named, isPoolSpare);
  const foreign = (await inspectDirectory(directory.root)).foreign.filter(
    (entry) => entry !== 'pool' || !hasPool(directory),
  );
  if (foreign.length > 0) say(`  kept what Nestor did not create in ${directory.root}: ${someOf(foreign)}`);
  const ifUnknown = facts.isLast
    ? 'The cluster is deleted.'
    : `The cluster may still list it; run nestor server remove ${name} on another server.`;
  say(`${name} is no longer a server. ${remaining === undefined ? ifUnknown : quorumNote(remaining)}`);
}

/** After a command that was killed while it created or removed a server. */
function cleanUp(dialog: Dialog, directory: ServerDirectory, options: LeaveOptions): Promise<void> {
  const line = `This cleans up after an interrupted command in ${directory.root}.`;
  return runPlan(dialog, options, {
    collect: async () => (options.deleteVolumes ? collectLeftovers(directory, options) : undefined),
    plan: (facts) => planCleanup(line, facts && unlessRefused(planLeave(facts))),
    apply: async () => {
      const selection = options.deleteVolumes ? 'all' : undefined;
      await withSetupLock(directory, () => removeIncompleteServer(dialog, directory, selection));
      dialog.say('This machine is no server.');
    },
  });
}

/** For the pool that an earlier command has kept. The machine cannot join a cluster while it has that. */
function removeKeptPool(dialog: Dialog, directory: ServerDirectory, options: LeaveOptions): Promise<void> {
  const onlyPool = { localVolumes: [], heldVolumes: [], deletedVolumes: [] };
  return runPlan(dialog, options, {
    collect: async () => ({ ...(await collectLeftovers(directory, options)), ...onlyPool }),
    plan: (facts) => planCleanup('This deletes the pool that this machine has kept.', unlessRefused(planLeave(facts))),
    apply: async () => {
      await withSetupLock(directory, () => removePool(directory));
      dialog.say('This machine is no server.');
    },
  });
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

async function evacuate(
  { say }: Dialog,
  { root, uploads }: ServerDirectory,
  name: string,
  timeoutMs: number,
  waitFor: WaitFor,
  signal: AbortSignal,
): Promise<void> {
  if (existsSync(uploads)) {
    say('  checking that another server has the uploaded images');
    await new UploadsClient(await readCredentials({ dataDir: root }), '', { signal }).handOver();
  }
  say('  evicting pods');
  await asAdministrator({ dataDir: root }, (client) =>
    drain(client, name, timeoutMs, signal, () => waitFor(findDrainObstacle)),
  );
}
