// Purges the clusters of a suite that has not come to its end. Their pods and containers may be outside of the job's cgroup.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { devNull } from 'node:os';
import { delimiter } from 'node:path';
import { text } from 'node:stream/consumers';
import { readCleanups } from '../../test/tools/cleanup-file';
import { say } from './summary';

const LIMIT_MS = 120_000;

/** @param prefix runs a command in the kind of network that the suite has had */
export async function removeClusters(file: string, prefix: readonly string[]): Promise<void> {
  for (const { directory, cacheDirectory, command, env } of readCleanups(file)) {
    rmSync(cacheDirectory, { recursive: true, force: true });
    if (!existsSync(directory)) continue;
    say(`removing the cluster in ${directory}`);
    const [program = '', ...args] = [...prefix, ...command];
    // Some suites restrict their cluster's PATH. Append the runner's own, so that `prefix` finds unshare, ip and mount.
    const path = [env['PATH'], process.env['PATH']].filter(Boolean).join(delimiter);
    // In a process group of its own, which a further Ctrl-C does not reach.
    const purge = spawn(program, args, {
      env: { ...process.env, KUBECONFIG: devNull, ...env, PATH: path },
      stdio: ['ignore', 'ignore', 'pipe'],
      detached: true,
      // Not spawn's `timeout` option: if the spawn fails, Node never clears that timer, and the runner cannot exit until it fires.
      signal: AbortSignal.timeout(LIMIT_MS),
    });
    // A purge that cannot start must not keep the runner from ending the job's other processes.
    const [errors] = await Promise.all([text(purge.stderr), once(purge, 'exit')]).catch((error: Error) => [
      `${error.message}\n`,
    ]);
    if (purge.exitCode !== 0)
      say(`${errors}The purge has failed. Try: bin/nestor down --purge --data-dir ${directory}`);
  }
}
