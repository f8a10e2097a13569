import { defaultGarbagePolicy, type ImageCollection } from '#images';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { stub } from '../testing/stubs';
import { ImageCollector } from './image-collector';

const minute = 60_000;
const gib = 2 ** 30;
const disk = { capacityBytes: 100 * gib, availableBytes: 10 * gib };
const enough: ImageCollection = { disk, wantedBytes: 10 * gib, freedBytes: 11 * gib, images: ['sha256:1'] };
const tooLittle: ImageCollection = { ...enough, freedBytes: gib };
const words =
  "Insufficient free disk space on the node's image filesystem (90% of 100.0 GiB used). Failed to free sufficient space by deleting unused images " +
  '(freed 1073741824 bytes). Investigate disk usage, as it could be used by active images, logs, volumes, or other data.';

describe('ImageCollector', () => {
  const clock = new FakeClock();
  let collector: ImageCollector;
  let events: string[];
  let calls: number;

  function begin(found: readonly (ImageCollection | Error | undefined)[], highThresholdPercent = 85): void {
    events = [];
    calls = 0;
    const collectImages = async (): Promise<ImageCollection | undefined> => {
      const next = found[calls++];
      if (next instanceof Error) throw next;
      return next;
    };
    const event = (type: string, reason: string, message: string): void =>
      void events.push(`${type} ${reason}: ${message}`);
    const imageGarbage = { ...defaultGarbagePolicy, highThresholdPercent };
    collector = new ImageCollector({ imageGarbage }, { collectImages }, clock, silentLogger(), stub({ event }));
    collector.onApplicationBootstrap();
  }
  const pass = async (ms: number): Promise<void> => {
    await settle();
    await clock.advance(ms);
    await settle();
  };
  afterEach(() => collector.onModuleDestroy());

  test('collects at start and every five minutes', async () => {
    begin([enough, undefined, enough]);
    await pass(5 * minute - 1);
    expect(calls).toBe(1);
    await pass(1);
    await pass(5 * minute);
    expect([calls, events]).toEqual([3, []]);
  });

  test('records FreeDiskSpaceFailed for every failure, and ImageGCFailed from the second in a row', async () => {
    begin([tooLittle, tooLittle, enough, tooLittle]);
    await pass(0);
    expect(events).toEqual([`Warning FreeDiskSpaceFailed: ${words}`]);
    await pass(5 * minute);
    expect(events.slice(1)).toEqual([`Warning FreeDiskSpaceFailed: ${words}`, `Warning ImageGCFailed: ${words}`]);
    await pass(5 * minute);
    await pass(5 * minute);
    expect(events.slice(3)).toEqual([`Warning FreeDiskSpaceFailed: ${words}`]);
  });

  test('records ImageGCFailed when the runtime fails for the second time', async () => {
    begin([new Error('read-only file system'), new Error('read-only file system')]);
    await pass(0);
    expect(events).toEqual([]);
    await pass(5 * minute);
    expect(events).toEqual(['Warning ImageGCFailed: read-only file system']);
  });

  test('records InvalidDiskCapacity for a disk without size', async () => {
    begin([{ disk: { capacityBytes: 0, availableBytes: 0 }, wantedBytes: 0, freedBytes: 0, images: [] }]);
    await pass(0);
    expect(events).toEqual(['Warning InvalidDiskCapacity: invalid capacity 0 on image filesystem']);
  });

  test('does not run with a threshold of 100 %, or after stop', async () => {
    begin([], 100);
    await pass(10 * minute);
    expect(calls).toBe(0);
    begin([]);
    await collector.onModuleDestroy();
    await pass(10 * minute);
    expect(calls).toBe(1);
  });
});
