import { type ObjectClient } from '#client';
import { FakeCluster } from '#testing';
import { AddressLease } from './address-lease';

const down = { get: () => Promise.reject(new Error('no leader')) } as unknown as ObjectClient;

async function twoServers(isAddressServed: boolean) {
  const cluster = new FakeCluster();
  const { clock } = cluster;
  const { client } = cluster.dependencies();
  const timings = { leaseDurationMs: 3_000, renewDeadlineMs: 2_000, retryPeriodMs: 400 };
  const create = (identity: string): AddressLease =>
    new AddressLease({ ...timings, identity, clock, isAddressServed: async () => isAddressServed });
  const [holder, standby] = [create('holder'), create('standby')];
  await holder.compete(client);
  await standby.compete(client);
  /** The holder is silent meanwhile. */
  const timeToTakeOver = async (): Promise<number> => {
    const start = clock.monotonic();
    let attempt: Promise<unknown> | undefined;
    while (!standby.isHeld && clock.monotonic() - start < 60_000) {
      attempt ??= standby.compete(client).then(() => (attempt = undefined));
      await clock.advance(100);
    }
    return Math.round((clock.monotonic() - start) / 500) / 2;
  };
  return { clock, client, holder, standby, timeToTakeOver };
}

it('takes over when the Lease expires', async () => {
  const { client, holder, standby, timeToTakeOver } = await twoServers(true);
  expect(await timeToTakeOver()).toBe(3);
  await holder.compete(client);
  expect([holder.isHeld, standby.isHeld, holder.isRenewedByAnother]).toEqual([false, true, false]);
});

it.each([
  ['waits longer for a reachable holder', true, 15],
  ['does not wait longer for a lost holder', false, 3],
])('%s after an outage of the API', async (_, isAddressServed, seconds) => {
  const { standby, timeToTakeOver } = await twoServers(isAddressServed);
  await expect(standby.compete(down)).rejects.toThrow('no leader');
  expect(await timeToTakeOver()).toBe(seconds);
});

it('takes a released Lease at once', async () => {
  const { client, holder, timeToTakeOver } = await twoServers(true);
  await holder.release(client);
  expect(await timeToTakeOver()).toBe(0);
});
