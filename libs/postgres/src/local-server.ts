import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, existsSync } from 'node:fs';
import { chown, type FileHandle, mkdir, open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, delay, type Timer } from '#machinery';
import { type PostgresServer, type ServerAddress } from '#process';
import { ignoreMissing } from '#process/host';
import { type Logger, type RunningComponent } from '#telemetry';
import { type Account, chooseAccount } from './account';
import { PostgresError } from './postgres-error';
import { endOrphan, isReady } from './postmaster';
import { findPrograms, type Programs } from './programs';
import { databaseUser, hostAuthentication, serverArguments, userMap } from './server-configuration';

export interface LocalServerOptions {
  /** For the data, the socket and the log. Created on the first use. */
  readonly directory: string;
  /** Directory of `initdb` and `postgres`. Default: the PATH, then Debian's directories. */
  readonly programs?: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

const POLL_MS = 10;
/** Recovery after a crash may take a while. */
const START_MS = 120_000;
const RESTART_MS = 100;
const LONGEST_RESTART_MS = 10_000;
const STOP_MS = 20_000;
const MAX_LOG_BYTES = 10 << 20;
const PORT = 5432;

/**
 * A PostgreSQL server of the cluster's own, which only this machine's user can reach. It starts when its address is first needed, and
 * restarts after a crash. Ends a server that a killed process has left behind.
 */
export class LocalServer implements PostgresServer, RunningComponent {
  readonly name = 'postgres';
  private readonly data: string;
  private readonly sockets: string;
  private starting: Promise<ServerAddress> | undefined;
  private child: ChildProcess | undefined;
  private socketFolder: FileHandle | undefined;
  private restart: Timer | undefined;
  private restarting: Promise<void> | undefined;
  private pauseMs = RESTART_MS;
  private isStopping = false;

  constructor(private readonly options: LocalServerOptions) {
    this.data = join(options.directory, 'data');
    this.sockets = join(options.directory, 'socket');
  }

  address(): Promise<ServerAddress> {
    if (this.isStopping) return Promise.reject(new PostgresError('the PostgreSQL server is being stopped'));
    this.starting ??= this.start().catch((error: unknown) => {
      // The next call tries again, for example after the package has been installed.
      this.starting = undefined;
      throw error;
    });
    return this.starting;
  }

  async stop(): Promise<void> {
    this.isStopping = true;
    this.restart?.cancel();
    await this.starting?.catch(() => undefined);
    await endChild(this.child);
    await this.restarting;
    await this.socketFolder?.close();
    this.socketFolder = undefined;
  }

  private async start(): Promise<ServerAddress> {
    const { directory, clock } = this.options;
    if (process.platform !== 'linux')
      throw new PostgresError('Nestor starts PostgreSQL only on Linux; name an existing server with DATABASE_URL');
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const account = await chooseAccount(this.data);
    const programs = await findPrograms(this.options.programs, await majorOf(this.data));
    if ((await majorOf(this.data)) === undefined) await this.initialize(programs, account);
    await endOrphan(this.data, clock);
    await makeFolder(this.sockets, account);
    await writeFile(join(this.data, 'pg_hba.conf'), hostAuthentication);
    await writeFile(join(this.data, 'pg_ident.conf'), userMap(account.client));
    this.socketFolder ??= await openFolder(this.sockets);
    await this.run(programs, account, clock.monotonic() + START_MS);
    // The path of a socket has at most 107 bytes. This one is short wherever the data directory is.
    return {
      host: `/proc/self/fd/${this.socketFolder.fd}`,
      port: PORT,
      username: databaseUser,
      database: 'postgres',
    };
  }

  /** Creates the data in a draft, so that data that exists is complete. */
  private async initialize(programs: Programs, account: Account): Promise<void> {
    const draft = `${this.data}.draft`;
    await rm(draft, { recursive: true, force: true });
    await makeFolder(draft, account);
    const folder = await openFolder(draft);
    try {
      const options = [
        '--username',
        databaseUser,
        '--auth=peer',
        '--encoding=UTF8',
        '--locale=C',
        '--lc-ctype=C.UTF-8',
      ];
      const child = this.spawn(programs, account, 'initdb', options, [folder.fd], 'pipe');
      let output = '';
      child.stderr?.on('data', (chunk: Buffer) => (output += chunk.toString()));
      const code = await exitOf(child);
      if (code !== 0)
        throw new PostgresError(`initdb cannot create ${this.data}: ${output.trim() || `exit code ${code}`}`);
    } finally {
      await folder.close();
    }
    await rename(draft, this.data);
  }

  /** Starts the server, and resolves when it accepts connections. */
  private async run(programs: Programs, account: Account, deadline: number): Promise<void> {
    const { clock, directory } = this.options;
    const logFile = join(directory, 'postgres.log');
    for (;;) {
      const [folder, log] = await Promise.all([openFolder(this.data), openLog(logFile)]);
      const folders = [folder.fd, this.socketFolder?.fd ?? -1];
      const options = ['-k', '/proc/self/fd/4', ...serverArguments];
      let child: ChildProcess;
      let hasEnded = false;
      try {
        // `stop` ends the last child, so there must be none after it.
        if (this.isStopping) throw new PostgresError('the PostgreSQL server is being stopped');
        child = this.spawn(programs, account, 'postgres', options, folders, log.fd);
        this.child = child;
        // Before the next `await`, during which the child may already end.
        void exitOf(child)
          .catch(() => undefined)
          .then(() => (hasEnded = true));
      } finally {
        await Promise.all([folder.close(), log.close()]);
      }
      while (!hasEnded && clock.monotonic() < deadline && !(await isReady(this.data, child.pid))) {
        await delay(clock, POLL_MS);
      }
      if (!hasEnded && clock.monotonic() < deadline) {
        child.once('exit', (code, signal) => this.ended(programs, account, signal ?? `exit code ${code}`));
        return;
      }
      // Processes of a killed server may hold its memory for a moment.
      if (this.isStopping || clock.monotonic() + LONGEST_RESTART_MS > deadline || !(await isStillInUse(logFile))) {
        await endChild(child);
        throw new PostgresError(`PostgreSQL does not start; look at ${logFile}`);
      }
      await delay(clock, RESTART_MS);
    }
  }

  private ended(programs: Programs, account: Account, how: string): void {
    if (this.isStopping) return;
    const { clock, logger } = this.options;
    logger.warn({ how }, 'the PostgreSQL server has ended; restarting it');
    this.restart = clock.setTimer(this.pauseMs, () => {
      this.restarting = this.run(programs, account, clock.monotonic() + START_MS).then(
        () => void (this.pauseMs = RESTART_MS),
        (error: unknown) => {
          if (this.isStopping) return;
          logger.error({ err: error }, 'cannot restart the PostgreSQL server');
          this.pauseMs = Math.min(LONGEST_RESTART_MS, this.pauseMs * 2);
          this.ended(programs, account, 'failed restart');
        },
      );
    });
  }

  /**
   * Runs a program with its data at file descriptor 3. As root the server has another user, who cannot enter the directories above the
   * data, for example /root.
   */
  private spawn(
    { directory }: Programs,
    { ids, wrapper }: Account,
    program: 'initdb' | 'postgres',
    options: readonly string[],
    folders: readonly number[],
    errors: number | 'pipe',
  ): ChildProcess {
    const command = [...wrapper, join(directory, program), '-D', '/proc/self/fd/3', ...options];
    return spawn(command[0] ?? '', command.slice(1), {
      ...ids,
      cwd: '/',
      env: { PATH: process.env['PATH'], LC_ALL: 'C', TZ: 'UTC' },
      stdio: ['ignore', 'ignore', errors, ...folders],
      // Ctrl-C in a terminal is for the cluster, which stops its services first.
      detached: true,
    });
  }
}

/** Ends the server of a directory whose process was killed. For use when no `LocalServer` runs there. @throws PostgresError */
export async function endLocalServer(directory: string, clock: Clock): Promise<void> {
  const data = join(directory, 'data');
  if (existsSync(data)) await endOrphan(data, clock);
}

/** Major version of the data. Undefined if there is none. */
async function majorOf(data: string): Promise<number | undefined> {
  const text = await readFile(join(data, 'PG_VERSION'), 'utf8').catch(ignoreMissing);
  return text === undefined ? undefined : Number.parseInt(text, 10);
}

async function makeFolder(path: string, { ids }: Account): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 });
  if (ids !== undefined) await chown(path, ids.uid, ids.gid);
}

function openFolder(path: string): Promise<FileHandle> {
  return open(path, constants.O_RDONLY | constants.O_DIRECTORY);
}

async function openLog(path: string): Promise<FileHandle> {
  const log = await open(path, 'a', 0o600);
  if ((await log.stat()).size > MAX_LOG_BYTES) await log.truncate();
  return log;
}

async function isStillInUse(logFile: string): Promise<boolean> {
  const lines = (await readFile(logFile, 'utf8')).trimEnd().split('\n');
  return lines.slice(-3).some((line) => line.includes('still in use'));
}

async function exitOf(child: ChildProcess): Promise<number | null> {
  const [code] = (await once(child, 'exit')) as [number | null];
  return code;
}

/** SIGINT is PostgreSQL's fast shutdown. */
async function endChild(child: ChildProcess | undefined): Promise<void> {
  if (child?.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  const exit = once(child, 'exit');
  const limit = setTimeout(() => child.kill('SIGQUIT'), STOP_MS);
  child.kill('SIGINT');
  await exit;
  clearTimeout(limit);
}
