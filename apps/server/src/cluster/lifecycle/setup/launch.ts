import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { resources } from '#api';
import { asAdministrator, createDataDirectory, holderOf, readServerIdentity, type ServerDirectory } from '#cluster';
import { formatProblemLine } from '#diagnosis';
import { writeFileAtomically } from '#host';
import {
  ApiError,
  delay,
  errorMessage,
  findCondition,
  pollUntil,
  scaleTimeout,
  systemClock,
  UserError,
} from '#machinery';
import { operations, type ServerStatus } from '#servers-api/operations';
import { type Dialog } from '#terminal';
import { findAddressProblem } from '../../../machine/own-address';
import { findStoreDamage } from '../../../machine/store-files';
import { askServer, NoResponseError } from '../../../machine/supervisor-client';
import { pollDelayMs } from '../../../machine/processes/poll-delay';
import { type RunningServer, serveUntilStopped, startServer } from '../../../run-server';
import { removeIncompleteServer, removeServer, withSetupLock } from './removal';
import { installUnit, journalTail, removeUnit } from './systemd';

/** How to create a server, and how to take that back. */
export interface Setup {
  /** Writes the files. */
  prepare(): Promise<void>;
  /** After a failure, while the processes still run. */
  withdraw?(): Promise<void>;
  /** For a directory that had a cluster before: restores it after a failure. Absent: the server is removed, and volumes are kept. */
  undo?(): Promise<void>;
  /** The volumes that `prepare` unpacks from a backup. A rollback deletes only these. */
  readonly copiedVolumes?: readonly string[];
  /** Called when the server is ready. */
  finish(): Promise<void>;
}

interface MachineFlags {
  readonly address?: string;
  readonly nodeName?: string;
  readonly runtime?: string;
  readonly foreground: boolean;
}

/** For each step of the start, so that a slow machine gets there too. */
const READY_MS = scaleTimeout(180_000);
const OWN_APIS_MS = scaleTimeout(10_000);
/** A process that has exited this often will not start by itself. */
const MAX_RESTARTS = 3;
const LOG_LINES = 5;

/**
 * Creates a server, starts it under systemd or in this process, and waits until it can run pods. A failure or an interruption before that
 * is rolled back. In the foreground it resolves when the server has stopped.
 * @param plan checks the machine, while no other command creates a server in the directory
 */
export async function launchServer(
  dialog: Dialog,
  directory: ServerDirectory,
  plan: () => Promise<Setup>,
  isForeground: boolean,
  signal: AbortSignal,
): Promise<void> {
  const running = await withSetupLock(directory, async () => {
    if (existsSync(directory.serverFile))
      throw new UserError(`another command has just created a server in ${directory.root}`);
    await removeIncompleteServer(dialog, directory);
    return launch(dialog, directory, await plan(), isForeground, signal);
  });
  if (running !== undefined) await serveUntilStopped(running, directory.root, signal);
}

async function launch(
  dialog: Dialog,
  directory: ServerDirectory,
  setup: Setup,
  isForeground: boolean,
  signal: AbortSignal,
): Promise<RunningServer | undefined> {
  const { copiedVolumes = [] } = setup;
  let running: RunningServer | undefined;
  try {
    await createDataDirectory(directory);
    if (setup.undo === undefined) await writeFileAtomically(directory.incompleteFile, copiedVolumes.join('\n'));
    await setup.prepare();
    await rm(directory.incompleteFile, { force: true });
    if (isForeground) running = await startServer(directory.root);
    else await installUnit(directory);
    await waitUntilReady(dialog, directory, isForeground, signal);
    const status = await readStatus(directory, readServerIdentity(directory).address);
    if (status?.sections['firewall']?.problems.length) throw new UserError('the server would have no firewall');
  } catch (error) {
    try {
      await setup.withdraw?.();
      running?.stop();
      await (running?.stopped ?? removeUnit(directory));
      await (setup.undo?.() ?? removeServer(dialog, directory, copiedVolumes));
    } catch (failure) {
      running?.stop();
      const advice = 'nestor server leave --force cleans this machine';
      throw new UserError(`${errorMessage(error)}\nThe rollback failed, too: ${errorMessage(failure)}; ${advice}`);
    }
    throw new UserError(`${errorMessage(error)}\nAll changes were rolled back.`, { cause: error });
  }
  await setup.finish().catch((error: unknown) => {
    // In the foreground, the server must keep running.
    if (isForeground) return printError(dialog, error);
    const advice = 'The server runs, but the command is unfinished; run it again.';
    throw new UserError(`${errorMessage(error)}\n${advice}`, { cause: error });
  });
  return running;
}

/**
 * Starts a server that an earlier command has created. Rolls nothing back.
 * @param finish what that command had left to do; called when the server is ready
 */
export async function resumeServer(
  dialog: Dialog,
  directory: ServerDirectory,
  flags: MachineFlags,
  signal: AbortSignal,
  finish = async (): Promise<void> =>
    dialog.say('It is ready. nestor server token prints the command for another server.'),
): Promise<void> {
  const { name, address, runtime } = readServerIdentity(directory);
  if ((flags.address ?? address) !== address || (flags.nodeName ?? name) !== name)
    throw new UserError(
      `${directory.root} has the server ${name} at ${address}; its name is fixed, and nestor server repair changes its address`,
    );
  if (![undefined, 'auto', runtime].includes(flags.runtime))
    throw new UserError(`${directory.root} has a server with the runtime ${runtime}, which cannot be changed`);
  dialog.say(`This machine is the server ${name} already.`);
  if (!flags.foreground) {
    if ((await holderOf(directory)) === undefined) await installUnit(directory);
    return waitUntilReady(dialog, directory, false, signal).then(finish);
  }
  await serveInForeground(dialog, directory, signal, finish);
}

/** Runs an existing server in this process until it stops. Calls `finish` when the server is ready. */
export async function serveInForeground(
  dialog: Dialog,
  directory: ServerDirectory,
  signal: AbortSignal,
  finish: () => Promise<void>,
): Promise<void> {
  const running = await startServer(directory.root);
  const ended = new AbortController();
  // It keeps running if it is not ready: the other servers may start much later.
  const waiting = waitUntilReady(dialog, directory, true, ended.signal)
    .then(finish)
    .catch((error: unknown) => ended.signal.aborted || printError(dialog, error));
  await serveUntilStopped(running, directory.root, signal).finally(() => ended.abort());
  await waiting;
}

function printError(dialog: Dialog, error: unknown): void {
  dialog.note(`nestor: ${errorMessage(error)}`);
}

/** @throws UserError with the end of the log of the process that does not get ready */
export async function waitUntilReady(
  dialog: Dialog,
  directory: ServerDirectory,
  isForeground: boolean,
  signal: AbortSignal,
): Promise<void> {
  const { name, address } = readServerIdentity(directory);
  const addressProblem = await findAddressProblem({ name, address });
  if (addressProblem !== undefined) throw new UserError(addressProblem);
  const startedAt = systemClock.monotonic();
  let deadline = Infinity;
  const reported = new Set<string>();
  let earlier: ServerStatus | undefined;
  for (;;) {
    const needsRepair = readServerIdentity(directory).isSuperseded || findStoreDamage(directory) !== undefined;
    const status = await readStatus(directory, address);
    earlier ??= status;
    const membership = status?.sections['membership'];
    const [membershipProblem] = membership?.problems ?? [];
    const obstacle = membership?.causes?.find(({ id }) => id === 'store-damaged' || id === 'server-stood-down');
    if (needsRepair && obstacle !== undefined) throw new UserError(formatProblemLine(obstacle, { machine: name }));
    const waiting = status?.processes.find(({ problem }) => problem !== undefined);
    const subject = status === undefined ? 'supervisor' : (waiting?.name ?? 'node');
    const problem =
      status === undefined
        ? 'it does not respond'
        : (waiting?.problem ?? membershipProblem ?? (await nodeProblem(directory, name)));
    if (problem === undefined) {
      for (const text of status?.sections['firewall']?.problems ?? []) dialog.note(`Note: ${text}`);
      return waitForOwnApis(directory, signal);
    }
    if (!reported.has(subject)) {
      reported.add(subject);
      deadline = systemClock.monotonic() + READY_MS;
      dialog.say(`  waiting for: ${subject}`);
    }
    const restartsBefore = earlier?.processes.find((one) => one.name === subject)?.restarts ?? 0;
    const keepsExiting =
      waiting !== undefined && waiting.pid === undefined && waiting.restarts - restartsBefore > MAX_RESTARTS;
    if (keepsExiting || systemClock.monotonic() > deadline) {
      const isService = status === undefined && !isForeground;
      const log = isService ? await journalTail() : await logTail(directory, waiting?.name ?? 'node-agent');
      throw new UserError(`${subject} is not ready: ${problem}${log && `\nIts log ends with:\n${log}`}`);
    }
    await delay(systemClock, pollDelayMs(systemClock.monotonic() - startedAt), signal);
  }
}

async function readStatus(directory: ServerDirectory, address: string): Promise<ServerStatus | undefined> {
  try {
    return await askServer(directory, address, operations.supervisor.status, {});
  } catch (error) {
    // The supervisor creates the certificates for this request.
    if (error instanceof NoResponseError || (error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}

async function nodeProblem({ root }: ServerDirectory, name: string): Promise<string | undefined> {
  try {
    return await asAdministrator({ dataDir: root }, async (client) => {
      // Pods are refused without it.
      await client.get(resources.serviceAccounts, { namespace: 'default', name: 'default' });
      const { status } = await client.get(resources.nodes, { namespace: '', name });
      const ready = findCondition(status, 'Ready');
      if (ready?.status !== 'True') return ready?.message ?? 'it has not reported its status';
      // Logs and exec need the node's serving certificate, which is signed later.
      await client.raw({ method: 'GET', path: `/api/v1/nodes/${name}/proxy/pods` });
      return undefined;
    });
  } catch (error) {
    if (error instanceof ApiError || error instanceof UserError) return error.message;
    throw error;
  }
}

/**
 * A recovered or restored store has the endpoints of Nestor's aggregated APIs before their process listens, so the gateway marks those
 * APIs as unavailable until its next check. This waits for that check. An API that stays unavailable is left to `nestor status`.
 */
async function waitForOwnApis(directory: ServerDirectory, signal: AbortSignal): Promise<void> {
  const recovery = readServerIdentity(directory).recoveries?.at(-1);
  // The endpoints of servers that a recovery has dropped stay for longer than a command should wait.
  if (recovery === undefined || recovery.dropped.length > 0) return;
  const areAvailable = async (): Promise<boolean> => {
    try {
      const { items } = await asAdministrator({ dataDir: directory.root }, (client) =>
        client.list(resources.apiServices),
      );
      const own = items.filter(({ spec }) => spec?.service?.namespace === 'kube-system');
      return own.every(({ status }) => findCondition(status, 'Available')?.status !== 'False');
    } catch (error) {
      if (error instanceof ApiError || error instanceof UserError) return false;
      throw error;
    }
  };
  await pollUntil(systemClock, { timeoutMs: OWN_APIS_MS, intervalMs: 250, signal }, areAvailable);
}

async function logTail({ logs }: ServerDirectory, name: string): Promise<string> {
  const file = join(logs, `${name}.log`);
  const lines = existsSync(file) ? (await readFile(file, 'utf8')).split('\n').filter(Boolean) : [];
  return lines
    .slice(-LOG_LINES)
    .map((line) => `  ${line.slice(0, 400)}`)
    .join('\n');
}
