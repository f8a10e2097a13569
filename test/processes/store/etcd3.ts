import { Etcd3, type IOptions } from 'etcd3';

/** Fields whose values differ between servers. */
const SERVER_SPECIFIC = /^(ID|lease|leader|raftTerm|raftIndex|raftAppliedIndex|dbSize|dbSizeInUse)$/;
/** Matches versions of servers. Versions of keys are single numbers. */
const VERSION = /^\d+\.\d+\.\d+$/;

/**
 * Makes a response comparable: bytes become text, headers keep only the revision, and of server-specific fields only their
 * presence counts.
 */
export function plain(response: unknown): unknown {
  const text = JSON.stringify(response ?? null, (key, value: unknown) => {
    // etcd 3.4 omits the header of responses to alarm requests and of fragments.
    if (key === 'header') return { revision: (value as { revision: string } | null)?.revision };
    const bytes = value as { type?: string; data?: number[] } | null;
    if (bytes?.type === 'Buffer' && bytes.data !== undefined) return Buffer.from(bytes.data).toString('latin1');
    if (SERVER_SPECIFIC.test(key)) return isZero(value) ? undefined : '<given>';
    return typeof value === 'string' && VERSION.test(value) ? '<version>' : value;
  });
  return JSON.parse(text) as unknown;
}

function isZero(value: unknown): boolean {
  return (
    value === '0' || value === 0 || value === false || value === '' || (Array.isArray(value) && value.length === 0)
  );
}

/** The comparable result of a request, or the type and message of the client's error. */
export async function outcomeOf(response: unknown): Promise<unknown> {
  try {
    return plain(await response);
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    return `${error.constructor.name}: ${error.message}`;
  }
}

/** Runs the requests in order, and returns each result with its name. */
export async function outcomesOf(questions: Readonly<Record<string, () => unknown>>): Promise<unknown> {
  const all: [string, unknown][] = [];
  for (const [name, ask] of Object.entries(questions)) all.push([name, await outcomeOf(ask())]);
  return all;
}

/** @param host `host:port` */
export async function withEtcd3<T>(
  host: string,
  work: (client: Etcd3) => Promise<T>,
  options: Omit<IOptions, 'hosts'> = {},
): Promise<T> {
  const client = new Etcd3({ hosts: `http://${host}`, ...options });
  try {
    return await work(client);
  } finally {
    client.close();
  }
}
