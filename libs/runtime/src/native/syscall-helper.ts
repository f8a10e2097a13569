import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { RuntimeError } from '../container-runtime';
import { counted, encodeSteps, type Step } from './launcher/encode-steps';
import { perlProgram } from './launcher/install';

/** The errno(3) values that callers expect, for things that exist already or do not exist. */
export const kernelErrors = {
  noSuchFile: 2,
  noSuchProcess: 3,
  exists: 17,
  noSuchDevice: 19,
  invalid: 22,
  unsupported: 95,
} as const;

/** A system call failed. */
export class KernelError extends Error {
  override readonly name = 'KernelError';

  constructor(
    /** 0 if the error does not come from a system call. */
    readonly errno: number,
    message: string,
  ) {
    super(message);
  }
}

export function isErrno(error: unknown, errno: number): boolean {
  return error instanceof KernelError && error.errno === errno;
}

interface Request {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

const maxErrorLength = 4096;

export const syscallHelperProgram = 'syscall-helper.pl';

/** The syscall helper's file descriptor of the sealed copy of Perl (SEALED in perl/syscall-helper.pl). */
const sealed = 100;

/**
 * Makes the system calls for mounts and network interfaces, for which Node has no API. One helper process (`perl/syscall-helper.pl`)
 * serves all requests. It starts with the first request and ends with this process, after it has completed the requests that it
 * has received.
 */
export class SyscallHelper {
  private child: ChildProcessWithoutNullStreams | undefined;
  /** Whether the helper process has responded to a request. */
  private isReady = false;
  private waiting: Request[] = [];

  /** @param directory an argument of the helper process, by which a later agent recognizes it (`unfinished.ts`) */
  constructor(private readonly directory: string) {}

  /**
   * Executes steps in order, after all earlier requests. Rejects with `KernelError` at the first step that fails, and skips the
   * rest.
   */
  ask(...steps: readonly Step[]): Promise<void> {
    return new Promise((resolve, reject) => {
      const child = (this.child ??= this.begin());
      this.waiting.push({ resolve, reject });
      child.stdin.write(counted(encodeSteps(steps)));
    });
  }

  /**
   * The path of a read-only copy of Perl in the syscall helper's memory. Programs that enter containers run from it, because a container
   * could overwrite the host's executable through /proc (see perl/sealed.pl).
   */
  async sealedPerl(): Promise<string> {
    if (!this.isReady) await this.ask();
    return `/proc/${this.child?.pid ?? 0}/fd/${sealed}`;
  }

  /** Resolves when all requests are complete and the helper process has ended. */
  async close(): Promise<void> {
    const { child } = this;
    if (child === undefined) return;
    const closed = once(child, 'close');
    child.stdin.end();
    await closed;
  }

  private begin(): ChildProcessWithoutNullStreams {
    const args = [perlProgram(syscallHelperProgram), this.directory, String(process.pid)];
    const child = spawn('perl', args, { env: { LC_ALL: 'C' }, stdio: 'pipe' });
    const requests: Request[] = [];
    this.waiting = requests;
    let said = '';
    let problem = '';
    const end = (reason: string): void => {
      if (this.child === child) {
        this.child = undefined;
        this.isReady = false;
      }
      for (const { reject } of requests.splice(0))
        reject(new RuntimeError('unavailable', `cannot run perl: ${reason}`));
    };
    child.once('error', (error) => end(error.message));
    child.once('close', (code) =>
      end(problem.trim() || `it exited with ${code === null ? 'a signal' : `code ${code}`}`),
    );
    child.stdin.on('error', () => undefined);
    child.stderr.setEncoding('utf8').on('data', (text: string) => (problem = (problem + text).slice(-maxErrorLength)));
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (said + text).split('\n');
      said = lines.pop() ?? '';
      this.isReady ||= lines.length > 0;
      for (const line of lines) respond(requests.shift(), line);
    });
    return child;
  }
}

function respond(request: Request | undefined, line: string): void {
  if (line === 'done') return request?.resolve();
  const [, position, errno, words] = /^(\d+) (\d+) (.*)$/.exec(line) ?? [];
  request?.reject(new KernelError(Number(errno), `${words} (step ${position})`));
}
