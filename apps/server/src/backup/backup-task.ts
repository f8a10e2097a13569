import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { runSubcommand } from '#cluster';
import { delay, errorMessage, systemClock } from '#machinery';
import { UserError } from '#terminal';
import { readLocalServer } from '../machine/local-server';
import { type RunningTask, type Server, type ServerTask, type StatusSection } from '../machine/server-task';
import { lockHolder } from '../machine/store-lock';
import { administratorTls, NoResponseError } from '../machine/supervisor-client';
import { listBackups } from './backup-catalog';
import { describeState, dueAt, readState, scheduleOf } from './backup-state';
import { listClusterVolumes } from './cluster-volumes';
import { locationOptionsOf, withLocation } from './open-location';
import { awaitedMachines, expectVolumes, holderRequests, type Receiver, receiveVolumes } from './restored-volumes';
import { streamFromCommand } from './volume-command';

const CHECK_MS = 10_000;

/** Starts scheduled backups, sends this server's volumes to the one that takes a backup, and hands over restored volumes. */
export const backupTask: ServerTask = { name: 'backup', start: (server) => new BackupTask(server).start() };

/** Backups run in child processes, so that their memory is returned. */
class BackupTask {
  /** The servers that may still hold restored volumes of this one, by address, with the problem of the last attempt. */
  private readonly holders = new Map<string, string | undefined>();

  constructor(private readonly server: Server) {}

  async start(): Promise<RunningTask> {
    const { server } = this;
    const { directory, logger } = server;
    for (const { address } of server.servers.current().slice(1)) this.holders.set(address, undefined);
    if (!existsSync(directory.store) && this.holders.size > 0) await this.expectVolumes();
    const loops = Promise.all([this.repeat(() => this.receive()), this.repeat(() => this.backUpIfDue())]);
    const held = holderRequests(directory);
    return {
      stop: async () => void (await loops),
      status: () => this.status(),
      requests: {
        list: async (_: unknown, signal) =>
          withLocation({ ...locationOptionsOf(await readLocalServer(directory.root)), signal }, (location) =>
            listBackups(location, (message) => logger.warn(message)),
          ),
        volumes: (claims: unknown, signal) =>
          streamFromCommand(directory, ['server', 'backup', 'volumes'], claims, logger, signal),
      },
      nodeRequests: {
        bound: async ({ node }) => (await listClusterVolumes(server)).filter((volume) => volume.node === node),
        held: ({ node }) => held.list(node),
        'held-data': ({ node, name }) => Readable.from(held.pack(node, String(name))),
        release: ({ node }) => held.release(node),
      },
    };
  }

  private async repeat(work: () => Promise<void>): Promise<void> {
    const { signal, logger } = this.server;
    let reported = '';
    while (!signal.aborted) {
      const problem = await work().then(() => '', errorMessage);
      if (problem !== '' && problem !== reported && !signal.aborted) logger.warn(`backups: ${problem}`);
      reported = problem;
      // Rejects only if the signal aborts, which ends the loop.
      await delay(systemClock, CHECK_MS, signal).catch(() => undefined);
    }
  }

  private async backUpIfDue(): Promise<void> {
    const { server } = this;
    const schedule = await scheduleOf(await readLocalServer(server.directory.root));
    if (schedule === undefined) return;
    const { state, isRunning } = await this.readStore();
    if (isRunning || dueAt(schedule, state) > systemClock.now()) return;
    // A restart would interrupt it.
    if ((await server.withStore((store) => lockHolder(store, server, 'upgrade'))) !== undefined) return;
    const stdout = new PassThrough().resume();
    await runSubcommand(server.directory, ['server', 'backup', 'scheduled'], { stdout, signal: server.signal });
  }

  private async receive(): Promise<void> {
    const { server, holders } = this;
    for (const holder of holders.keys()) {
      try {
        if (server.servers.current().some(({ address }) => address === holder))
          await receiveVolumes(this.receiver(), holder);
        holders.delete(holder);
      } catch (error) {
        // The status reports a server that is down anyway.
        holders.set(holder, error instanceof NoResponseError ? undefined : errorMessage(error));
      }
    }
  }

  /** For the first start of a server. @throws UserError if no other server responds: its pods could get empty volumes */
  private async expectVolumes(): Promise<void> {
    const problems: string[] = [];
    for (const server of this.holders.keys()) {
      try {
        await expectVolumes(this.receiver(), server);
        return;
      } catch (error) {
        problems.push(errorMessage(error));
      }
    }
    throw new UserError(`cannot ask the other servers which volumes are bound to this one: ${problems.join('; ')}`);
  }

  private receiver(): Receiver {
    const { directory, self, logger, signal } = this.server;
    const received = join(directory.server, 'received-volumes');
    return { tls: administratorTls(directory), name: self.name, nodes: directory.nodes, received, logger, signal };
  }

  private async status(): Promise<StatusSection> {
    const { directory } = this.server;
    const schedule = await scheduleOf(await readLocalServer(directory.root));
    const { state, isRunning } = await this.readStore();
    const { lines, problems, details } = describeState(state, schedule, isRunning, systemClock.now());
    const awaited = (await awaitedMachines(directory)).map(
      (name) => `restored volumes wait for the machine ${name}; join it with --node-name ${name}`,
    );
    const failures = [...this.holders].flatMap(([holder, problem]) =>
      problem === undefined ? [] : `cannot receive restored volumes from ${holder}: ${problem}`,
    );
    return { lines: [...lines, ...awaited], problems: [...problems, ...failures], details };
  }

  private readStore() {
    const { server } = this;
    return server.withStore(async (store) => {
      // A backup may begin or end between the reads.
      const wasRunning = (await lockHolder(store, server, 'backup')) !== undefined;
      const state = await readState(store, server);
      return { state, isRunning: wasRunning || (await lockHolder(store, server, 'backup')) !== undefined };
    });
  }
}
