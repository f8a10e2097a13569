import { once } from 'node:events';
import { KubeconfigError, readContext } from '#client';
import { type AdministratorOptions, dataDirectory, isLocalCluster, readCredentials, withCluster } from '#cluster';
import {
  followEntries,
  type LogEntry,
  type LogListener,
  type LogSearch,
  parseSearch,
  readStoredEntries,
  startLocalLogService,
} from '#log-search';
import { terminalText, UserError } from '#machinery';

interface LogsOptions extends AdministratorOptions, Omit<LogSearch, 'query' | 'namespace'> {
  readonly namespace?: string;
  readonly follow: boolean;
  readonly timestamps: boolean;
  readonly output: 'text' | 'raw' | 'json';
}

/** Prints lines that match a query, oldest first. */
export async function searchLogs(words: readonly string[], flags: LogsOptions): Promise<void> {
  // The reader, such as `head`, has seen enough.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1));
  const access = await readCredentials(flags);
  const namespace = flags.namespace ?? (await defaultNamespace(flags, access.server));
  const search = { ...flags, ...parseSearch(words, flags), namespace };
  const listener: LogListener = {
    onEntries: (entries) => print(entries, flags),
    onUnmatched(message) {
      // With --follow, the pod may be yet to come.
      if (!flags.follow) throw new UserError(message);
      console.error(`nestor: waiting, because ${message}`);
    },
  };
  const version = await withCluster(access, async (client) => {
    if (isLocalCluster(flags)) await startLocalLogService(client, dataDirectory(flags.dataDir));
    return readStoredEntries(client, search, listener);
  });
  if (flags.follow) await followEntries(access, search, version, listener);
}

/** The namespace of the current context, if that context is for the cluster that the command uses. */
async function defaultNamespace(options: AdministratorOptions, server: string): Promise<string> {
  try {
    const context = await readContext({ kubeconfig: options.kubeconfig, context: options.context });
    return (context.server === server ? context.namespace : undefined) ?? 'default';
  } catch (error) {
    // The cluster of a data directory needs no configuration of kubectl.
    if (error instanceof KubeconfigError) return 'default';
    throw error;
  }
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
