import { once, setMaxListeners } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClusterAccess, streamOptionsOf } from '#client';
import { messageOfResponse, podUrl } from '#client/streams';
import { delay, errorMessage, formatTime, systemClock, UserError } from '#machinery';
import { streamLines } from '#host';
import { type Cluster, type ClusterOptions, withRunningProject } from './cluster';
import { type ProjectObjects } from './project-objects';
import { checkServiceNames, type ReplicaPod, replicaPods } from './replicas';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';

export interface LogsOptions extends ClusterOptions {
  readonly follow?: boolean;
  readonly tail?: number;
  /** Milliseconds since the epoch. */
  readonly since?: number;
  readonly timestamps?: boolean;
  readonly logPrefix: boolean;
}

const LAST_LINES_MS = 2000;
const NEW_CONTAINERS_POLL_MS = 1000;

/** Prints the logs of the services. With `--follow`, also of the containers that start later. */
export function logs(named: readonly string[], options: LogsOptions): Promise<void> {
  return withRunningProject(options, async (objects, { access }) => {
    await checkServiceNames(objects, named, options);
    const started = async (): Promise<ReplicaPod[]> => (await replicaPods(objects, named)).filter(containerIdOf);
    const first = await started();
    const printer = new LogPrinter(access, options, first);
    try {
      if (options.follow === true) await follow(printer, first, started);
      else for (const replica of first) await printer.print(replica, options.tail);
    } finally {
      printer.stop();
    }
  });
}

/** Prints the logs of the services' present containers to their end, while `work` runs. `work` must end these containers. */
export async function withLogs<T>(
  objects: ProjectObjects,
  { access }: Cluster,
  named: readonly string[],
  work: (endOfLog: (replica: ReplicaPod) => Promise<void>) => Promise<T>,
): Promise<T> {
  const replicas = (await replicaPods(objects, named)).filter(containerIdOf);
  const printer = new LogPrinter(access, { follow: true, logPrefix: true }, replicas);
  const printed = replicas.map((replica) =>
    printer.print(replica, undefined).catch((error) => console.error(errorMessage(error))),
  );
  // The log of a restarted container has no end yet.
  const endOfLog = (replica: ReplicaPod) =>
    Promise.race([
      printed[replicas.map(nameOf).indexOf(nameOf(replica))],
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

async function follow(printer: LogPrinter, first: ReplicaPod[], started: () => Promise<ReplicaPod[]>): Promise<void> {
  let known = new Set<string | undefined>();
  for (let replicas = first; !printer.isStopped; replicas = await started()) {
    for (const replica of replicas.filter((one) => !known.has(containerIdOf(one))))
      printer
        .print(replica, replicas === first ? printer.tail : undefined)
        .catch((error) => console.error(errorMessage(error)));
    known = new Set(replicas.map(containerIdOf));
    await delay(systemClock, NEW_CONTAINERS_POLL_MS);
  }
}

export class LogPrinter {
  private readonly abort = new AbortController();
  private readonly prefixWidth: number;

  constructor(
    private readonly access: ClusterAccess,
    private readonly options: Omit<LogsOptions, keyof ClusterOptions>,
    replicas: readonly ReplicaPod[],
  ) {
    this.prefixWidth = Math.max(0, ...replicas.map((replica) => nameOf(replica).length));
    // The reader has gone, as in `logs | head`.
    process.stdout.on('error', () => this.stop());
    setMaxListeners(0, this.abort.signal, process.stdout);
  }

  get tail(): number | undefined {
    return this.options.tail;
  }

  get isStopped(): boolean {
    return this.abort.signal.aborted;
  }

  stop(): void {
    this.abort.abort();
  }

  async print(replica: ReplicaPod, tail: number | undefined): Promise<void> {
    const { signal } = this.abort;
    const prefix = this.options.logPrefix ? `${nameOf(replica).padEnd(this.prefixWidth)}  | ` : '';
    try {
      const { get } = this.access.server.startsWith('https:') ? https : http;
      const request = get(this.urlOf(replica, tail), { ...(await streamOptionsOf(this.access)), signal });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      if (response.statusCode !== 200) throw new Error(messageOfResponse(await text(response)));
      for await (const line of streamLines(response))
        if (!process.stdout.write(`${prefix}${line}\n`)) await once(process.stdout, 'drain', { signal });
    } catch (error) {
      if (!this.isStopped) throw new UserError(`cannot read the log of ${nameOf(replica)}: ${errorMessage(error)}`);
    }
  }

  private urlOf({ pod }: ReplicaPod, tail: number | undefined): URL {
    const { follow: isFollowed, timestamps, since } = this.options;
    const url = podUrl(this.access, pod, 'log');
    const query = {
      container: pod.spec?.containers[0]?.name,
      follow: isFollowed,
      timestamps,
      tailLines: Number.isFinite(tail) ? tail : undefined,
      sinceTime: since === undefined ? undefined : formatTime(since),
    };
    for (const [name, value] of Object.entries(query))
      if (value !== undefined) url.searchParams.set(name, String(value));
    return url;
  }
}

function nameOf({ service, index }: ReplicaPod): string {
  return `${service}-${index}`;
}
