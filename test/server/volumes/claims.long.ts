/** @needs root nats btrfs postgres */
import { START_MS } from '../servers-lab';
import { DISK, VolumeLab } from './volume-lab';

jest.setTimeout(4 * START_MS);

describe('data without its claim', () => {
  let lab: VolumeLab;
  const status = (): Promise<string> => lab.sh('nestor status 2>&1 || true');
  const noteOf = (pod: string): Promise<string> => lab.until(() => lab.inPod(pod, 'cat /data/note'));

  async function create(name: string, storageClass: string, note: string, claim?: object): Promise<void> {
    await lab.startPod(name, storageClass, claim);
    await lab.inPod(name, `echo ${note} >/data/note`);
  }

  beforeAll(async () => {
    lab = await VolumeLab.create();
    await lab.addDisks(2);
    await lab.formCluster(`--replicated-volumes ${DISK}`);
    await lab.importImage();
  });
  afterAll(() => lab?.servers.destroy());

  it('lets the data of a deleted claim yield to a new one, and expire', async () => {
    const large = { resources: { requests: { storage: '800Mi' } } };
    await create('first', 'replicated', 'first', large);
    await lab.replicated('default/first');
    await lab.sh('kubectl delete pod,pvc first');
    await create('second', 'replicated', 'second', large);
    await lab.replicated('default/second');
    expect(await lab.sh('kubectl events')).toMatch(/deleted claim default\/first, because .*default\/second needs/);

    await create('plain', 'local-path', 'plain');
    await lab.sh('kubectl delete pod,pvc second plain');
    await lab.until(async () => expect((await lab.sh('nestor volume list')).match(/ deleted /g)).toHaveLength(2));
    await lab.sh('nestor server config set deletedVolumeRetention=0');
    await lab.until(async () => expect(await lab.sh('nestor volume list --unclaimed')).toBe('All data has a claim.'));
    await lab.sh('nestor server config unset deletedVolumeRetention');
  });

  it.each(['local-path', 'replicated'])('brings a claim of %s back after its namespace was deleted', async (name) => {
    await create(name, name, 'kept');
    const undelete = (from: string, to: string) => lab.until(() => lab.sh(`nestor volume undelete ${from} --as ${to}`));
    await lab.sh(`kubectl delete pod,pvc ${name}`);
    await undelete(name, `shop/${name}`);
    await lab.sh('kubectl delete namespace shop');
    await undelete(`shop/${name}`, `default/${name}`);
    await lab.startPod(name);
    expect(await noteOf(name)).toBe('kept');
  });

  it('finishes an undelete that was killed while it replaced a claim', async () => {
    await create('killed', 'local-path', 'old');
    await lab.sh('kubectl delete pod,pvc killed');
    await create('killed', 'local-path', 'new');
    const command = lab.servers.start(lab.client, 'exec nestor volume undelete killed --yes');
    await lab.sh('kubectl wait pod/killed --for jsonpath={.metadata.deletionTimestamp}');
    await command.stop('SIGKILL');
    const [advice] = /nestor volume adopt [\w-]+/.exec(await status()) ?? [];
    await lab.sh(`${advice} --yes`);
    expect(await noteOf('killed')).toBe('old');
  });

  it('starts no pod on superseded data after a recovery from an old backup, and advises how to get all data back', async () => {
    await lab.startDatabase('local-path', '200Mi');
    await create('anew', 'local-path', 'old');
    await lab.sh('nestor server backup store');
    const backup = await lab.sh('ls -t /var/lib/nestor/server/store-backups/*.tar | head -1');

    await lab.sh(`kubectl scale statefulset postgres --replicas 0; kubectl wait pod/postgres-0 --for delete
      nestor volume migrate data-postgres-0; kubectl scale statefulset postgres --replicas 1
      kubectl delete pod,pvc anew`);
    await lab.query('insert into written default values');
    await create('anew', 'local-path', 'new');
    await create('later', 'local-path', 'later');
    await create('unwanted', 'replicated', 'unwanted');
    const unwanted = (await lab.replicated('default/unwanted')).volume;
    await lab.replicated();

    for (const host of lab.servers.hosts) await lab.servers.corruptStore(host);
    for (const host of lab.servers.hosts) await lab.servers.crash(host);
    for (const host of lab.servers.hosts) await lab.reboot(host);
    // `recover --from-backup` refuses while any server has not yet detected that its store is corrupt.
    for (const host of lab.servers.hosts)
      await lab.until(() => lab.servers.sh(host, 'test -e /var/lib/nestor/store/damage'));
    await lab.sh(`echo yes | nestor server recover --from-backup ${backup}`);
    for (const host of lab.servers.hosts.slice(1)) await lab.servers.sh(host, 'echo yes | nestor server repair');

    const advice = await lab.until(async () => {
      const commands = new Set((await status()).match(/nestor volume adopt [\w-]+/g));
      expect(commands.size).toBe(4);
      return [...commands].filter((command) => !command.endsWith(unwanted));
    });
    await lab.until(async () => expect(await lab.sh('kubectl describe pod postgres-0')).toContain('went back in time'));
    await expect(lab.sh('nestor why')).rejects.toThrow('has had other data since then');
    const incomplete = await lab.sh('nestor server backup 2>&1 && echo complete || true');
    expect(incomplete).toContain('it has superseded data of default/data-postgres-0');
    expect(incomplete).toContain(`lacks the volume ${unwanted}, which has data of default/unwanted`);
    const [file] = /(?<=Incomplete backup )\S+\.tar/.exec(incomplete)!;
    const restore = `nestor server backup restore ${file} --claim default/data-postgres-0 --as copy --dry-run 2>&1 || true`;
    expect(await lab.sh(restore)).toContain('the backup has superseded data of it');
    await lab.sh(`nestor volume discard ${unwanted} --yes`);
    for (const command of advice) await lab.sh(`echo yes | ${command}`);

    expect(await lab.query('select count(*) from written')).toBe('1');
    expect(await lab.sh('kubectl get pvc data-postgres-0 -o jsonpath={.spec.storageClassName}')).toBe('replicated');
    expect(await noteOf('anew')).toBe('new');
    await lab.startPod('later');
    expect(await noteOf('later')).toBe('later');
    await lab.servers.waitForProblem('host1', { id: 'backup-incomplete' });
    await lab.sh('nestor server backup');
    await lab.servers.waitUntilHealthy('host1');
  });

  it('names the claim of a local volume when its server is to leave', async () => {
    const host = await lab.sh('kubectl get pod later -o jsonpath={.spec.nodeName}');
    const leave = lab.servers.sh(host, 'nestor server leave --dry-run');
    await expect(leave).rejects.toThrow(/the local volume of default\/later [^]*nestor volume migrate/);
  });

  it('deletes a pool that a former server has kept only on request, and retains the data of a worker', async () => {
    const { servers } = lab;
    const host = (await lab.replicated()).standbys[0]!.node;
    lab.avoid(host);
    await servers.crash(host);
    await lab.until(() => lab.sh(`nestor server remove ${host}`));
    await lab.bootWithDisk(host);
    // Leaves only the pool, as `nestor server leave` does when the pool may have the last copy of a volume.
    await servers.sh(host, 'rm -f /etc/systemd/system/nestor-server.service');
    await servers.sh(host, 'find /var/lib/nestor -mindepth 1 -maxdepth 1 ! -name pool -exec rm -rf {} +');
    await expect(servers.sh(host, 'nestor server leave')).rejects.toThrow('the copy of default/data-postgres-0');
    expect(await servers.sh(host, `ls ${DISK}`)).not.toBe('');
    await servers.sh(host, 'nestor server leave --delete-volumes');
    expect(await servers.sh(host, `ls ${DISK}`)).toBe('');

    await servers
      .start(host, `exec ${await lab.sh('nestor token create')} --data-dir /var/lib/nestor`)
      .printed(/has joined/);
    await lab.sh(`kubectl cordon ${servers.hosts.filter((one) => one !== host).join(' ')}`);
    await lab.sh('examples/postgres/image.sh | nestor image import - postgres:18 -n default');
    await create('on-worker', 'local-path', 'kept');
    await lab.sh('kubectl delete pod,pvc on-worker');
    await lab.until(() => lab.sh('nestor volume undelete on-worker'));
    await lab.startPod('on-worker');
    expect(await noteOf('on-worker')).toBe('kept');
  });
});
