import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { UserError } from '#terminal';

/** A store member on this machine. */
export interface LocalMember {
  readonly name: string;
  readonly directory: string;
  /** See `DiskReserve`. */
  readonly reserveFile?: string;
  readonly clientPort: number;
  readonly peerPort: number;
}

export interface StoreMembersOptions {
  /** All members of the store. */
  readonly members: readonly LocalMember[];
  /** TLS files for clients and peers. Without them the members use plain HTTP, which is only for experiments. */
  readonly tls?: { readonly caFile: string; readonly certFile: string; readonly keyFile: string };
  /** Additional environment variables for each member. */
  readonly environment?: Readonly<Record<string, string>>;
  /** Destination of the members' logs: a file descriptor, or the output of this process (default). */
  readonly output?: number | 'inherit';
  /** Called with a message when a member exits unexpectedly. */
  readonly say: (line: string) => void;
}

/** Delay before a member is restarted. It doubles up to the maximum, and resets when a member has run for `LASTING_MS`. */
const RESTART_MS = 1_000;
const LONGEST_RESTART_MS = 30_000;
const LASTING_MS = 60_000;
/** Time limit for a clean stop, before SIGKILL. */
const STOP_MS = 20_000;

/** Runs the members of a store as child processes, and restarts them when they exit. They exit with this process. */
export class StoreMembers {
  private readonly processes: readonly MemberProcess[];

  /** @throws UserError if this build has no store */
  constructor(private readonly options: StoreMembersOptions) {
    const program = join(__dirname, '../../../../apps/store/main.js');
    if (!existsSync(program)) throw new UserError('this build does not include the store');
    this.processes = options.members.map(
      (member) =>
        new MemberProcess(member.name, program, this.environment(member), options.output ?? 'inherit', options.say),
    );
  }

  /** Client URL of each member. */
  get endpoints(): readonly string[] {
    return this.options.members.map(({ clientPort }) => `${this.scheme}://127.0.0.1:${clientPort}`);
  }

  start(): void {
    for (const child of this.processes) child.start();
  }

  async stop(): Promise<void> {
    await Promise.all(this.processes.map((child) => child.stop()));
  }

  private get scheme(): 'http' | 'https' {
    return this.options.tls === undefined ? 'http' : 'https';
  }

  private environment({ name, directory, reserveFile, clientPort, peerPort }: LocalMember): Record<string, string> {
    const { members, tls, environment } = this.options;
    const peerUrl = (member: LocalMember): string => `${this.scheme}://127.0.0.1:${member.peerPort}`;
    return {
      STORE_NAME: name,
      STORE_DATA_DIR: directory,
      ...(reserveFile === undefined ? {} : { STORE_RESERVE_FILE: reserveFile }),
      LISTEN_ADDRESS: `127.0.0.1:${clientPort}`,
      STORE_CLIENT_URLS: `${this.scheme}://127.0.0.1:${clientPort}`,
      STORE_PEER_LISTEN_ADDRESS: `127.0.0.1:${peerPort}`,
      STORE_INITIAL_CLUSTER: members.map((member) => `${member.name}=${peerUrl(member)}`).join(','),
      ...(tls === undefined
        ? {}
        : {
            SERVING_CERT_FILE: tls.certFile,
            SERVING_KEY_FILE: tls.keyFile,
            CLIENT_CA_FILE: tls.caFile,
            PEER_CERT_FILE: tls.certFile,
            PEER_KEY_FILE: tls.keyFile,
            PEER_CA_FILE: tls.caFile,
          }),
      ...environment,
    };
  }
}

/** Runs a store member, and restarts it with exponential backoff. */
class MemberProcess {
  private child: ChildProcess | undefined;
  private startedAt = 0;
  private pauseMs = RESTART_MS;
  private restart: NodeJS.Timeout | undefined;
  private isStopping = false;

  constructor(
    private readonly name: string,
    private readonly program: string,
    private readonly environment: Record<string, string>,
    private readonly output: number | 'inherit',
    private readonly say: (line: string) => void,
  ) {}

  start(): void {
    this.startedAt = Date.now();
    const { output } = this;
    this.child = spawn(process.execPath, [this.program], {
      env: { ...process.env, ...this.environment },
      // A member exits when its IPC channel closes, so it never outlives this process.
      stdio: ['ignore', output, output, 'ipc'],
    });
    this.child.once('error', (error) => this.say(`${this.name}: ${error.message}`));
    this.child.once('exit', (code, signal) => this.ended(signal ?? `exit code ${code}`));
  }

  async stop(): Promise<void> {
    this.isStopping = true;
    clearTimeout(this.restart);
    const { child } = this;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const exit = once(child, 'exit');
    const limit = setTimeout(() => child.kill('SIGKILL'), STOP_MS);
    child.kill('SIGTERM');
    await exit;
    clearTimeout(limit);
  }

  private ended(how: string): void {
    if (this.isStopping) return;
    if (Date.now() - this.startedAt > LASTING_MS) this.pauseMs = RESTART_MS;
    this.say(`store member ${this.name} exited (${how}); restarting it in ${this.pauseMs / 1_000} s`);
    this.restart = setTimeout(() => this.start(), this.pauseMs);
    this.pauseMs = Math.min(LONGEST_RESTART_MS, this.pauseMs * 2);
  }
}
