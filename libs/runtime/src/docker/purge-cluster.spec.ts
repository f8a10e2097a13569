import { type DockerApi } from './docker-api';
import { purgeCluster } from './purge-cluster';

function refusal(statusCode: number, message: string): Error {
  return Object.assign(new Error(`(HTTP code ${statusCode}) unexpected - ${message} `), { statusCode });
}

/** An engine with two networks of the cluster; the first has endpoints. */
function engineWith(endpoints: Map<string, string>, running: readonly string[]) {
  const networks = new Map([
    ['n1', 'nestor-c'],
    ['n2', 'nestor-c-old'],
  ]);
  const images = new Set(['nestor.local/saved-files:a', 'committed-by-hand:1']);
  const docker = {
    listContainers: async () => [],
    listImages: async () => [...images].map((tag) => ({ RepoTags: [tag] })),
    removeImage: async (tag: string) => void images.delete(tag),
    listNetworks: async () => [...networks].map(([Id, Name]) => ({ Id, Name })),
    inspectNetwork: async () => ({
      Containers: Object.fromEntries([...endpoints].map(([id, Name]) => [id, { Name }])),
    }),
    inspectContainer: async (id: string) => {
      if (!running.includes(id)) throw refusal(404, `No such container: ${id}`);
      return { Id: id };
    },
    disconnectFromNetwork: async (_network: string, name: string) => {
      for (const [id, Name] of endpoints) if (Name === name) endpoints.delete(id);
    },
    removeNetwork: async (id: string) => {
      if (id === 'n1' && endpoints.size > 0) throw refusal(403, 'network nestor-c has active endpoints');
      networks.delete(id);
    },
  };
  return { networks, images, docker: docker as unknown as DockerApi };
}

test('disconnects the endpoints of containers that no longer exist', async () => {
  const { networks, docker } = engineWith(new Map([['ep-1', 'k8s_POD_a']]), []);
  expect(await purgeCluster(docker, 'c-spec')).toEqual([]);
  expect([...networks.keys()]).toEqual([]);
});

test('removes the saved files of containers, and no other image', async () => {
  const { images, docker } = engineWith(new Map(), []);
  await purgeCluster(docker, 'c-spec');
  expect([...images]).toEqual(['committed-by-hand:1']);
});

test('names a network that another container uses, and removes the rest', async () => {
  const { networks, docker } = engineWith(new Map([['c1', 'mine']]), ['c1']);
  expect(await purgeCluster(docker, 'c-spec')).toEqual([
    {
      name: 'network nestor-c',
      reason: 'network nestor-c has active endpoints',
      command: 'docker network disconnect --force nestor-c mine && docker network rm nestor-c',
    },
  ]);
  expect([...networks.keys()]).toEqual(['n1']);
});
