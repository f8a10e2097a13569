import { type Bus, BusError, type BusSubscription } from '#bus';

/** A process's connection to the bus, which ends with the process. */
export class Connection implements Bus {
  private readonly subscriptions = new Set<BusSubscription>();
  /** Each rejects a pending request. */
  private readonly pending = new Set<() => void>();
  private isCut = false;

  constructor(private readonly bus: Bus) {}

  /** From now on, nothing that the process does reaches others. Pending requests, in both directions, fail. */
  cut(): void {
    this.isCut = true;
    for (const subscription of this.subscriptions) subscription.close();
    for (const fail of this.pending) fail();
    this.pending.clear();
  }

  publish: Bus['publish'] = (subject, payload) => {
    if (!this.isCut) this.bus.publish(subject, payload);
  };

  subscribe: Bus['subscribe'] = (subject, handler, options) =>
    this.keep(() => this.bus.subscribe(subject, handler, options));

  serve: Bus['serve'] = (subject, queue, handler) =>
    this.keep(() => this.bus.serve(subject, queue, (message) => this.whileConnected(() => handler(message))));

  request: Bus['request'] = (subject, payload, options) =>
    this.whileConnected(() => this.bus.request(subject, payload, options));

  flush(): Promise<void> {
    return this.bus.flush();
  }

  /** The bus belongs to the test. */
  close(): Promise<void> {
    this.cut();
    return Promise.resolve();
  }

  private keep(open: () => BusSubscription): BusSubscription {
    if (this.isCut) return { close: () => undefined };
    const subscription = open();
    this.subscriptions.add(subscription);
    return {
      close: () => {
        this.subscriptions.delete(subscription);
        subscription.close();
      },
    };
  }

  private whileConnected<T>(work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = (): void => reject(new BusError('disconnected', 'the process was killed'));
      if (this.isCut) return fail();
      this.pending.add(fail);
      work()
        .then(resolve, reject)
        .finally(() => this.pending.delete(fail));
    });
  }
}
