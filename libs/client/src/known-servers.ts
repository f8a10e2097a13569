import { type Bus, busCredentialsPath } from '#bus';
import { isStringList, jsonEquals, scaleTimeout, type Timer } from '#machinery';
import { type BaseDependencies } from '#telemetry';
import { createBusClient } from './bus-client';

const POLL_MS = scaleTimeout(5_000);

export interface KnownServersOptions extends BaseDependencies {
  readonly user: string;
  readonly userAgent: string;
}

/** The URLs of brokers and gateways, as a gateway last reported them. */
export class KnownServers {
  brokers: readonly string[] = [];
  /** Only gateways of `nestor server` report these. */
  gateways: readonly string[] = [];
  private readonly listeners = new Set<() => void>();

  constructor(private readonly options: KnownServersOptions) {}

  /** @returns a function that removes the listener */
  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => void this.listeners.delete(listener);
  }

  /** Takes the lists from a gateway's response. Their order is no change: each gateway names its own server first. */
  update(response: unknown): void {
    const { servers, gateways } = response as { servers?: unknown; gateways?: unknown };
    if (!isStringList(servers) || servers.length === 0) return;
    const reported = isStringList(gateways) ? gateways : [];
    if (isSameSet(servers, this.brokers) && isSameSet(reported, this.gateways)) return;
    this.brokers = servers;
    this.gateways = reported;
    for (const listener of this.listeners) listener();
  }

  /** Copies the broker and gateway URLs of `source`, now and after each change. @returns a function that stops copying */
  copy(source: KnownServers): () => void {
    const update = (): void => this.update({ servers: source.brokers, gateways: source.gateways });
    update();
    return source.onChange(update);
  }

  /** Asks the gateways for the lists every five seconds, or as seldom as they want. @returns a function that stops asking */
  follow(bus: Bus): () => void {
    const { clock, random, logger } = this.options;
    const client = createBusClient({ ...this.options, bus });
    let timer: Timer | undefined;
    let isStopped = false;
    let pollMs = POLL_MS;
    const ask = (): void =>
      void client
        .raw({ method: 'GET', path: busCredentialsPath })
        .then((response) => {
          pollMs = Math.max(POLL_MS, (response as { pollMs?: number }).pollMs ?? 0);
          this.update(response);
        })
        // The bus reports a lost connection.
        .catch((error: unknown) => logger.debug({ err: error }, 'cannot update the list of servers'))
        .finally(schedule);
    const schedule = (): void => {
      if (!isStopped) timer = clock.setTimer(pollMs * (0.8 + random() / 5), ask);
    };
    schedule();
    return () => {
      isStopped = true;
      timer?.cancel();
    };
  }
}

function isSameSet(a: readonly string[], b: readonly string[]): boolean {
  return jsonEquals(a.toSorted(), b.toSorted());
}
