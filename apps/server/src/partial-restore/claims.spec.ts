import { newPersistentVolume, newReplicatedVolume } from '#volumes/replicated';
import { ClaimRestorer } from './claims';

/** Plans the restore of shop/db. The data of that deleted claim fills the pool of host1. */
async function planRestore(servers: string[]): Promise<string | undefined> {
  const saved = newPersistentVolume('pvc-1', { capacity: { storage: '1Gi' } }, undefined);
  const volume = newReplicatedVolume(saved, { claim: 'shop/db', primary: 'host1' });
  const lists: Record<string, object[]> = {
    replicatedvolumes: [{ ...volume, spec: { ...volume.spec, deletedAt: '2026-01-01T00:00:00Z' } }],
    volumepools: servers.map((name) => ({
      metadata: { name },
      status: { allocatableBytes: 3 * 2 ** 30, unknownVolumes: [] },
    })),
  };
  const client = { list: async ({ plural }: { plural: string }) => ({ items: lists[plural] ?? [] }) };
  const machines = { listServers: () => servers, find: async (name: string) => ({ name }) };
  const contents = {
    volumes: [{ name: 'pvc-1', node: 'host1', bytes: 1024 }],
    objects: [{ resource: 'core/persistentvolumes', object: saved }],
  };
  const step = { action: 'create', saved: { object: { spec: { volumeName: 'pvc-1' } } } };
  const restorer = new ClaimRestorer(client as never, machines as never, contents as never, []);
  return (await restorer.plan(step as never, { namespace: 'shop', as: 'shop' }, undefined)).note;
}

describe('the plan for a replicated claim', () => {
  it('spares the data of a deleted claim if another pool has room, and says that this data is later', async () => {
    expect(await planRestore(['host1', 'host2'])).toMatch(/to host2; later data .* volume undelete shop\/db/);
  });

  it('names the data that has to go if no pool has room', async () => {
    expect(await planRestore(['host1'])).toContain('to host1; needs the room of the deleted claim shop/db');
  });
});
