import { type Clock, jsonEquals, scaleTimeout, Semaphore, type Timer } from '#machinery';
import { type Logger } from '#telemetry';
import { tryConnect } from './try-connect';

export interface UnreachablePeersOptions {
  /** The revision of an informer. In a cluster of servers, the renewals of Leases raise it in each period. */
  readonly revision: () => number;
  /** A TCP port for each address to check. A peer that refuses the connection is reachable. */
  readonly peers: () => ReadonlyMap<string, number>;
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly random: () => number;
  readonly logger: Logger;
  readonly connect?: typeof tryConnect;
}

const PERIOD_MS = scaleTimeout(5_000);
/** Long enough for one retransmission of the SYN. */
const CONNECT_MS = scaleTimeout(1_500);
const CONCURRENT_CONNECTIONS = 128;
/** A period checks this many reachable peers, and as many unreachable ones. Otherwise traffic would grow with the square of the nodes. */
const PEERS_PER_PERIOD = 128;
/** When the API is back, controllers need this long at most to remove the endpoints of lost machines. */
const HANDOVER_MS = scaleTimeout(60_000);

/**
 * Finds lost machines and pods while the control plane is down, because no controller removes their endpoints then. It sends nothing
 * while the control plane works.
 */
export class UnreachablePeers {
  addresses: ReadonlySet<string> = new Set();
  private revision = 0;
  /** The order of the checks: a random number below 1 at first, so that machines begin with different peers; then the time of the last check. */
  private turns = new Map<string, number>();
  private stalledAt = -Infinity;
  private timer: Timer;
  private isStopped = false;

  constructor(private readonly options: UnreachablePeersOptions) {
    this.timer = this.schedule();
  }

  stop(): void {
    this.isStopped = true;
    this.timer.cancel();
  }

  private schedule(): Timer {
    const { clock, logger } = this.options;
    return clock.setTimer(PERIOD_MS, () => {
      void this.check()
        .catch((error: unknown) => logger.warn({ err: error }, 'cannot check which endpoints are reachable'))
        .then(() => {
          if (!this.isStopped) this.timer = this.schedule();
        });
    });
  }

  private async check(): Promise<void> {
    const { revision, peers, onChange, clock, random, logger, connect = tryConnect } = this.options;
    const isStalled = revision() === this.revision;
    this.revision = revision();
    if (isStalled) this.stalledAt = clock.monotonic();
    else if (this.addresses.size === 0) return;
    const all = clock.monotonic() - this.stalledAt < HANDOVER_MS ? [...peers()] : [];
    this.turns = new Map(all.map(([host]) => [host, this.turns.get(host) ?? random()]));
    all.sort(([one], [other]) => this.turns.get(one)! - this.turns.get(other)!);
    const avoided = all.filter(([host]) => this.addresses.has(host));
    const used = all.filter(([host]) => !this.addresses.has(host));
    const checked = [avoided, used].flatMap((group) => group.slice(0, PEERS_PER_PERIOD));
    for (const [host] of checked) this.turns.set(host, clock.monotonic());
    const connections = new Semaphore(CONCURRENT_CONNECTIONS);
    const results = await Promise.all(
      checked.map(([host, port]) => connections.run(async () => this.isStopped || connect(host, port, CONNECT_MS))),
    );
    const silent = checked.filter((_, index) => results[index] === 'silent');
    const addresses = [...silent, ...avoided.slice(PEERS_PER_PERIOD)].map(([host]) => host).sort();
    if (this.isStopped || jsonEquals(addresses, [...this.addresses])) return;
    logger.warn({ addresses }, 'the addresses that are avoided during an outage of the control plane have changed');
    this.addresses = new Set(addresses);
    onChange();
  }
}
