/** @needs root */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statfsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { defaultGarbagePolicy, ImageStore } from '#images';
import { systemClock } from '#machinery';
import { withHostMutex } from '#process';
import { createNativeRuntime, type NativeRuntime, purgeNative } from '#runtime';
import { silentLogger } from '#telemetry';
import { configOf, layerOf } from '../../e2e/uploads/layers';
import { describeImageInspection } from './image-inspection.contract';
import { FakeRegistry } from './images/fake-registry';
import { digestOf, type LayerEntry, makeImage } from './images/made-image';
import { Pods } from './pods.contract';

const mib = 2 ** 20;

describe('images on the native runtime', () => {
  const home = mkdtempSync(join(tmpdir(), 'nestor-native-images-'));
  const cluster = `native-${process.pid}-images`;
  const subnet = `10.194.${16 + (process.pid % 200)}`;
  const busybox: LayerEntry = { name: 'bin/busybox', mode: 0o755, content: readFileSync('/bin/busybox') };
  let availableBytes = 100 * mib;
  let ahead = 0;
  let registry: FakeRegistry;
  let runtime: NativeRuntime;
  let pods: Pods;

  const open = (): NativeRuntime =>
    createNativeRuntime({
      cluster,
      clusterCidr: `${subnet}.0/24`,
      gateway: `${subnet}.1`,
      directory: join(home, 'native', 'n1'),
      images: {
        directory: join(home, 'images'),
        mutex: withHostMutex,
        isDurable: false,
        disk: async () => ({ capacityBytes: 100 * mib, availableBytes }),
      },
      node: 'n1',
      clock: { ...systemClock, now: () => systemClock.now() + ahead },
      random: Math.random,
      logger: silentLogger(),
    });
  const tags = async (): Promise<string[]> =>
    (await runtime.listImages()).flatMap((image) => image.tags.map((tag) => tag.replace(/^.*[/]/, ''))).sort();

  beforeAll(async () => {
    registry = await FakeRegistry.start();
    runtime = open();
    let last = 1;
    pods = new Pods(runtime, 'none', () => `${subnet}.${++last}`, open);
    await runtime.ensureLocalImages();
  });
  afterAll(async () => {
    await runtime.close();
    await registry.stop();
    await purgeNative({ directory: join(home, 'native'), cluster, clock: systemClock });
    rmSync(home, { recursive: true });
  });

  describeImageInspection(() => pods);

  test('runs and mounts an image with 127 layers, where upper layers override lower ones', async () => {
    const more = Array.from({ length: 126 }, (_, index): LayerEntry[] => [
      { name: `layers/${index}` },
      { name: 'last', content: `layer ${index}` },
    ]);
    registry.put('many', 'v1', await makeImage([[busybox], ...more]));
    const image = `${registry.host}/many:v1`;
    await runtime.pullImage(image);
    const { id } = await pods.run(
      ['/bin/busybox', 'sh', '-c', '/bin/busybox ls /layers | /bin/busybox wc -l; /bin/busybox cat /last'],
      { image },
    );
    await runtime.startContainer(id);
    expect(await pods.outputOf(id)).toBe('126\nlayer 125');
    const volume = mkdtempSync(join(home, 'volume-'));
    await runtime.mountImage(image, volume);
    const last = readFileSync(join(volume, 'last'), 'utf8');
    await runtime.unmountImage(volume);
    expect(last).toBe('layer 125');
  });

  test('a pull that fails on a full disk leaves no files, and succeeds when there is space', async () => {
    const disk = join(home, 'disk');
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'small', disk]);
    const directory = join(disk, 'images');
    const common = { clock: systemClock, random: Math.random, logger: silentLogger(), mutex: withHostMutex };
    const store = await ImageStore.open({ directory, isDurable: false, ...common });
    try {
      registry.put('big', 'v1', await makeImage([[{ name: 'big', content: randomBytes(3 * mib) }]]));
      const big = `${registry.host}/big:v1`;
      await expect(store.pull(big)).rejects.toMatchObject({
        code: 'pull-failed',
        message: expect.stringMatching(/no space left on device/i) as string,
      });
      const left = ['layers', 'tmp'].flatMap((folder) => readdirSync(join(directory, folder)));
      expect([await store.list(), left]).toEqual([[], []]);
      execFileSync('mount', ['-o', 'remount,size=30m', disk]);
      await store.pull(big);
      expect(await store.list()).toHaveLength(1);
    } finally {
      await store.close();
      execFileSync('umount', ['-l', disk]);
    }
  });

  test.each([
    ['download', () => randomBytes(38 * mib)],
    ['unpacked layer', () => randomBytes(19 * mib)],
  ])('a pull stops before its %s takes the last tenth of the disk, and frees the space', async (_, content) => {
    const disk = mkdtempSync(join(home, 'disk-'));
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=40m', 'small', disk]);
    const common = { clock: systemClock, random: Math.random, logger: silentLogger(), mutex: withHostMutex };
    const store = await ImageStore.open({ directory: disk, isDurable: false, ...common });
    try {
      registry.put('huge', 'v1', await makeImage([[{ name: 'huge', content: content() }]]));
      await expect(store.pull(`${registry.host}/huge:v1`)).rejects.toThrow('would leave less than 4.0 MiB');
      const { bavail, bsize } = statfsSync(disk);
      expect(bavail * bsize).toBeGreaterThan(39 * mib);
    } finally {
      await store.close();
      execFileSync('umount', ['-l', disk]);
    }
  });

  test('on a full disk, garbage collects unused images, the least recently used first', async () => {
    for (const tag of ['old', 'used', 'new']) {
      registry.put('app', tag, await makeImage([[busybox], [{ name: tag, content: randomBytes(6 * mib) }]]));
      await runtime.pullImage(`${registry.host}/app:${tag}`);
      ahead += 1000;
    }
    const image = `${registry.host}/app:used`;
    const { id, sandbox } = await pods.run(['/bin/busybox', 'sleep', '3600'], { image });
    await runtime.startContainer(id);
    ahead += 3_600_000;
    const before = await tags();
    availableBytes = 16 * mib;
    expect(await runtime.collectImages(defaultGarbagePolicy)).toMatchObject({ wantedBytes: 0, images: [] });

    // 9 MiB must be freed: the compressed and the unpacked layers that only the old image uses.
    availableBytes = 11 * mib;
    const { wantedBytes, freedBytes, images } = (await runtime.collectImages(defaultGarbagePolicy)) ?? {};
    expect([wantedBytes, images?.length]).toEqual([9 * mib, 1]);
    expect(freedBytes).toBeGreaterThan(9 * mib);
    expect(await tags()).toEqual(before.filter((tag) => tag !== 'app:old'));

    availableBytes = 0;
    expect((await runtime.collectImages(defaultGarbagePolicy))?.freedBytes).toBeLessThan(20 * mib);
    // Images of running containers and built-in images are kept.
    expect(await tags()).toEqual(before.filter((tag) => !['app:old', 'app:new'].includes(tag)));
    expect(await runtime.containerStatus(id)).toMatchObject({ state: 'running' });

    await runtime.removeSandbox(sandbox.id);
    ahead += 3_600_000;
    await runtime.collectImages(defaultGarbagePolicy);
    expect(await tags()).not.toContain('app:used');
  });

  test('removes the unused copy of an uploaded image also from an empty disk', async () => {
    const name = 'nestor.local/uploads/shop:1';
    const layer = layerOf(`${cluster} ${name}`);
    const openLayer = async () => ({ size: layer.length, content: Readable.from([layer]) });
    await runtime.addImage(name, { config: configOf([layer]), layers: [digestOf(layer)], openLayer });
    availableBytes = 100 * mib;
    const policy = { ...defaultGarbagePolicy, unusedUploadMs: 3_600_000 };
    ahead += 1_800_000;
    await runtime.collectImages(policy);
    expect(await tags()).toContain('shop:1');
    ahead += 1_800_000;
    await runtime.collectImages(policy);
    expect(await tags()).not.toContain('shop:1');
  });
});
