import { type Clock, delay } from '#machinery';

const checkEveryMs = 2000;
/** A change counts when so many checks in a row agree. A laptop has no address for a moment when it changes networks. */
const checksToSettle = 3;
const loopback = '127.0.0.1';

export interface AddressWatch {
  /** The address that the cluster uses. */
  readonly current: string;
  /** Whether `current` replaced a lost address. It may be a stopgap, such as a bridge's address while the machine is offline. */
  readonly isReplacement: boolean;
  /** The machine's addresses, the preferred one first. */
  readonly addresses: () => readonly string[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Resolves with the address that the cluster should move to, or with undefined when the signal aborts. */
export async function nextAddress({
  current,
  isReplacement,
  addresses,
  clock,
  signal,
}: AddressWatch): Promise<string | undefined> {
  let [candidate, checks] = [current, 0];
  while (checks < checksToSettle) {
    await delay(clock, checkEveryMs, signal).catch(() => undefined);
    if (signal.aborted) return undefined;
    const present = addresses();
    const isKept = !isReplacement && (current === loopback || present.includes(current));
    const wanted = isKept ? current : (present[0] ?? loopback);
    checks = wanted === current ? 0 : wanted === candidate ? checks + 1 : 1;
    candidate = wanted;
  }
  return candidate;
}
