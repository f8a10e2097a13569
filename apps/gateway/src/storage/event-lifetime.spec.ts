import { createMemoryStore, type KeyValueStore } from '#store';
import { silentLogger } from '#telemetry';
import { systemClock } from '#machinery';
import { startHarness } from '../testing/harness';

const events = '/api/v1/namespaces/default/events';
const event = {
  metadata: { name: 'web.1' },
  involvedObject: { kind: 'Pod', namespace: 'default', name: 'web' },
};

/** The lifetimes of the leases that the gateway requests to store an Event. */
async function leasesOfEvent(eventTtlMs?: number): Promise<number[]> {
  const store: KeyValueStore = createMemoryStore({ clock: systemClock, logger: silentLogger() });
  const harness = await startHarness(undefined, eventTtlMs === undefined ? {} : { eventTtlMs }, store);
  try {
    const grant = jest.spyOn(store, 'leaseGrant');
    expect(await harness.call('POST', events, { body: event })).toMatchObject({ status: 201 });
    return grant.mock.calls.map(([seconds]) => seconds);
  } finally {
    await harness.stop();
    await store.close();
  }
}

describe('events', () => {
  it('expire after an hour by default', async () => {
    // Events that are written within a minute share a lease.
    expect(await leasesOfEvent()).toEqual([3660]);
  });

  it('expire after the configured time', async () => {
    expect(await leasesOfEvent(300_000)).toEqual([360]);
  });

  it('are kept if the configured time is 0', async () => {
    expect(await leasesOfEvent(0)).toEqual([]);
  });
});
