import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, pollUntil } from '#machinery';
import { readOptional } from '#host';
import { PostgresError } from './postgres-error';

const POLL_MS = 20;
/** A fast shutdown ends transactions. After this time the server ends without a checkpoint, and recovers on its next start. */
const FAST_MS = 15_000;
const IMMEDIATE_MS = 10_000;

/** The server that has written `postmaster.pid`, whether it still runs or not. */
interface Postmaster {
  readonly pid: number;
  readonly isReady: boolean;
}

/** Undefined if the file is missing or incomplete. */
async function readPostmaster(data: string): Promise<Postmaster | undefined> {
  const text = (await readOptional(join(data, 'postmaster.pid'))) ?? '';
  const lines = text.split('\n');
  const pid = Number(lines[0]);
  return pid > 1 ? { pid, isReady: lines[7]?.trim() === 'ready' } : undefined;
}

/** Whether the server with this pid accepts connections. */
export async function isReady(data: string, pid: number | undefined): Promise<boolean> {
  const postmaster = await readPostmaster(data);
  return postmaster !== undefined && postmaster.isReady && postmaster.pid === pid;
}

/**
 * Ends the server of a process that was killed. A pid from a stale file is left alone: the working directory of a server is its data.
 * @throws PostgresError if the server does not end
 */
export async function endOrphan(data: string, clock: Clock): Promise<void> {
  const postmaster = await readPostmaster(data);
  if (postmaster === undefined) return;
  const { pid } = postmaster;
  for (const [signal, timeoutMs] of [
    ['SIGINT', FAST_MS],
    ['SIGQUIT', IMMEDIATE_MS],
  ] as const) {
    if (!(await runsIn(pid, data))) return;
    process.kill(pid, signal);
    if (await pollUntil(clock, { timeoutMs, intervalMs: POLL_MS }, async () => !(await runsIn(pid, data)))) return;
  }
  throw new PostgresError(`the PostgreSQL server with the process id ${pid} does not end`);
}

async function runsIn(pid: number, data: string): Promise<boolean> {
  const [working, own] = await Promise.all([stat(`/proc/${pid}/cwd`).catch(() => undefined), stat(data)]);
  return working !== undefined && working.ino === own.ino && working.dev === own.dev;
}
