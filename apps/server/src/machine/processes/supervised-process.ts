import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type Clock } from '#machinery';
import { type SupervisedChild, SupervisedProcess } from '#host';
import { type Logger } from '#telemetry';
import { STOP_MS } from '../kill-components';

export interface ProcessCommand {
  readonly argv: readonly [string, ...string[]];
  readonly env: NodeJS.ProcessEnv;
  /** Gives the process an IPC channel. A process of Nestor stops when it closes, unless it is one of `lastingProcesses`. */
  readonly hasChannel: boolean;
}

export interface ServerProcessOptions {
  readonly name: string;
  /** Called for each start. */
  readonly command: () => ProcessCommand;
  /** Default: `spawnProcess`. */
  readonly launch?: (command: ProcessCommand, onLine: (line: string) => void) => SupervisedChild;
  /** Gets each line of the output, with its line end. */
  readonly log: { write(line: string): void };
  readonly clock: Clock;
  readonly logger: Logger;
}

const MAX_REASON_LENGTH = 300;

/** @param onLine gets each line of the output, without its line end */
export function spawnProcess({ argv, env, hasChannel }: ProcessCommand, onLine: (line: string) => void): ChildProcess {
  // In its own process group, so that Ctrl-C reaches only the supervisor, which stops the processes in order.
  const child = spawn(argv[0], argv.slice(1), {
    env,
    cwd: '/',
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe', ...(hasChannel ? (['ipc'] as const) : [])],
  });
  for (const input of [child.stdout, child.stderr]) if (input) createInterface({ input }).on('line', onLine);
  return child;
}

/** Supervises a process of a server, and copies its output to its log. */
export function superviseProcess(options: ServerProcessOptions): SupervisedProcess {
  const { name, command, launch = spawnProcess, log, clock, logger } = options;
  let reason = '';
  const start = (): SupervisedChild => {
    reason = '';
    return launch(command(), (line) => {
      log.write(`${line}\n`);
      // Logs are JSON or begin with a process ID. Other lines explain why a process cannot start.
      if (/^[a-z]|\[FTL\]/.test(line)) reason = `: ${line.slice(0, MAX_REASON_LENGTH)}`;
    });
  };
  return new SupervisedProcess({
    spawn: start,
    explainExit: () => reason,
    onExit: (how, delayMs) => logger.warn(`${name} exited (${how}); restarting it in ${delayMs / 1000} s`),
    backOff: { firstMs: 500, maxMs: 15_000 },
    stopMs: STOP_MS,
    clock,
  });
}
