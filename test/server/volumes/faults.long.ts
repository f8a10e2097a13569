/** @needs root nats btrfs postgres */
import { START_MS } from '../servers-lab';
import { VolumeLab } from './volume-lab';

jest.setTimeout(3 * START_MS);

describe('replicated volumes with damaged and full disks', () => {
  let lab: VolumeLab;
  const pool = '/var/lib/nestor/pool';

  /** Starts a pod whose volume has a note, and waits for the standby. */
  async function create(name: string) {
    await lab.startPod(name, 'replicated');
    await lab.inPod(name, 'echo first >/data/note');
    const { primary, standbys, volume } = await lab.replicated(`default/${name}`);
    const [standby, folder] = [standbys[0]!.node, `${pool}/data/volumes/${volume}`];
    const current = `${folder}/$(node -p 'require("${pool}/data/records.json")["${volume}"].current')`;
    const onStandby = (script: string): Promise<string> => lab.servers.sh(standby, script);
    const expectCopy = (text: string): Promise<void> =>
      lab.until(async () => expect(await onStandby(`cat ${current}/data/note`)).toBe(`${text}\n`));
    return { primary, standby, folder, current, onStandby, expectCopy };
  }
  const expectProblem = (problem: RegExp): Promise<void> =>
    lab.until(() => expect(lab.sh('nestor status')).rejects.toThrow(problem));

  beforeAll(async () => {
    lab = await VolumeLab.create();
    await lab.formCluster('');
    await lab.importImage();
    await lab.sh('nestor server config set replicatedVolumes=1Gi volumeRebuildRate=2 deletedVolumeRetention=0');
  });
  afterEach(async () => {
    await lab.sh('kubectl delete pod,pvc --all --timeout 60s');
    await lab.until(async () => expect(await lab.sh('kubectl get replicatedvolumes,pv -o name')).toBe(''));
  });
  afterAll(() => lab?.servers.destroy());

  it('copies nothing for an unchanged volume, hides btrfs from its pod, and keeps its pool', async () => {
    const { primary, folder, onStandby } = await create('idle');
    // Older snapshots may still be deleted.
    const latest = `ls ${folder} | tail -1`;
    const before = await onStandby(latest);
    await lab.inPod('idle', 'cat /data/note');
    await lab.replicated('default/idle');
    expect(await onStandby(latest)).toBe(before);
    const mount = '/var/lib/nestor/nodes/*/pods/*/volumes/kubernetes.io~csi/*/mount';
    await expect(lab.servers.sh(primary, `cd ${mount}; btrfs subvolume create own`)).rejects.toThrow(
      /not a btrfs|ioctl/,
    );
    await expect(lab.sh('nestor server config unset replicatedVolumes')).rejects.toThrow('has replicated volumes');
    await expect(lab.servers.sh(primary, 'nestor server leave --force')).rejects.toThrow('has copies');
  });

  it('replaces a standby that was changed by hand', async () => {
    const { current, onStandby, expectCopy } = await create('changed');
    await onStandby(`btrfs property set -f ${current} ro false; rm ${current}/data/note`);
    await lab.inPod('changed', 'echo second >/data/note');
    await expectCopy('second');
  });

  it('rebuilds a deleted standby, also if the stream is cut off', async () => {
    const { primary, folder, current, onStandby } = await create('cut');
    await lab.inPod('cut', 'head -c 20M /dev/urandom >/data/large');
    await lab.replicated('default/cut');
    await onStandby(`btrfs subvolume delete ${folder}/*`);
    await lab.until(() => lab.servers.sh(primary, "pkill -KILL -f '^btrfs --quiet send'"));
    const readFiles = (host: string, path: string): Promise<string> =>
      lab.servers.sh(host, `cd ${path}/data && cat note && cksum <large`);
    const expected = await readFiles(primary, `${folder}/live`);
    // When the rebuild fails, the controller starts another on the third server. Whichever finishes first stays as the standby.
    await lab.until(async () => {
      const { standbys } = await lab.volume('default/cut');
      expect(standbys).toHaveLength(1);
      expect(await readFiles(standbys[0]!.node, current)).toBe(expected);
    });
  });

  it("keeps the last copy while the standby's pool is full", async () => {
    const { onStandby, expectCopy } = await create('full');
    await expect(onStandby(`cat /dev/zero >${pool}/btrfs/filler`)).rejects.toThrow('No space left');
    await lab.inPod('full', 'head -c 20M /dev/urandom >/data/large; echo second >/data/note');
    await lab.until(async () => expect(await lab.sh('kubectl get replicatedvolumes')).toContain('No space left'));
    await expectCopy('first');
    await expectProblem(/almost full/);
    await onStandby(`rm ${pool}/btrfs/filler`);
    await lab.replicated('default/full');
    await lab.servers.waitUntilHealthy('host1');
  });

  it('gives no pod an empty volume after a reboot without the pool, and promotes the standby', async () => {
    const { primary } = await create('lost');
    await lab.servers.crash(primary);
    await lab.servers.boot(primary);
    await lab.servers.sh(primary, `rm -r ${pool}`);
    lab.servers.startServer(primary);
    await expectProblem(/data of the volume is missing[^]*nestor volume promote default\/lost/);
    await lab.sh('nestor volume promote lost --yes; kubectl wait pod/lost --for delete');
    await lab.startPod('lost');
    expect(await lab.inPod('lost', 'cat /data/note')).toBe('first');
  });

  it('restores a claim whose primary is down, with the command that the status prints', async () => {
    const { primary } = await create('saved');
    lab.avoid(primary);
    await lab.sh('nestor server backup; mv /var/lib/nestor-backups/*.tar /var/lib/saved.tar');
    await lab.servers.crash(primary);
    await expectProblem(new RegExp(`saved in default: The volume is unavailable on ${primary}`));
    expect(await lab.sh(`nestor server remove ${primary} --dry-run`)).toContain('the copy of default/saved');
    const printed = await lab.sh('nestor server backup restore /var/lib/saved.tar --claim default/saved --overwrite');
    expect(printed).toContain(`deletes the pod saved on ${primary}`);
    await lab.startPod('saved');
    expect(await lab.inPod('saved', 'cat /data/note')).toBe('first');
    await lab.servers.boot(primary);
    lab.servers.startServer(primary);
    const [, retained] = /stays in the PersistentVolume (.*)\./.exec(printed)!;
    await lab.sh(`kubectl patch pv ${retained} -p '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'`);
    await lab.until(() => lab.sh(`kubectl wait node/${primary} --for condition=Ready`));
  });

  it('moves a volume off a server that leaves, and restores the whole cluster', async () => {
    const { primary } = await create('last');
    await lab.inPod('last', 'echo second >/data/note');
    await lab.servers.sh(primary, 'nestor server leave; test ! -e /var/lib/nestor');
    lab.avoid(primary);
    expect((await lab.volume('default/last')).standbys).toEqual([
      expect.objectContaining({ ageSeconds: expect.any(Number) }),
    ]);
    await lab.until(async () => expect(await lab.sh('kubectl get volumepools -o name')).not.toContain(primary));
    await lab.startPod('last');
    lab.client = (await lab.replicated('default/last')).primary;
    await lab.sh('nestor server config unset deletedVolumeRetention');
    await lab.startPod('deleted', 'replicated');
    await lab.sh('kubectl delete pod/deleted pvc/deleted');
    await lab.until(async () => expect(await lab.sh('nestor volume list')).toMatch(/^default\/deleted +deleted /m));
    await lab.sh('nestor logs --since 1m; nestor server backup');
    for (const host of lab.servers.hosts) await lab.servers.reinstall(host);
    await lab.sh(
      `nestor server restore /var/lib/nestor-backups/*.tar; nestor image import ${lab.servers.directory}/postgres.tar postgres:18`,
    );
    expect((await lab.sh('kubectl get nodes')).match(/ Ready /g)).toHaveLength(1);
    expect(await lab.sh('kubectl get volumepools -o name')).toBe(`volumepool.volumes.nestor.dev/${lab.client}`);
    await lab.until(async () =>
      expect(await lab.sh('kubectl get -A apiservices,endpointslices')).not.toContain('logs'),
    );
    await lab.sh(`kubectl delete node -l kubernetes.io/hostname!=${lab.client}`);
    expect(await lab.until(() => lab.inPod('last', 'cat /data/note'))).toBe('second');
    // The backup has no data of the deleted claim, so the restored cluster must not miss it.
    expect(await lab.sh('nestor status 2>&1 || true')).not.toContain('default/deleted');
    await lab.sh('nestor server config set deletedVolumeRetention=0');
  });

  it('removes empty pools when the setting is unset', async () => {
    await lab.sh(`nestor server config unset replicatedVolumes; test ! -e ${pool}`);
    expect(await lab.sh('kubectl get volumepools -o name')).not.toContain(lab.client);
  });
});
