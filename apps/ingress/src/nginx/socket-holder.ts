import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type Logger } from '#telemetry';
import { files } from './configuration';
import { command, searchPath } from './program';

/** File descriptor of the first listening socket in the shell. The descriptors of the others follow. */
const firstDescriptor = 3;

export interface SocketHolderOptions {
  /** Working directory, which it removes at its end. Each generation of nginx has a directory of its number in it. */
  readonly directory: string;
  /** Absent: the user of this process. */
  readonly user: { readonly uid: number; readonly gid: number } | undefined;
  /** Descriptors of listening sockets. */
  readonly sockets: readonly number[];
  readonly logger: Logger;
  /** @param route number in the configuration */
  readonly onRequest: (generation: number, route: number, status: number, line: string) => void;
  /** Called when all processes of an nginx have exited. @param generation its number */
  readonly onEnded: (generation: number) => void;
  /** Called when the shell has exited, after all nginx processes that it started. */
  readonly onExit: () => void;
}

/**
 * A shell that holds the listening sockets, and starts each generation of nginx with them (as nginx does itself for its upgrades, by the variable
 * NGINX). No connection is refused while generations change. When this process ends, also by SIGKILL, the shell ends nginx.
 */
export class SocketHolder {
  private readonly child: ChildProcess;

  constructor({ directory, user, sockets, logger, onRequest, onEnded, onExit }: SocketHolderOptions) {
    const descriptors = sockets.map((_, index) => firstDescriptor + index);
    this.child = spawn('/bin/sh', ['-c', scriptFor(descriptors), command, directory], {
      cwd: directory,
      env: { PATH: searchPath, NGINX: descriptors.map((descriptor) => `${descriptor};`).join('') },
      stdio: ['pipe', 'pipe', 'pipe', ...sockets],
      ...user,
      // Its process group contains all that it starts.
      detached: true,
    });
    const { stdin, stdout, stderr, pid } = this.child;
    stdin?.on('error', (error) => logger.debug({ err: error }, 'the shell that starts nginx has gone'));
    if (stdout !== null) {
      createInterface(stdout).on('line', (line) => {
        const [generation = 0, route, status] = line.split(' ', 3).map(Number);
        if (route === undefined) onEnded(generation);
        else onRequest(generation, route, status ?? 0, line);
      });
    }
    if (stderr !== null) {
      createInterface(stderr).on('line', (line) => {
        if (!line.includes('[notice]')) logger.warn({ cause: line.slice(0, 1000) }, 'nginx reports a problem');
      });
    }
    this.child.once('error', (error) => {
      logger.warn({ err: error }, 'cannot start nginx');
      onExit();
    });
    this.child.once('exit', () => {
      if (pid !== undefined) killGroup(pid);
      onExit();
    });
  }

  /** Starts nginx in the directory of a generation. */
  start(generation: number): void {
    this.child.stdin?.write(`${generation}\n`);
  }

  /** Closes the listening sockets, so that another process can use their ports. */
  release(): void {
    this.child.stdin?.write('release\n');
  }

  /** Ends nginx at once. */
  end(): void {
    this.child.stdin?.end();
  }
}

/** A generation has ended when no process can write to its pipe any more. */
function scriptFor(descriptors: readonly number[]): string {
  const close = `exec ${descriptors.map((descriptor) => `${descriptor}<&-`).join(' ')}`;
  return `while read -r generation; do
  if [ "$generation" = release ]; then ${close}; continue; fi
  (cd "$generation" && exec "$0" -p . -e stderr -c ${files.configuration}) | { ${close}; cat; echo "$generation"; } &
done
trap '' TERM
kill -TERM 0
wait
rm -rf -- ./* "$1"`;
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
