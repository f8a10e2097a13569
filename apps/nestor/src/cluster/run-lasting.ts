import { join } from 'node:path';
import {
  findProcess,
  isSameProcess,
  processLogLimits,
  recordProcess,
  type ServerDirectory,
  signalProcess,
  UNSUPERVISED_MS,
} from '#cluster';
import { ignoreCodes, RotatingLog } from '#host';
import { pollUntil, systemClock } from '#machinery';
import { type App, runProcess, type Succession } from '#process';
import { createLogger } from '#telemetry';

const CHECK_MS = 2_000;
/** Longer than the default `SHUTDOWN_TIMEOUT`, so a predecessor that is still there hangs. */
const HANDOVER_MS = 35_000;

/** Runs a process of a server that outlasts its supervisor, and replaces the earlier process of the same name. */
export async function runLasting(name: string, apps: readonly App[], directory: ServerDirectory): Promise<void> {
  let ownLog: RotatingLog | undefined;
  const write = (line: string): void => {
    if (process.connected) return void process.stderr.write(line);
    ownLog ??= new RotatingLog(join(directory.logs, `${name}.log`), { ...processLogLimits, onError: console.error });
    ownLog.write(line);
  };
  const logger = createLogger(name, { level: 'warn', destination: { write } });
  await runProcess(apps, [], {
    succession: createSuccession(name, directory),
    createLogger: (component, level) => createLogger(component, { level, destination: { write } }),
    exit: (code) => (ownLog ? void ownLog.end().then(() => process.exit(code)) : process.exit(code)),
    // Without its record, no later supervisor could find this process.
    outlastsParent: () => findProcess(directory, name)?.pid === process.pid,
    onStarted: () => recordProcess(directory, name).catch((err: unknown) => logger.warn({ err }, 'pid not recorded')),
  });
  let supervisedAt = systemClock.monotonic();
  const timer = setInterval(() => {
    if (process.connected || findProcess(directory, 'supervisor')) supervisedAt = systemClock.monotonic();
    const isDeleted = !process.connected && !findProcess(directory, name);
    if (!isDeleted && systemClock.monotonic() - supervisedAt < UNSUPERVISED_MS) return;
    clearInterval(timer);
    logger.warn('stopping, because the supervisor has not come back');
    process.emit('SIGTERM');
  }, CHECK_MS);
}

/** A successor sends SIGUSR2 when it is ready for the ports. */
function createSuccession(name: string, directory: ServerDirectory): Succession {
  const predecessor = findProcess(directory, name);
  const hasPredecessor = (): boolean => predecessor !== undefined && isSameProcess(predecessor);
  let isReplaced = false;
  process.on('SIGUSR2', () => {
    if (isReplaced) return;
    isReplaced = true;
    process.emit('SIGTERM');
  });
  const takePort = async <T>(listen: () => Promise<T>): Promise<T> => {
    const deadline = systemClock.monotonic() + HANDOVER_MS;
    const opened = await pollUntil(systemClock, { timeoutMs: 2 * HANDOVER_MS, intervalMs: 10 }, async () => {
      if (!hasPredecessor()) return { result: await listen() };
      const attempt = await listen().then((result) => ({ result }), ignoreCodes('EADDRINUSE'));
      if (!attempt) signalProcess(predecessor, systemClock.monotonic() < deadline ? 'SIGUSR2' : 'SIGKILL');
      return attempt;
    });
    return opened ? opened.result : listen();
  };
  return { hasPredecessor, isReplaced: () => isReplaced, takePort };
}
