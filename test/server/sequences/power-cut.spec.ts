/** @needs root btrfs */
import { ServersLab } from '../servers-lab';

describe('a power cut of a simulated machine', () => {
  let lab: ServersLab;
  afterAll(() => lab?.destroy());

  it('keeps synced writes and loses the others, also in a btrfs file such as a pool', async () => {
    lab = await ServersLab.create(1, { hasDisks: true });
    const sh = (script: string): Promise<string> => lab.sh('host1', `cd /var/lib; ${script}`);
    const mountPool = 'mount -o loop pool.img pool';
    await sh(`mkdir pool; fallocate -l 200M pool.img; mkfs.btrfs -q --nodiscard pool.img; ${mountPool}
      echo synced | tee note pool/note; sync --file-system pool .
      echo unsynced | tee --append note pool/note`);
    await lab.cutPower('host1');
    await lab.boot('host1');
    expect(await sh(`${mountPool}; cat note pool/note`)).toBe('synced\nsynced\n');
  });
});
