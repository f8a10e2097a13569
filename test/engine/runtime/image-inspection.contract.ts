import { type ContainerRuntime } from '#runtime';
import { layerOf } from '../../e2e/uploads/layers';
import { FakeRegistry } from './images/fake-registry';
import { digestOf, imageOf, indexOf, mediaTypes } from './images/made-image';
import { type Pods } from './pods.contract';

/** What a runtime that pulls from the loopback address knows about an image, for pins by digest. */
export function describeImageInspection(get: () => Pods): void {
  test('reports the index digest, and finds the image under it without the registry after the tag has moved', async () => {
    const runtime: ContainerRuntime = get().runtime;
    const registry = await FakeRegistry.start();
    const name = `${registry.host}/inspected:v1`;
    const healthcheck = { Test: ['CMD', 'true'], Interval: 1e9 };
    const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
    const make = (text: string) =>
      imageOf([layerOf(`${name} ${text}`)], { Volumes: { '/data': {} }, Healthcheck: healthcheck }, architecture);
    const ids = new Set<string>();
    const pull = async (own: string, foreign: string) => {
      registry.put('inspected', own, make(own));
      const index = indexOf({ [architecture]: make(own), s390x: make(foreign) });
      registry.putManifest('inspected', 'v1', index, mediaTypes.index);
      const id = await runtime.pullImage(name);
      ids.add(id);
      const expected = { volumes: ['/data'], healthcheck, pulledDigest: digestOf(index) };
      expect(await runtime.inspectImage?.(id, name)).toMatchObject(expected);
      return { id, pinned: `${name}@${digestOf(index)}` };
    };
    try {
      const { id, pinned } = await pull('first', 'first');
      await pull('first', 'second');
      await pull('second', 'second');
      registry.asked.length = 0;
      expect(await runtime.imageStatus(pinned)).toMatchObject({ id });
      const { sandbox } = await get().run(['/absent'], { image: pinned });
      await runtime.removeSandbox(sandbox.id);
      expect(registry.asked).toEqual([]);
    } finally {
      await registry.stop();
      for (const id of ids) await runtime.removeImage(id);
    }
  });
}
