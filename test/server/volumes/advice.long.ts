/** @needs root nats btrfs postgres */
import { START_MS } from '../servers-lab';
import { DISK, VolumeLab } from './volume-lab';

jest.setTimeout(4 * START_MS);

describe('the commands that Nestor advises', () => {
  let lab: VolumeLab;

  beforeEach(async () => {
    lab = await VolumeLab.create();
    await lab.addDisks(2);
    await lab.formCluster(`--replicated-volumes ${DISK}`);
    await lab.importImage();
  });
  afterEach(() => lab?.servers.destroy());

  it('lead from a server that has missed a failover to one with the latest data', async () => {
    const { servers } = lab;
    await lab.startDatabase('replicated', '200Mi');
    const { primary: former } = await lab.replicated();
    const backup = `${servers.directory}/store.tar`;
    await lab.sh(
      `nestor server backup store; cp $(ls -t /var/lib/nestor/server/store-backups/*.tar | head -1) ${backup}`,
    );
    await servers.corruptStore(former);
    await servers.crash(former);
    lab.avoid(former);
    await lab.until(() => lab.sh('nestor volume promote data-postgres-0 --yes'));
    await lab.query('insert into written default values');

    for (const host of servers.hosts.filter((one) => one !== former)) await servers.corruptStore(host);
    for (const host of servers.hosts.filter((one) => one !== former)) await servers.crash(host);
    for (const host of servers.hosts) await lab.reboot(host);
    for (const host of servers.hosts) await lab.until(() => servers.sh(host, 'test -e /var/lib/nestor/store/damage'));
    const recover = `nestor server recover --from-backup ${backup} --yes`;
    const refusal = await servers.sh(former, `${recover} 2>&1 && echo recovered || true`);
    expect(refusal).toContain('outdated data of default/data-postgres-0');

    lab.client = /(?<=--from-backup on )host\d/.exec(refusal)![0];
    await lab.sh(recover);
    for (const host of servers.hosts.filter((one) => one !== lab.client))
      await servers.sh(host, 'echo yes | nestor server repair');
    expect(await lab.query('select count(*) from written')).toBe('1');
  });

  it('keep a migrated claim when its former server leaves, and complete the backup after that has rejoined', async () => {
    const { servers } = lab;
    await lab.startPod('notes', 'local-path');
    await lab.inPod('notes', 'echo kept >/data/note');
    const host = await lab.sh('kubectl get pod notes -o jsonpath={.spec.nodeName}');
    await lab.sh('kubectl delete pod notes; nestor volume migrate notes');
    await lab.replicated('default/notes');
    lab.avoid(host);
    await expect(servers.sh(host, 'nestor server leave')).rejects.toThrow(
      /former files of default\/notes[^]*nestor volume discard pvc-/,
    );
    await servers.sh(host, 'nestor server leave --delete-volumes');
    await servers.join(host, /nestor1:\S+/.exec(await lab.sh('nestor server token'))![0]);

    const incomplete = await lab.sh('nestor server backup 2>&1 || true');
    await lab.sh(/kubectl delete persistentvolume [\w-]+/.exec(incomplete)![0]);
    expect(await lab.sh('nestor server backup 2>&1')).toContain('skipped the volume pvc-');
    await servers.waitUntilHealthy(lab.client);
    await servers.sh(host, 'examples/postgres/image.sh | nestor image import - postgres:18');
    await lab.startPod('notes');
    expect(await lab.inPod('notes', 'cat /data/note')).toBe('kept');
  });
});
