import { type ChildProcess, spawn, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';

/** Reads the ID of a process group, and cleans up when its input closes. That also happens if this process gets SIGKILL. */
const REAPER = 'read -r group && { read -r _; kill -s KILL -- "-$group"; }; rm -rf -- "$0"';
/** Where CI runs in a pod, many clients would prefer that cluster to the kubeconfig. */
const NOT_IN_CLUSTER = { KUBERNETES_SERVICE_HOST: undefined, KUBERNETES_SERVICE_PORT: undefined };

/** A program cannot be started. */
export class StartError extends Error {
  /** As in a shell. */
  readonly exitCode: number;

  constructor(program: string, cause: NodeJS.ErrnoException) {
    const reasons: Record<string, string> = { ENOENT: 'there is no such program', EACCES: 'it is not executable' };
    super(`cannot run ${program}: ${reasons[cause.code ?? ''] ?? cause.message}`, { cause });
    this.exitCode = cause.code === 'ENOENT' ? 127 : 126;
  }
}

export interface ClientOptions {
  /** The content of the file in `KUBECONFIG`. */
  readonly kubeconfig: string;
  readonly stdio: StdioOptions;
  readonly env?: NodeJS.ProcessEnv;
}

/** A program that uses a test cluster. Neither its process group nor its kubeconfig outlives it, or this process. */
export class ClientProcess {
  private constructor(
    readonly child: ChildProcess,
    /** Resolves with the exit code, as a shell reports it, when nothing of the program is left. */
    readonly ended: Promise<number>,
  ) {}

  /** @throws StartError */
  static async start(
    [program = '', ...args]: readonly string[],
    { kubeconfig, stdio, env }: ClientOptions,
  ): Promise<ClientProcess> {
    const directory = mkdtempSync(join(tmpdir(), 'nestor-test-'));
    const paths = { KUBECONFIG: join(directory, 'kubeconfig'), KUBECACHEDIR: join(directory, 'cache') };
    const reaper = spawn('/bin/sh', ['-c', REAPER, directory], { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
    await once(reaper, 'spawn');
    const reaped = once(reaper, 'exit');
    const cleanUp = async (): Promise<void> => {
      reaper.stdin.destroy();
      await reaped;
      // The reaper's PATH may lack `rm`.
      rmSync(directory, { recursive: true, force: true });
    };
    try {
      writeFileSync(paths.KUBECONFIG, kubeconfig, { mode: 0o600 });
      const child = spawn(program, args, {
        stdio,
        detached: true,
        env: { ...process.env, ...NOT_IN_CLUSTER, ...paths, ...env },
      });
      if (child.pid !== undefined) reaper.stdin.write(`${child.pid}\n`);
      await once(child, 'spawn');
      const exited = once(child, 'exit') as Promise<[number | null, NodeJS.Signals]>;
      return new ClientProcess(
        child,
        exited.then(([code, signal]) => code ?? 128 + constants.signals[signal]).finally(cleanUp),
      );
    } catch (error) {
      await cleanUp();
      throw new StartError(program, error as Error);
    }
  }

  /** Sends a signal to the program and its children, unless it has exited. */
  signal(signal: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.child;
    if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, signal);
  }
}
