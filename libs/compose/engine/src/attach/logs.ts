import { once, setMaxListeners } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { streamOptionsOf } from '#client';
import { messageOfResponse, podUrl } from '#client/streams';
import { labelValue } from '#compose';
import { streamLines } from '#host';
import { delay, errorMessage, formatTime, terminalLogLine, UserError } from '#machinery';
import { checkServiceNames, type ReplicaPod, replicaPods } from '../state/replicas';
import { type Session } from '../state/session';

export interface LogsOptions {
  readonly follow?: boolean;
  readonly tail?: number;
  /** Milliseconds since the epoch. */
  readonly since?: number;
  readonly timestamps?: boolean;
  readonly logPrefix: boolean;
  /** Prints a JSON object for each line. */
  readonly output?: 'json';
}

type LogQuery = Partial<Record<'follow' | 'previous', boolean>>;

/** How many replicas have open requests. A log that awaits its turn takes only the buffers of its connection. */
const OPEN_REPLICAS = 16;
const LAST_LINES_MS = 2000;
const NEW_CONTAINERS_POLL_MS = 1000;

/** Writes the logs of the services to the reporter's `stdout`. With `follow`, also of later containers, until that stream fails. */
export async function copyLogs(session: Session, named: readonly string[], options: LogsOptions): Promise<void> {
  const { objects, reporter } = session;
  const listStarted = async (): Promise<ReplicaPod[]> => (await replicaPods(objects, named)).filter(containerIdOf);
  let replicas = await listStarted();
  // A service that has started needs no check, which would list the pods again.
  const unseen = named.filter((name) => !replicas.some(({ service }) => service === labelValue(name)));
  await checkServiceNames(session, unseen);
  const printer = new LogPrinter(session, options, replicas);
  let { tail } = options;
  let known = new Set<string | undefined>();
  try {
    if (options.follow !== true) await printer.printInOrder(replicas, tail);
    while (options.follow === true && !printer.isStopped) {
      for (const replica of replicas.filter((one) => !known.has(containerIdOf(one))))
        printer.printWithCrash(replica, tail, known).catch((error) => reporter.sayProblem(errorMessage(error)));
      known = new Set(replicas.map(containerIdOf));
      // The log of a container that starts later is printed in full.
      tail = undefined;
      await delay(objects.clock, NEW_CONTAINERS_POLL_MS);
      replicas = await listStarted();
    }
  } finally {
    printer.stop();
  }
}

/** Prints the logs of the services' present containers to their end, while `work` runs. `work` must end these containers. */
export async function withLogs<T>(
  session: Session,
  named: readonly string[],
  work: (endOfLog: (replica: ReplicaPod) => Promise<void>) => Promise<T>,
): Promise<T> {
  const replicas = (await replicaPods(session.objects, named)).filter(containerIdOf);
  const printer = new LogPrinter(session, { follow: true, logPrefix: true }, replicas);
  const printed = replicas.map((replica) =>
    printer.print(replica, undefined).catch((error) => session.reporter.sayProblem(errorMessage(error))),
  );
  // The log of a restarted container has no end yet.
  const endOfLog = (replica: ReplicaPod) =>
    Promise.race([
      printed[replicas.map(replicaName).indexOf(replicaName(replica))],
      sleep(LAST_LINES_MS, undefined, { ref: false }),
    ]);
  try {
    return (await Promise.all([work(endOfLog), Promise.all(printed)]))[0];
  } finally {
    printer.stop();
  }
}

/** Of the container whose log the API serves. */
function containerIdOf({ pod }: ReplicaPod): string | undefined {
  const [status] = pod.status?.containerStatuses ?? [];
  return status?.state?.waiting === undefined ? status?.containerID : status.lastState?.terminated?.containerID;
}

export class LogPrinter {
  private readonly abort = new AbortController();
  private readonly prefixWidth: number;

  constructor(
    private readonly session: Session,
    private readonly options: LogsOptions,
    replicas: readonly ReplicaPod[],
  ) {
    this.prefixWidth = Math.max(0, ...replicas.map((replica) => replicaName(replica).length));
    // The reader has gone, as in `logs | head`.
    session.reporter.stdout.on('error', () => this.stop());
    setMaxListeners(0, this.abort.signal, session.reporter.stdout);
  }

  get isStopped(): boolean {
    return this.abort.signal.aborted;
  }

  stop(): void {
    this.abort.abort();
  }

  /** Prints one log after the other, up to the first failure. Requests them ahead, because each request takes three round trips. */
  async printInOrder(replicas: readonly ReplicaPod[], tail: number | undefined): Promise<void> {
    const open: Promise<void>[] = [];
    for (const replica of replicas) {
      if (open.length === OPEN_REPLICAS) await open.shift();
      const printing = this.printWithCrash(replica, tail, new Set(), open.at(-1));
      // Each log fails with its predecessor, so the error reaches the log that is awaited.
      printing.catch(() => undefined);
      open.push(printing);
    }
    await open.at(-1);
  }

  /**
   * Starts with the container before the last restart, unless its ID is among `printed`. Nodes keep no older ones.
   * @param turn nothing is printed before it resolves. If it rejects, so does this call
   */
  printWithCrash(
    replica: ReplicaPod,
    tail: number | undefined,
    printed: ReadonlySet<unknown>,
    turn?: Promise<void>,
  ): Promise<void> {
    const crashed = replica.pod.status?.containerStatuses?.[0]?.lastState?.terminated?.containerID;
    const hasNewCrash = crashed !== undefined && crashed !== containerIdOf(replica) && !printed.has(crashed);
    return this.print(replica, tail, {}, hasNewCrash ? this.printCrash(replica, tail, turn) : turn);
  }

  private async printCrash(replica: ReplicaPod, tail: number | undefined, turn?: Promise<void>): Promise<void> {
    let remaining = tail ?? Infinity;
    if (remaining < Infinity) {
      await this.read(replica, tail, { follow: false }, () => remaining--).catch(async (error: unknown) => {
        await turn;
        throw error;
      });
    }
    try {
      await this.print(replica, Math.max(0, remaining), { previous: true, follow: false }, turn);
    } catch (error) {
      await turn;
      this.session.reporter.sayProblem(`Note: ${errorMessage(error)}`);
    }
  }

  async print(
    replica: ReplicaPod,
    tail: number | undefined,
    overrides: LogQuery = {},
    turn?: Promise<void>,
  ): Promise<void> {
    const { stdout } = this.session.reporter;
    const prefix = this.options.logPrefix ? `${replicaName(replica).padEnd(this.prefixWidth)}  | ` : '';
    // A file or a pipe gets the log as it is.
    const isTerminal = 'isTTY' in stdout && stdout.isTTY === true;
    const write = async (line: string): Promise<void> => {
      const formatted = this.options.output === 'json' ? formatJsonLine(replica, line) : `${prefix}${line}`;
      const shown = isTerminal ? terminalLogLine(formatted) : formatted;
      if (!stdout.write(`${shown}\n`)) await once(stdout, 'drain', { signal: this.abort.signal });
    };
    await this.read(replica, tail, overrides, write, turn);
  }

  private async read(
    replica: ReplicaPod,
    tail: number | undefined,
    overrides: LogQuery,
    use: (line: string) => unknown,
    turn?: Promise<void>,
  ) {
    const opening = this.open(this.urlOf(replica, tail, overrides));
    // A failed request is reported in its turn, after the logs before it.
    opening.catch(() => undefined);
    await turn;
    try {
      const response = await opening;
      // A stream that has failed while it waited emits no more events.
      if (response.destroyed) throw response.errored ?? new Error('the connection was closed');
      for await (const line of streamLines(response)) await use(line);
    } catch (error) {
      if (!this.isStopped)
        throw new UserError(`cannot read the log of ${replicaName(replica)}: ${errorMessage(error)}`);
    }
  }

  private async open(url: URL): Promise<IncomingMessage> {
    const { access } = this.session.cluster;
    const { get } = access.server.startsWith('https:') ? https : http;
    const request = get(url, { ...(await streamOptionsOf(access)), signal: this.abort.signal });
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    if (response.statusCode !== 200) throw new Error(messageOfResponse(await text(response)));
    return response;
  }

  private urlOf({ pod }: ReplicaPod, tail: number | undefined, overrides: LogQuery): URL {
    const { follow: isFollowed, timestamps, since, output } = this.options;
    const url = podUrl(this.session.cluster.access, pod, 'log');
    const query = {
      container: pod.spec?.containers[0]?.name,
      follow: isFollowed,
      timestamps: output === 'json' || timestamps,
      tailLines: Number.isFinite(tail) ? tail : undefined,
      sinceTime: since === undefined ? undefined : formatTime(since),
      ...overrides,
    };
    for (const [name, value] of Object.entries(query))
      if (value !== undefined) url.searchParams.set(name, String(value));
    return url;
  }
}

function replicaName({ service, index }: ReplicaPod): string {
  return `${service}-${index}`;
}

/** @param line begins with its time */
function formatJsonLine({ service, index, pod }: ReplicaPod, line: string): string {
  const [time = ''] = line.split(' ', 1);
  return JSON.stringify({ time, service, index, pod: pod.metadata?.name, text: line.slice(time.length + 1) });
}
