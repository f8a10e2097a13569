import { builtMarker, type ImageCredentials, type ImageLogins, type ImageStatus } from '#images';
import { type ContainerRuntime, RuntimeError } from '#runtime';
import { FakeClock } from '#testing';
import { ImageManager } from './image-manager';

const image: ImageStatus = { id: 'sha256:1', tags: [], digests: [], sizeBytes: 1 };

const noLogins: ImageLogins = { credentialsFor: async () => [] };

/** A registry that accepts one user. */
function start(
  accepted: string | undefined,
  logins = noLogins,
): { readonly manager: ImageManager; readonly tried: (string | undefined)[] } {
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
  return { manager: new ImageManager(runtime as ContainerRuntime, new FakeClock(), logins, {}), tried };
}

const request = (...users: string[]): Parameters<ImageManager['ensure']>[0] => ({
  pod: { metadata: { uid: 'uid' } },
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
  const manager = new ImageManager(runtime as never, new FakeClock(), noLogins, {});
  const ensured = manager.ensure({ ...request(), policy: 'Never' });
  if (hasSimulatedImages) await expect(ensured).resolves.toBe(image);
  else await expect(ensured).rejects.toMatchObject({ reason: 'ErrImageNeverPull' });
});

describe("the node's logins", () => {
  const logins: ImageLogins = { credentialsFor: async () => [{ username: 'node', password: 'x' }] };

  it("are tried after the pod's secrets", async () => {
    const { manager, tried } = start('node', logins);
    await manager.ensure(request('pod'));
    expect(tried).toEqual(['pod', 'node']);
  });

  it('do not keep a pod from a public image when they have expired', async () => {
    const { manager, tried } = start(undefined, logins);
    await manager.ensure(request());
    expect(tried).toEqual(['node', undefined]);
  });

  it('are reported in an event if they cannot be read', async () => {
    const { manager } = start(undefined, { credentialsFor: () => Promise.reject(new Error('helper is missing')) });
    const event = jest.fn();
    await manager.ensure({ ...request(), event });
    expect(event).toHaveBeenCalledWith('Warning', 'FailedToRetrieveImageLogin', expect.stringContaining('is missing'));
  });
});

describe('an image on the node, with the pull policy Always', () => {
  const ensure = (name: string, repository: string, code: RuntimeError['code'], prefersLocalImages = true) => {
    const runtime: Pick<ContainerRuntime, 'imageStatus' | 'pullImage'> = {
      imageStatus: async () => ({
        ...image,
        tags: [builtMarker('team/marked')],
        digests: repository === '' ? [] : [`${repository}@sha256:1`],
      }),
      pullImage: () => Promise.reject(new RuntimeError(code, 'refused')),
    };
    const manager = new ImageManager(runtime as ContainerRuntime, new FakeClock(), noLogins, { prefersLocalImages });
    return manager.ensure({ ...request(), image: name, policy: 'Always' });
  };

  it.each([
    ['was never pulled', 'r.io/app', '', 'pull-failed'],
    ['has the marker of a build', 'team/marked', 'docker.io/team/marked', 'pull-failed'],
    ['was pulled under another name', 'r.io/app', 'r.io/other', 'pull-failed'],
    ['has a plain name that Docker Hub does not know', 'app', 'docker.io/library/app', 'image-unauthorized'],
    ["has Podman's name for built images", 'localhost/app', 'localhost/app', 'pull-failed'],
  ] as const)('is used if it %s', async (_, name, repository, code) => {
    await expect(ensure(name, repository, code)).resolves.toMatchObject({ id: image.id });
  });

  it.each([
    ['is private, and the pod has no login', 'team/app', 'docker.io/team/app', 'image-unauthorized', true],
    ['was pulled, and the registry is down', 'nginx', 'docker.io/library/nginx', 'pull-failed', true],
    ['is on a node that does not prefer local images', 'r.io/app', '', 'pull-failed', false],
  ] as const)('is not used if it %s', async (_, name, repository, code, prefers) => {
    await expect(ensure(name, repository, code, prefers)).rejects.toMatchObject({ reason: 'ErrImagePull' });
  });
});
