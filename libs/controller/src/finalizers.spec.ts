import { resources } from '#api';
import { FakeCluster, pod } from '#testing';
import { addFinalizer, removeFinalizer } from './finalizers';

describe.each(['patch', 'update'] as const)('finalizers, written by %s', (verb) => {
  const setUp = () => {
    const cluster = new FakeCluster().add(pod('a').finalizers('other'));
    return { cluster, client: cluster.client, stored: cluster.get(resources.pods, 'default/a')! };
  };

  it('are added and removed once, and leave other finalizers', async () => {
    const { cluster, client, stored } = setUp();
    const added = await addFinalizer(client, resources.pods, stored, 'mine', verb);
    expect(added.metadata?.finalizers).toEqual(['other', 'mine']);
    await addFinalizer(client, resources.pods, added, 'mine', verb);
    const removed = await removeFinalizer(client, resources.pods, added, 'mine', verb);
    expect(removed.metadata?.finalizers).toEqual(['other']);
    await removeFinalizer(client, resources.pods, removed, 'mine', verb);
    expect(cluster.takeWrites()).toEqual([`${verb} pods default/a`, `${verb} pods default/a`]);
  });

  it('are not overwritten from an outdated object', async () => {
    const { client, stored } = setUp();
    await addFinalizer(client, resources.pods, stored, 'third', verb);
    await expect(addFinalizer(client, resources.pods, stored, 'mine', verb)).rejects.toMatchObject({ code: 409 });
  });
});
