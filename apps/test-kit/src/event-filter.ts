import { type Bus } from '#bus';
import { type RawCall, type Reply } from '#client';
import { requestInfoOf } from './request-info';

/** Discards the Events that the cluster's components record during a restore, which would only have to delete them again. */
export class EventFilter {
  private isDiscarding = false;

  /** @param bus an object whose methods do not use `this` */
  wrap(bus: Bus): Bus {
    const request: Bus['request'] = (subject, payload, options) => {
      const call = payload as Partial<RawCall>;
      if (!this.isDiscarding || !recordsEvent(call)) return bus.request(subject, payload, options);
      return Promise.resolve({ status: 200, body: call.body } as Reply);
    };
    return { ...bus, request };
  }

  async discardDuring(act: () => Promise<void>): Promise<void> {
    this.isDiscarding = true;
    try {
      await act();
    } finally {
      this.isDiscarding = false;
    }
  }
}

function recordsEvent({ method, path = '' }: Partial<RawCall>): boolean {
  if (method !== 'POST' && method !== 'PATCH') return false;
  const { group, plural } = requestInfoOf(method, path);
  return plural === 'events' && (group === '' || group === 'events.k8s.io');
}
