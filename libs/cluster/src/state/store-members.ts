import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock, UserError } from '#machinery';
import { SupervisedProcess } from '#host';

export interface LocalMember {
  readonly name: string;
  readonly directory: string;
  /** See `DiskReserve`. */
  readonly reserveFile?: string;
  readonly clientPort: number;
  readonly peerPort: number;
}

export interface StoreMembersOptions {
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

/** Runs the members of a store as child processes, and restarts them when they exit. They exit with this process. */
export class StoreMembers {
  private readonly processes: readonly SupervisedProcess[];

  /** @throws UserError if this build has no store */
  constructor(private readonly options: StoreMembersOptions) {
    const program = join(__dirname, '../../../../apps/store/main.js');
    if (!existsSync(program)) throw new UserError('this build does not include the store');
    const { members, output = 'inherit', say } = options;
    this.processes = members.map((member) => {
      const env = { ...process.env, ...this.environment(member) };
      return new SupervisedProcess({
        // A member exits when its IPC channel closes, so it never outlives this process.
        spawn: () => spawn(process.execPath, [program], { env, stdio: ['ignore', output, output, 'ipc'] }),
        onExit: (how, delayMs) =>
          say(`store member ${member.name} exited (${how}); restarting it in ${delayMs / 1_000} s`),
        backOff: { firstMs: 1_000, maxMs: 30_000 },
        // `nestor up` exits 10 s after it has begun to stop its store. A member that hangs must be killed by then, or it keeps its port.
        stopMs: 7_000,
        clock: systemClock,
      });
    });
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
