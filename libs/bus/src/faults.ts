import { type Clock, delay } from '#machinery';
import { type Bus, BusError, type BusSubscription } from './bus';

export interface Faults {
  readonly clock: Clock;
  /** 0 ≤ x < 1; seeded in tests. */
  readonly random: () => number;
  /** Share of published messages that are lost, per subscriber, without `onGap`. */
  readonly lossRate?: number;
  /** Share of messages that are delivered twice in a row. */
  readonly duplicateRate?: number;
  /** Maximum delay of each delivery. */
  readonly maxDelayMs?: number;
  /** Share of requests that fail: for half of them the request is lost, for the other half the response. */
  readonly requestLossRate?: number;
}

/** Wraps a bus so that it loses, repeats and delays messages. It keeps their order, as the contract of `Bus` demands. */
export function withFaults(bus: Bus, faults: Faults): Bus {
  const { clock, random, lossRate = 0, duplicateRate = 0, maxDelayMs = 0, requestLossRate = 0 } = faults;
  const stop = new AbortController();
  /** @returns false if the signal aborts first */
  const wait = async (ms: number, signal: AbortSignal): Promise<boolean> => {
    if (ms <= 0) return !signal.aborted;
    return delay(clock, ms, signal).then(
      () => true,
      () => false,
    );
  };

  return {
    publish: (subject, payload) => bus.publish(subject, payload),
    subscribe(subject, handler, options): BusSubscription {
      const closed = new AbortController();
      const signal = AbortSignal.any([closed.signal, stop.signal]);
      const subscription = bus.subscribe(
        subject,
        async (message) => {
          if (!(await wait(random() * maxDelayMs, signal))) return;
          if (random() < lossRate) return;
          await handler(message);
          if (random() < duplicateRate && !signal.aborted) await handler(message);
        },
        options,
      );
      return {
        close() {
          closed.abort(new Error('closed'));
          subscription.close();
        },
      };
    },
    async request(subject, payload, options) {
      const started = clock.monotonic();
      const left = (): number => options.deadlineMs - (clock.monotonic() - started);
      const fate = random();
      const timeout = async (): Promise<never> => {
        await wait(left(), stop.signal);
        throw new BusError('timeout', `no response from ${subject} within ${options.deadlineMs} ms`);
      };
      await wait(Math.min(left(), random() * maxDelayMs), stop.signal);
      if (fate < requestLossRate / 2) return timeout();
      const response = await bus.request(subject, payload, { ...options, deadlineMs: Math.max(1, left()) });
      return fate < requestLossRate ? timeout() : response;
    },
    serve: (subject, queue, handler) => bus.serve(subject, queue, handler),
    flush: () => bus.flush(),
    close() {
      stop.abort(new Error('closed'));
      return bus.close();
    },
  };
}
