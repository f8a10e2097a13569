import { readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { type Clock } from '#machinery';
import { ignoreCodes } from '#host';
import { type Layout } from './layout';
import { isAlive, killAfter, processWithParent, type ProcessRef } from './processes';
import { type SandboxDependencies } from './sandboxes';
import { syscallHelperProgram } from './syscall-helper';

/** How long leftover processes may take to end before they are killed. */
const patienceMs = 10_000;

type Dependencies = Pick<SandboxDependencies, 'layout' | 'records' | 'runtime' | 'clock'>;

/**
 * Completes or undoes what an earlier agent was doing when it was killed; the programs that it had started outlive it.
 * First waits for these programs to end. Then removes containers that were being created but are not recorded as started, with
 * their supervisors, and starts those that are recorded as started but still wait for the runtime's `start`.
 */
export async function settleUnfinished(dependencies: Dependencies): Promise<void> {
  const { layout, records, runtime, clock } = dependencies;
  const isTransient = transient(path.basename(runtime.program));
  const found = await processesOf(layout, (args, parent) => isTransient(args) || isOrphanedHelper(args, parent));
  // The launcher's process becomes the container's first process, so it may look like a launcher while it waits for its start.
  const containers = new Set([...records.containers.values()].map(({ main }) => main?.pid));
  await ends(
    clock,
    found.filter(({ ref }) => !containers.has(ref.pid)),
  );
  for (const { ref, args } of await processesOf(layout, isSupervisor)) {
    const id = args[args.indexOf('--cid') + 1] ?? '';
    const record = records.containers.get(id);
    if (record?.supervisor?.pid === ref.pid && record.supervisor.startTime === ref.startTime) continue;
    if (await runtime.knows(id)) await runtime.delete(id);
    await ends(clock, [{ ref, args }]);
  }
  for (const name of await readdir(layout.exits)) {
    if (records.containers.get(name)?.startedAt === undefined) await rm(layout.exit(name), { force: true });
  }
  for (const { id, startedAt, supervisor } of records.containers.values()) {
    if (startedAt === undefined || !(await isAlive(supervisor)) || !(await runtime.waitsForStart(id))) continue;
    await runtime.start(id).catch(async (error: unknown) => {
      if (await runtime.waitsForStart(id)) throw error;
    });
  }
}

interface FoundProcess {
  readonly ref: ProcessRef;
  readonly args: readonly string[];
}

/** The processes that have a path below the runtime's directory among their arguments. */
async function processesOf(
  layout: Layout,
  isWanted: (args: readonly string[], parent: number) => boolean,
): Promise<FoundProcess[]> {
  const pids = (await readdir('/proc')).map(Number).filter((pid) => Number.isInteger(pid) && pid !== process.pid);
  const found = await Promise.all(
    pids.map(async (pid): Promise<FoundProcess[]> => {
      // Read before the arguments: if the process ID has been reused since, the start time does not match the new process.
      const ref = await processWithParent(pid);
      const args = await argumentsOf(pid);
      const isOurs = args.some((arg) => arg === layout.root || arg.includes(`${layout.root}/`));
      return ref !== undefined && isOurs && isWanted(args, ref.parent) ? [{ ref, args }] : [];
    }),
  );
  return found.flat();
}

function isSupervisor(args: readonly string[]): boolean {
  return args.includes('--cid') && args.includes('--exit-dir');
}

/** Matches commands of the OCI runtime that end by themselves, which `exec` does not. */
function transient(runtime: string): (args: readonly string[]) => boolean {
  return (args) => {
    if (isSupervisor(args)) return false;
    // The launcher is a script: its name follows the name of the interpreter.
    return args.slice(0, 3).some((arg) => path.basename(arg) === runtime) && !args.includes('exec');
  };
}

/** A syscall helper whose agent has died. It completes its pending requests, and ends. */
function isOrphanedHelper(args: readonly string[], parent: number): boolean {
  const [, script = '', , agent] = args;
  // The agent that died may have been of an earlier version, whose helper had another name.
  return [syscallHelperProgram, 'steward.pl'].includes(path.basename(script)) && Number(agent) !== parent;
}

async function ends(clock: Clock, processes: readonly FoundProcess[]): Promise<void> {
  await Promise.all(processes.map(({ ref }) => killAfter(clock, ref, patienceMs)));
}

async function argumentsOf(pid: number): Promise<string[]> {
  return (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(ignoreCodes('ENOENT', 'ESRCH')))?.split('\0') ?? [];
}
