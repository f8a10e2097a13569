import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { type ClusterAccess, KubeconfigConnection, KubeconfigError, type ObjectClient } from '#client';
import { type AdministratorOptions, ask, dataDirectory, isLocalCluster, readCredentials, withCluster } from '#cluster';
import { ApiError, errorMessage, hasReason, systemClock, UserError } from '#machinery';
import { terminalText } from '#terminal';
import { defaultNamespace, type LogSelection, selectionOf, unmatchedName } from './log-selection';

/** As the log service serves it. */
interface LogEntry {
  readonly time: string;
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly message: string;
}

interface LogEntryList {
  readonly metadata: { readonly resourceVersion: string; readonly continue?: string };
  readonly items: readonly LogEntry[];
  readonly selectedContainers?: number;
}

interface LogsOptions extends AdministratorOptions, LogSelection {
  readonly access: ClusterAccess;
  readonly since?: string;
  readonly until?: string;
  readonly tail?: number;
  readonly follow: boolean;
  readonly timestamps: boolean;
  readonly output: 'text' | 'raw' | 'json';
}

const api = '/apis/logs.nestor.dev/v1alpha1';
const defaultTail = 100;
const pageSize = 5000;
const reconnectMs = 1000;
/** The first start creates the database. */
const startMs = 60_000;
const pollMs = 200;
const firstLinesMs = 2_000;

/** Prints lines that match a query, oldest first. */
export async function searchLogs(
  words: readonly string[],
  flags: Omit<LogsOptions, 'namespace' | 'access'> & { readonly namespace?: string },
): Promise<void> {
  // The reader, such as `head`, has seen enough.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1));
  const { query, ...names } = selectionOf(words, flags);
  const access = await readCredentials(flags);
  const options = {
    ...flags,
    ...names,
    access,
    namespace: flags.namespace ?? (await defaultNamespace(flags, access.server)),
  };
  if (isLocalCluster(options)) await startLocal(options);
  const version = await printStored(query, options);
  if (options.follow) await printNew(query, options, version);
}

/** Starts the log service of the local cluster if necessary, and waits for its API. It then also has what the containers wrote before. */
async function startLocal(options: LogsOptions): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  let hasStarted = false;
  await withCluster(options.access, async (client) => {
    for (const deadline = Date.now() + startMs; Date.now() < deadline; await sleep(pollMs)) {
      try {
        await client.raw({ method: 'GET', path: api });
        // The nodes begin to send lines.
        if (hasStarted) await sleep(firstLinesMs);
        return;
      } catch (error) {
        if (!isMissing(error)) throw error;
        // Another request would begin a new attempt, and hide why the last one has failed.
        const last = hasStarted ? await ask(directory.socket, 'report') : undefined;
        const report = last?.logsError === undefined ? await ask(directory.socket, 'logs') : last;
        hasStarted = true;
        // The cluster runs elsewhere, or its log service does.
        if (report === undefined) return;
        if (report.logsError !== undefined) throw new UserError(`the log service does not start: ${report.logsError}`);
      }
    }
  });
}

/** Whether there is no log service, or none that responds. Of the latter, the gateway says so in plain text. */
function isMissing(error: unknown): boolean {
  return error instanceof ApiError && (error.status.code === 404 || error.status.code === 503);
}

/** @returns the version from which new lines follow */
async function printStored(query: string, options: LogsOptions): Promise<string> {
  const { since, tail = since === undefined ? defaultTail : Infinity } = options;
  return withCluster(options.access, async (client) => {
    const list = async (parameters: Readonly<Record<string, string>>): Promise<LogEntryList> => {
      try {
        const path = pathOf(query, options, parameters);
        const page = (await client.raw({ method: 'GET', path })) as unknown as LogEntryList;
        if (page.selectedContainers === 0) await reportUnmatched(client, options);
        return page;
      } catch (error) {
        if (hasReason(error, 'NotFound'))
          throw new UserError('the cluster collects no logs: start it with nestor up --logs');
        if (hasReason(error, 'BadRequest', 'Forbidden')) throw new UserError(errorMessage(error));
        throw error;
      }
    };
    if (tail !== Infinity) return printLast(list, tail, options);
    let page = await list({ order: 'oldest-first', limit: String(pageSize) });
    const { resourceVersion } = page.metadata;
    for (;;) {
      await print(page.items, options);
      const { continue: token } = page.metadata;
      if (token === undefined) return resourceVersion;
      page = await list({ order: 'oldest-first', limit: String(pageSize), continue: token });
    }
  });
}

/** With --follow, the pod may be yet to come. */
async function reportUnmatched(client: ObjectClient, options: LogsOptions): Promise<void> {
  const message = await unmatchedName(client, options);
  if (message === undefined) return;
  if (!options.follow) throw new UserError(message);
  console.error(`nestor: waiting, because ${message}`);
}

async function printLast(
  list: (parameters: Readonly<Record<string, string>>) => Promise<LogEntryList>,
  count: number,
  options: LogsOptions,
): Promise<string> {
  const found: LogEntry[] = [];
  let page = await list({ limit: String(Math.max(1, Math.min(count, pageSize))) });
  const { resourceVersion } = page.metadata;
  for (;;) {
    found.push(...page.items);
    const { continue: token } = page.metadata;
    if (token === undefined || found.length >= count) break;
    page = await list({ limit: String(Math.min(count - found.length, pageSize)), continue: token });
  }
  await print(found.slice(0, count).reverse(), options);
  return resourceVersion;
}

async function printNew(query: string, options: LogsOptions, version: string): Promise<void> {
  const connection = new KubeconfigConnection(options.access, { userAgent: 'nestor/v1.36.2', clock: systemClock });
  for (let resourceVersion = version; ; await sleep(reconnectMs)) {
    try {
      const path = pathOf(query, options, { watch: 'true', resourceVersion });
      for await (const { type, object } of await connection.watch(path, new AbortController().signal)) {
        if (type === 'ADDED') await print([object as unknown as LogEntry], options);
        if (type === 'BOOKMARK') ({ resourceVersion } = (object as unknown as LogEntryList).metadata);
      }
    } catch (error) {
      // The connection is lost, for example because the cluster restarts.
      if (!(error instanceof ApiError || error instanceof KubeconfigError)) continue;
      await connection.close();
      throw new UserError(error.message, { cause: error });
    }
  }
}

function pathOf(query: string, options: LogsOptions, more: Readonly<Record<string, string>>): string {
  const { allNamespaces, namespace, selector: labelSelector, workload, pod, container, since, until } = options;
  const given = { query, labelSelector, workload, pod, container, since, until, ...more };
  const parameters = Object.entries(given).filter((entry): entry is [string, string] => entry[1] !== undefined);
  const where = allNamespaces ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${api}${where}/entries?${new URLSearchParams(parameters).toString()}`;
}

async function print(entries: readonly LogEntry[], options: LogsOptions): Promise<void> {
  if (entries.length === 0) return;
  const escape = process.stdout.isTTY ? terminalText : (text: string): string => text;
  const text = entries.map((entry) => `${escape(format(entry, options))}\n`).join('');
  if (!process.stdout.write(text)) await once(process.stdout, 'drain');
}

function format(entry: LogEntry, { output, timestamps, allNamespaces }: LogsOptions): string {
  if (output === 'json') return JSON.stringify(entry);
  const { time, namespace, pod, container, message } = entry;
  const origin = output === 'raw' ? [] : [...(allNamespaces ? [namespace] : []), pod, container];
  return [...(timestamps ? [time] : []), ...origin, message].join(' ');
}
