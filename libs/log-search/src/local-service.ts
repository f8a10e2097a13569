import { type ObjectClient } from '#client';
import { ask, type DataDirectory } from '#cluster';
import { ApiError, delay, pollUntil, systemClock, UserError } from '#machinery';
import { logsApi } from './read-entries';

/** The first start creates the database. */
const start = { timeoutMs: 60_000, intervalMs: 200 };
const firstLinesMs = 2_000;

/** Starts the log service of a local cluster if necessary, and waits for its API. It then also has what the containers wrote before. */
export async function startLocalLogService(client: ObjectClient, { socket }: DataDirectory): Promise<void> {
  let hasStarted = false;
  await pollUntil(systemClock, start, async () => {
    if (await isServed(client)) {
      // The nodes begin to send lines.
      if (hasStarted) await delay(systemClock, firstLinesMs);
      return true;
    }
    // Another request would begin a new attempt, and hide why the last one has failed.
    const last = hasStarted ? await ask(socket, 'report') : undefined;
    const report = last?.logsError === undefined ? await ask(socket, 'logs') : last;
    hasStarted = true;
    if (report?.logsError !== undefined) throw new UserError(`the log service does not start: ${report.logsError}`);
    // Without a report the cluster runs elsewhere, or its log service does.
    return report === undefined;
  });
}

async function isServed(client: ObjectClient): Promise<boolean> {
  try {
    await client.raw({ method: 'GET', path: logsApi });
    return true;
  } catch (error) {
    // There is no log service, or none that responds. The gateway reports the latter in plain text, without a reason.
    if (error instanceof ApiError && (error.status.code === 404 || error.status.code === 503)) return false;
    throw error;
  }
}
