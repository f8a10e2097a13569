import { buffer } from 'node:stream/consumers';
import { systemClock } from '#machinery';
import { FakeClock } from '#testing';
import { ReplicationBandwidth } from './bandwidth';

async function* mebibytes(count: number): AsyncGenerator<Buffer> {
  for (let sent = 0; sent < count; sent++) yield Buffer.alloc(2 ** 20);
}

afterEach(() => jest.restoreAllMocks());

it('shares one rate between all streams, and saves none up while it is idle', async () => {
  const clock = new FakeClock();
  jest.spyOn(systemClock, 'monotonic').mockImplementation(() => clock.monotonic());
  jest.spyOn(systemClock, 'setTimer').mockImplementation((ms, callback) => clock.setTimer(ms, callback));
  const bandwidth = new ReplicationBandwidth({ config: { options: { volumeRebuildRate: 2 } } } as never);
  const { signal } = new AbortController();
  await clock.advance(60_000);
  const streams = [2, 2].map((count) => buffer(bandwidth.limit(mebibytes(count), signal)));
  const endedAt = Promise.all(streams).then(() => clock.monotonic());
  await clock.advance(10_000);
  expect(await endedAt).toBeCloseTo(62_000);
});
