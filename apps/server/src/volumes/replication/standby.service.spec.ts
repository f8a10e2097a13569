import fs from 'node:fs';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { delay, systemClock } from '#machinery';
import { type SendRequest } from '#servers-api/operations';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { type CopyStatus, replicated, VolumeCopies, type VolumeSpec } from '#volumes/replicated';
import { cluster, latest, older, record, server } from '../../cluster/lifecycle/facts.fixture';
import { Lifetime } from '../../machine/lifetime';
import { askServer, NoResponseError, streamFromServer } from '../../machine/supervisor-client';
import { VolumeEventCounter } from './event-counter';
import { BtrfsError, receiveSnapshot } from '../pool/btrfs';
import { type BtrfsDisk } from '../pool/btrfs-disk';
import { StandbyService } from './standby.service';

jest.mock('../../machine/supervisor-client', () => ({
  NoResponseError: class extends Error {},
  askServer: jest.fn(),
  streamFromServer: jest.fn(),
}));
jest.mock('../pool/btrfs', () => ({ ...jest.requireActual<object>('../pool/btrfs'), receiveSnapshot: jest.fn() }));

const POLL_MS = 500;
let running: Standby;

/** The server b, which has the older snapshot of pv. The primary a offers the latest one. */
class Standby {
  readonly clock = new FakeClock();
  readonly lifetime = new Lifetime(silentLogger());
  readonly disk = { path: () => '/pool', remove: jest.fn(), sync: jest.fn(), save: jest.fn(), limit: jest.fn() };
  readonly records = { pv: record({ hasLive: false, current: older, snapshots: [older] }) };
  readonly copies = new VolumeCopies('b', this.records, this.disk as unknown as BtrfsDisk, this.clock);
  readonly passes = new VolumeEventCounter();
  readonly housekeeper = { makeRoomForTransfer: jest.fn() };
  readonly service: StandbyService;
  /** Each request for a stream, with its time in seconds. */
  readonly attempts: { kind: 'increment' | 'full'; at: number }[] = [];
  isPrimaryUp = true;
  streamBytes = 10;

  /** @param failure of each transfer */
  constructor(public failure?: Error) {
    const { clock, copies, passes, lifetime } = this;
    jest.spyOn(fs.promises, 'mkdir').mockResolvedValue(undefined);
    jest.spyOn(systemClock, 'monotonic').mockImplementation(() => clock.monotonic());
    jest.spyOn(systemClock, 'setTimer').mockImplementation((ms, callback) => clock.setTimer(ms, callback));
    jest.mocked(askServer).mockImplementation(async (_directory, _address, _route, body) => {
      if ((body as { pass: number }).pass >= 0) await delay(clock, POLL_MS, lifetime.signal);
      if (!this.isPrimaryUp) throw new NoResponseError('a does not respond');
      return { pass: 1, offers: [{ asOf: clock.now(), volumes: [{ name: 'pv', snapshot: latest }] }] };
    });
    jest.mocked(streamFromServer).mockImplementation(async (_directory, _address, _route, request) => {
      const kind = (request as SendRequest).has['pv']!.length > 0 ? 'increment' : 'full';
      this.attempts.push({ kind, at: clock.monotonic() / 1000 });
      return Readable.from([Buffer.alloc(this.streamBytes)]) as never;
    });
    jest.mocked(receiveSnapshot).mockImplementation(async (stream) => {
      await buffer(stream);
      if (this.failure !== undefined) throw this.failure;
    });
    const open = { disk: this.disk, copies };
    this.service = new StandbyService(
      { self: server('b') } as never,
      { current: () => [server('a')] } as never,
      { open, passes, require: () => open } as never,
      this.housekeeper as never,
      lifetime,
      silentLogger(),
    );
    this.change({});
    this.service.onApplicationBootstrap();
  }

  get status(): CopyStatus {
    return this.service.describe('pv', this.copies.statusOf('pv')!);
  }

  change(fields: Partial<VolumeSpec>): void {
    this.copies.specs = new Map([['pv', cluster(fields).volumes[0]!.spec]]);
    this.passes.tick();
  }
}

async function start(failure?: Error, forMs = 0): Promise<Standby> {
  running = new Standby(failure);
  await running.clock.advance(forMs);
  return running;
}

afterEach(async () => {
  await running.lifetime.onModuleDestroy();
  jest.restoreAllMocks();
});

it('fetches an offered snapshot once, as an increment', async () => {
  const { attempts, copies } = await start(undefined, 10_000);
  expect(attempts).toEqual([{ kind: 'increment', at: 0 }]);
  expect(copies.records['pv']?.current).toBe(latest);
});

it('keeps its copy when a transfer fails, and reports the error until one succeeds', async () => {
  const standby = await start(new BtrfsError('bad stream'));
  expect(standby.status).toMatchObject({ snapshot: older, error: 'copying from a fails: bad stream' });
  standby.failure = undefined;
  await standby.clock.advance(1_000);
  expect(standby.status).toMatchObject({ snapshot: latest, error: undefined });
});

it('doubles the pause after each failure, up to a minute', async () => {
  const { attempts } = await start(new BtrfsError('bad stream'), 200_000);
  expect(attempts.map(({ at }) => at)).toEqual([0, 1, 3, 7, 15, 31, 63, 123, 183]);
});

it('tries a full copy after three increments that btrfs has refused, and then increments again', async () => {
  const { attempts, housekeeper } = await start(new BtrfsError('bad stream'), 20_000);
  expect(attempts.map(({ kind }) => kind)).toEqual(['increment', 'increment', 'increment', 'full', 'increment']);
  expect(housekeeper.makeRoomForTransfer).not.toHaveBeenCalled();
});

it('stays with increments when the connection fails', async () => {
  const { attempts } = await start(new NoResponseError('reset'), 20_000);
  expect(attempts.map(({ kind }) => kind)).toEqual(Array(5).fill('increment'));
});

it('makes room in a full pool, and stays with increments', async () => {
  const { attempts, housekeeper } = await start(new BtrfsError('No space left on device'), 20_000);
  expect(attempts.map(({ kind }) => kind)).toEqual(Array(5).fill('increment'));
  expect(housekeeper.makeRoomForTransfer).toHaveBeenCalledTimes(5);
});

it('tries again at once when the claim is expanded', async () => {
  const standby = await start(new BtrfsError('Disk quota exceeded'), 70_000);
  standby.change({ bytes: 200 });
  await settle();
  expect(standby.attempts.at(-1)?.at).toBe(70);
});

it('gives a snapshot a quota once its stream is longer than the reservation', async () => {
  const standby = await start(new BtrfsError('bad stream'));
  standby.streamBytes = 200;
  await standby.clock.advance(1_000);
  expect(standby.disk.limit).not.toHaveBeenCalled();
  standby.streamBytes = 201;
  await standby.clock.advance(2_000);
  expect(standby.disk.limit.mock.calls).toEqual([['pv', latest, 200]]);
});

it('calls the copy of an idle volume current only while the primary responds, and cut off after two intervals', async () => {
  const standby = await start(undefined, 20_000);
  expect(standby.status).toMatchObject({ isCurrent: true, asOf: undefined });
  standby.isPrimaryUp = false;
  await standby.clock.advance(2 * replicated.intervalMs - 1);
  expect(standby.status).toMatchObject({ isCutOff: false, asOf: '2026-01-01T00:00:20.000Z' });
  expect(standby.status.isCurrent).toBeUndefined();
  await standby.clock.advance(1);
  expect(standby.status.isCutOff).toBe(true);
});

it('stops asking a primary when it is no longer its standby', async () => {
  const standby = await start();
  standby.change({ standbys: ['c'] });
  await standby.clock.advance(POLL_MS);
  jest.mocked(askServer).mockClear();
  await standby.clock.advance(10_000);
  expect(askServer).not.toHaveBeenCalled();
});
