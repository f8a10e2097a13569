import { type Clock, getOrCreate } from '#machinery';
import { type Handler, refusedBy } from '../handler';
import { type Upstream } from '../upstream';
import { type Query } from '../wire/query';

export interface ForwardOptions {
  /** In order of preference. Called for every query, since a laptop's name servers change. */
  readonly upstreams: () => Promise<readonly Upstream[]>;
  readonly clock: Clock;
  /** Limit for concurrent exchanges with upstream servers. Each uses a socket. */
  readonly maxExchanges: number;
  /** Limit for queries that wait for an exchange. */
  readonly maxWaiting: number;
  /** The same limit for one client. */
  readonly maxWaitingPerSource: number;
}

/** How long a server that did not respond is tried last. */
const AVOIDED_MS = 5_000;
/** resolv.conf has at most three servers at a time; additional entries are of servers that are no longer in it. */
const MAX_REMEMBERED = 16;

/**
 * Forwards queries to the host's name servers, one after the other. Identical concurrent queries share one exchange. In a forwarding loop (an
 * upstream server that forwards to us) the repeated query therefore joins the first exchange, which ends with its timeout. Queries beyond the
 * limits get REFUSED (CoreDNS: `max_concurrent`); queries for the zone never get here.
 */
export function forward(options: ForwardOptions): Handler {
  const { upstreams, clock, maxExchanges } = options;
  const exchanges = new Map<string, Promise<Buffer>>();
  const waiting = new Waiting(options);
  /** By server: the time until which it is tried last. */
  const avoided = new Map<string, number>();

  const avoid = (name: string): void => {
    avoided.delete(name);
    avoided.set(name, clock.monotonic() + AVOIDED_MS);
    const [oldest] = avoided.keys();
    if (avoided.size > MAX_REMEMBERED && oldest !== undefined) avoided.delete(oldest);
  };
  const inOrder = (all: readonly Upstream[]): Upstream[] => {
    const now = clock.monotonic();
    const isAvoided = ({ name }: Upstream): boolean => (avoided.get(name) ?? -Infinity) > now;
    return [...all.filter((one) => !isAvoided(one)), ...all.filter(isAvoided)];
  };
  const ask = async (message: Buffer, transport: 'udp' | 'tcp'): Promise<Buffer> => {
    let failure: unknown = new Error('no upstream name servers');
    for (const upstream of inOrder(await upstreams())) {
      try {
        return await upstream.exchange(message, transport);
      } catch (error) {
        avoid(upstream.name);
        failure = error;
      }
    }
    throw failure;
  };

  return async ({ query, transport, source }) => {
    const key = `${transport} ${keyOf(query)}`;
    const isShared = exchanges.has(key);
    if ((!isShared && exchanges.size >= maxExchanges) || !waiting.enter(source)) return refusedBy('forward');
    try {
      const pending = getOrCreate(exchanges, key, () =>
        ask(query.message, transport).finally(() => exchanges.delete(key)),
      );
      const message = Buffer.from(await pending);
      message.writeUInt16BE(query.id, 0);
      query.question.copy(message, 12);
      return { by: 'forward', kind: 'message', message, rcode: message.readUInt16BE(2) & 15 };
    } finally {
      waiting.leave(source);
    }
  };
}

/** Counts waiting queries, in total and by client. */
class Waiting {
  private readonly bySource = new Map<string, number>();
  private total = 0;

  constructor(private readonly limits: Pick<ForwardOptions, 'maxWaiting' | 'maxWaitingPerSource'>) {}

  /** @returns false if a limit is reached */
  enter(source: string): boolean {
    const own = this.bySource.get(source) ?? 0;
    if (this.total >= this.limits.maxWaiting || own >= this.limits.maxWaitingPerSource) return false;
    this.total++;
    this.bySource.set(source, own + 1);
    return true;
  }

  leave(source: string): void {
    const left = (this.bySource.get(source) ?? 1) - 1;
    this.total--;
    if (left > 0) this.bySource.set(source, left);
    else this.bySource.delete(source);
  }
}

/** Identifies a query regardless of its id and of the name's case, which forwarders may change. */
function keyOf({ message, name, question }: Query): string {
  const typeClassAndRest = message.toString('latin1', 12 + question.length - 4);
  return `${message.toString('latin1', 2, 12)}${name} ${typeClassAndRest}`;
}
