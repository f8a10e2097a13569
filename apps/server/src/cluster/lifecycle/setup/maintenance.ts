import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  holderOf,
  isSameProcess,
  lockDirectory,
  type Recovery,
  type ServerAddress,
  serverDirectory,
  type ServerDirectory,
  toUserError,
  unitRoot,
  version,
} from '#cluster';
import { delay, formatTime, systemClock, UserError } from '#machinery';
import { printDryRun } from '#plans';
import { holdHostMutex } from '#process';
import { type Dialog, withInterruption } from '#terminal';
import { killComponents } from '../../../machine/kill-components';
import { type LocalServer, readLocalServer } from '../../../machine/local-server';
import { checkedAddress, findAddressProblem } from '../../../machine/own-address';
import { installStagedStore, stagedStore } from '../../../machine/store-files';
import { serveInForeground, waitUntilReady } from './launch';
import { beginCheck } from './machine-checks';
import { stopServer, withSetupLock } from './removal';
import { installUnit, systemctl, unitName } from './systemd';

export interface MaintenanceOptions {
  readonly dataDir: string;
  readonly address?: string;
  readonly foreground: boolean;
  readonly dryRun: boolean;
  readonly yes?: boolean;
}

interface MaintenanceResult {
  /** Printed when the server is ready. */
  readonly advice?: string;
  /** The server cannot become ready before the command has run on other machines. */
  readonly awaitsOthers?: boolean;
}

/** The processes of a killed supervisor end within their `SHUTDOWN_TIMEOUT`. */
const STORE_EXIT_MS = 40_000;
/** A supervisor that takes longer is waiting for a store that cannot respond. */
const SUPERVISOR_EXIT_MS = 2_000;
const POLL_MS = 200;

/** Runs `change` on an existing server, then starts the server unless it runs, and waits until it is ready. A dry run only calls `change`. */
export async function maintainServer(
  dialog: Dialog,
  { dataDir, foreground, dryRun }: MaintenanceOptions,
  change: (local: LocalServer) => Promise<MaintenanceResult>,
): Promise<void> {
  const directory = serverDirectory(dataDir);
  const local = await readLocalServer(dataDir);
  (await beginCheck(directory, foreground)).conclude();
  const run = async (): Promise<MaintenanceResult> => {
    // An earlier recovery may have been killed after it took effect.
    const lock = await lockDirectory(directory);
    if (lock !== undefined) await installStagedStore(directory).finally(() => lock.release());
    return change(local);
  };
  const preview = async (): Promise<MaintenanceResult> => {
    const last = local.self.recoveries?.at(-1);
    if (last === undefined || !existsSync(stagedStore(directory, last.id))) return change(local);
    printDryRun(dialog, { kind: 'resume', lines: [`This first completes the interrupted recovery of ${last.time}.`] });
    return {};
  };
  const { advice = '', awaitsOthers } = await (dryRun ? preview() : withSetupLock(directory, run)).catch(
    (error: unknown) => {
      throw toUserError(error);
    },
  );
  if (dryRun) return;
  const finish = async (): Promise<void> => dialog.say(`The server ${local.self.name} is ready. ${advice}`.trim());
  await withInterruption(async (signal) => {
    const isRunning = (await holderOf(directory)) !== undefined;
    if (foreground && !isRunning) return serveInForeground(dialog, directory, signal, finish);
    // Installing the unit again would replace its environment with this shell's.
    if (!isRunning) await (unitRoot() === directory.root ? systemctl('start', unitName) : installUnit(directory));
    if (!awaitsOthers) await waitUntilReady(dialog, directory, foreground, signal).then(finish);
  });
}

/**
 * Stops the server, and calls `work` while nothing else can use its store. Pods keep running.
 * @param graceMs time for components that can still reach a majority to release their Leases and endpoints
 */
export async function whileStopped(
  { directory, self }: LocalServer,
  work: () => Promise<void>,
  graceMs = 0,
): Promise<void> {
  const holder = await holderOf(directory);
  const stoppedAt = systemClock.monotonic();
  const killing = setInterval(() => {
    const overdueMs = systemClock.monotonic() - stoppedAt - graceMs;
    if (holder === undefined || overdueMs < 0 || !isSameProcess(holder)) return;
    killComponents(directory, holder.pid, overdueMs > SUPERVISOR_EXIT_MS);
  }, POLL_MS);
  try {
    if (unitRoot() === directory.root) await systemctl('stop', unitName);
    await stopServer(directory);
  } finally {
    clearInterval(killing);
  }
  const lock = await lockDirectory(directory);
  if (lock === undefined)
    throw new UserError(`something has started ${self.name} again; stop it, and repeat the command`);
  try {
    await waitForStoreExit(directory);
    await work();
  } finally {
    await lock.release();
  }
}

/** The address that the server is to have. Throws a UserError if this machine does not have it. */
export async function chooseAddress({ self, config }: LocalServer, given: string | undefined): Promise<string> {
  if ((given ?? self.address) === self.address) {
    const problem = await findAddressProblem(self);
    if (problem !== undefined) throw new UserError(problem);
    return self.address;
  }
  const address = checkedAddress(given);
  if (address === config.options.virtualAddress)
    throw new UserError(`${address} is the virtual address; --address must name this machine's own`);
  const { NODE_IP: pinned = address } = config.environmentOf('node-agent');
  if (pinned !== address) throw new UserError(`cluster.yaml sets NODE_IP to ${pinned}; remove that setting first`);
  return address;
}

/** Identifies a recovery or a repair. It begins with the time, so that the folders of replaced stores sort by age. */
export function createMaintenanceId(): string {
  return `${formatTime(systemClock.now()).replace(/\W/g, '')}-${randomBytes(3).toString('hex')}`;
}

/** The record of a new store, which has the objects of the past: after a recovery, and after a restore. */
export function createRecovery(survivor: ServerAddress, dropped: readonly ServerAddress[]): Recovery {
  return { id: createMaintenanceId(), time: formatTime(systemClock.now()), survivor, dropped, version };
}

async function waitForStoreExit({ store }: ServerDirectory): Promise<void> {
  for (let waitedMs = 0; waitedMs < STORE_EXIT_MS; waitedMs += POLL_MS) {
    const mutex = await holdHostMutex(`store ${store}`);
    if (mutex !== undefined) return mutex.release();
    await delay(systemClock, POLL_MS);
  }
  throw new UserError(`another process uses the store in ${store}; end it, and repeat the command`);
}
