import { type ImageCredentials, type ImageStatus } from '#images';
import { type ContainerRuntime } from '#runtime';
import { FakeClock } from '#testing';
import { ImageManager } from './image-manager';

const image: ImageStatus = { id: 'sha256:1', tags: [], digests: [], sizeBytes: 1 };

/** A registry that accepts one user. */
function start(accepted: string): { readonly manager: ImageManager; readonly tried: (string | undefined)[] } {
  const tried: (string | undefined)[] = [];
  let isPresent = false;
  const runtime: Pick<ContainerRuntime, 'imageStatus' | 'pullImage'> = {
    imageStatus: async () => (isPresent ? image : undefined),
    pullImage: async (_name, credentials) => {
      tried.push(credentials?.username);
      if (credentials?.username !== accepted) throw new Error(`${credentials?.username} is refused`);
      isPresent = true;
      return image.id;
    },
  };
  return { manager: new ImageManager(runtime as ContainerRuntime, new FakeClock()), tried };
}

const request = (...users: string[]): Parameters<ImageManager['ensure']>[0] => ({
  podUid: 'uid',
  image: 'r.io/app:1',
  credentials: async () => users.map((username): ImageCredentials => ({ username, password: 'x' })),
  event: () => undefined,
});

describe('pulling with several credentials', () => {
  it('tries one after the other until the registry accepts', async () => {
    const { manager, tried } = start('second');
    expect(await manager.ensure(request('first', 'second', 'third'))).toBe(image);
    expect(tried).toEqual(['first', 'second']);
  });

  it('reports each distinct error once when all are refused', async () => {
    const { manager } = start('nobody');
    await expect(manager.ensure(request('a', 'b', 'a'))).rejects.toMatchObject({
      reason: 'ErrImagePull',
      message: '[a is refused, b is refused]',
    });
  });

  it('pulls anonymously without credentials', async () => {
    const { manager, tried } = start('nobody');
    await expect(manager.ensure(request())).rejects.toThrow('undefined is refused');
    expect(tried).toEqual([undefined]);
  });
});

it.each([true, false])('starts pods that never pull, if images are simulated: %s', async (hasSimulatedImages) => {
  const runtime = { hasSimulatedImages, imageStatus: async () => image, pullImage: async () => image.id };
  jest.spyOn(runtime, 'imageStatus').mockResolvedValueOnce(undefined as never);
  const manager = new ImageManager(runtime as never, new FakeClock());
  const ensured = manager.ensure({ ...request(), policy: 'Never' });
  await (hasSimulatedImages
    ? expect(ensured).resolves.toBe(image)
    : expect(ensured).rejects.toMatchObject({ reason: 'ErrImageNeverPull' }));
});
