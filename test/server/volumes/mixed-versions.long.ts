/** @needs root nats btrfs postgres busybox old-versions */
import { version } from '#cluster';
import { type ClusterStatus } from '../../../apps/server';
import { OldInstallation, serverVersions } from '../old-installation';
import { VersionedShop } from '../releases/versioned-shop';
import { VolumeLab } from './volume-lab';

/** A build of 0.3.0. */
const OLD_COMMIT = '0b0d9b53';
/** The lab's commands run in this checkout, and `nestor` on their PATH is the old version until the upgrade. */
const NEW = 'bin/nestor';

jest.setTimeout(15 * 60_000);

// The tests continue one story, because the old cluster takes minutes to build.
describe('a cluster of 0.3.0 on its way to this version', () => {
  let lab: VolumeLab;
  let installation: OldInstallation;
  let oldCommand: string;
  let shop: VersionedShop;

  const readStatus = async (host: string, program: string): Promise<ClusterStatus> =>
    JSON.parse(await lab.servers.sh(host, `${program} status -o json 2>/dev/null || true`)) as ClusterStatus;

  beforeAll(async () => {
    lab = await VolumeLab.create();
    const { servers } = lab;
    installation = await OldInstallation.install(servers, OLD_COMMIT);
    oldCommand = await installation.copyCommand();
    await lab.formCluster('--replicated-volumes 1Gi');
    await lab.importImage();
    await lab.sh(`nestor user add ops --role cluster-admin >${servers.directory}/ops; kubectl create namespace shop`);
    shop = new VersionedShop(servers, `${servers.directory}/ops`);
  });
  afterAll(() => lab?.servers.destroy());

  describe('three servers of 0.3.0', () => {
    it('take Compose releases from the commands of both versions', async () => {
      await shop.upload(oldCommand, 'one');
      expect(await shop.deploy(oldCommand, 'one')).toContain('Release 1 deployed');
      await shop.upload(NEW, 'two');
      expect(await shop.deploy(NEW, 'two')).toContain('Release 2 deployed');
      await shop.expectRunning({ variable: 'two', image: 'two' });
      expect(await lab.sh('kubectl get crd -o name')).not.toContain('releases.compose.nestor.dev');
    });
  });

  describe('two servers of 0.3.0, and one of this version', () => {
    beforeAll(async () => {
      const { servers } = lab;
      await servers.crash('host3');
      await servers.boot('host3');
      servers.start('host3', `exec ${NEW} server run`);
    });

    it('report only their different versions, to the commands of both versions', async () => {
      await lab.until(async () => {
        const [old, current] = await Promise.all([readStatus('host1', 'nestor'), readStatus('host3', NEW)]);
        expect(serverVersions(old)).toEqual(['0.3.0', '0.3.0', version]);
        expect(old.problems).toEqual([expect.stringContaining('different versions')]);
        expect(current.causes).toMatchObject([{ id: 'versions-differ' }]);
      });
    });

    it('replicate a volume in both directions, and back it up from either version', async () => {
      await lab.sh('kubectl cordon host1 host2');
      await lab.startPod('data', 'replicated');
      await lab.sh('kubectl uncordon host1 host2');
      await lab.inPod('data', 'echo first >/data/note');
      expect((await lab.replicated('default/data')).primary).toBe('host3');
      expect(await lab.sh('nestor server backup')).toMatch(/Verified .*volumes: 1/);
      await lab.sh('kubectl delete pod data; kubectl cordon host3');
      await lab.startPod('data');
      await lab.sh('kubectl uncordon host3');
      expect(await lab.inPod('data', 'cat /data/note')).toBe('first');
      expect((await lab.replicated('default/data')).primary).not.toBe('host3');
      expect(await lab.servers.sh('host3', `${NEW} server backup`)).toMatch(/Verified .*volumes: 1/);
    });

    it.each([
      [NEW, '10.0.0.11'],
      ['nestor', '10.0.0.13'],
    ])('take a confirmed plan from %s through the server at %s', async (program, address) => {
      const kubeconfig = `${lab.servers.directory}/ops-${address}`;
      await lab.sh(`sed -E 's|https://[0-9.]+|https://${address}|' ${lab.servers.directory}/ops >${kubeconfig}
      kubectl delete pod data --ignore-not-found`);
      const remote = (command: string): string => `${program} ${command} --kubeconfig ${kubeconfig}`;
      const snapshot = `at-${address.slice(-2)}`;
      await lab.sh(remote(`volume snapshot default/data --as ${snapshot}`));
      expect(await lab.sh(`echo yes | ${remote(`volume rollback default/data ${snapshot}`)}`)).toContain(
        'is rolled back',
      );
      expect(await lab.sh(`${remote('status')} 2>&1 || true`)).toContain('different versions');
    });

    it('show what an old server reports as text', async () => {
      await lab.servers.sh('host2', 'echo "logLevel: debug" >>/var/lib/nestor/cluster.yaml');
      await lab.until(async () => {
        const { causes } = await readStatus('host3', NEW);
        expect(causes).toContainEqual(
          expect.objectContaining({ id: 'older-server-reports', object: expect.objectContaining({ name: 'host2' }) }),
        );
      });
    });
  });

  describe('three servers after nestor upgrade', () => {
    beforeAll(async () => {
      await lab.servers.sh('host2', "sed -i '/^logLevel: debug$/d' /var/lib/nestor/cluster.yaml");
      await installation.update();
      await lab.sh('nestor upgrade');
      await lab.servers.waitUntilHealthy('host1');
    });

    it('list the Compose releases from before, and roll back to one that the old command has made', async () => {
      expect(serverVersions(await lab.servers.status('host1'))).toEqual([version, version, version]);
      expect(await shop.listReleases(NEW)).toMatchObject([
        { number: 1, status: 'deployed', isCurrent: false },
        { number: 2, status: 'deployed', isCurrent: true },
      ]);
      expect(await shop.compose(NEW, 'rollback 1')).toContain('Release 3 deployed');
      await shop.expectRunning({ variable: 'one', image: 'one' });
      expect(await lab.sh('kubectl get releases -n shop')).toMatch(/shop +3 +Deployed +rollback 1/);
    });

    it('take a Compose release from the old command', async () => {
      await shop.upload(oldCommand, 'four');
      expect(await shop.deploy(oldCommand, 'four')).toContain('Release 4 deployed');
      await shop.expectRunning({ variable: 'four', image: 'four' });
      expect((await shop.listReleases(NEW)).at(-1)).toMatchObject({ number: 4, isCurrent: true });
    });

    it("refuse the old command where it would unmount the claim for an image's VOLUME", async () => {
      await shop.upload(NEW, 'five', { Volumes: { '/data': {} } });
      // The old command has not recorded the VOLUMEs of the running image.
      await expect(shop.deploy(NEW, 'five')).rejects.toThrow('--accept container-data:app');
      await shop.deploy(NEW, 'five', '--accept container-data:app');
      await shop.compose(NEW, 'exec -T app cp /version /data/kept');
      await expect(shop.deploy(oldCommand, 'six')).rejects.toThrow('would lose the volume with the data of /data');
      await shop.expectRunning({ variable: 'five', image: 'five' });
      await shop.deploy(NEW, 'six');
      expect(await shop.compose(NEW, 'exec -T app cat /data/kept')).toBe('five');
    });
  });
});
