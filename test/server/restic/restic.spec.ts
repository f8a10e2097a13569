/** @needs root nats btrfs restic */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BackupSummary } from '#servers-api';
import { expectAdviceWorks } from '../../tools/advice';
import { readSections } from '../../tools/read-sections';
import { isLong, onlyInLongRun } from '../../tools/run-settings';
import { ServerUser } from '../advice/server-user';
import { ServersLab, START_MS } from '../servers-lab';
import { DIGEST, evaluateIn, startKeepers, writeRandomFiles } from './keepers';

jest.setTimeout(2 * START_MS);

const KEY = 'the key of this repository';
const pods = ['data-db-0', 'replicated', 'on-worker'];

// host1 is the server, host2 a worker, and host3 first uses only restic, and then restores the cluster.
describe('backups with restic', () => {
  let lab: ServersLab;
  let root: ServerUser;
  let first: BackupSummary;
  let damaged: BackupSummary;
  let digests: string[];
  const file = (name: string): string => join(lab.directory, name);
  const sh = (script: string): Promise<string> => lab.sh('host1', script);
  const restic = (): string => `restic -r ${file('repository')} --password-file ${file('key')} --no-cache`;
  const backUp = async (): Promise<BackupSummary> =>
    JSON.parse(await sh('nestor server backup -o json')) as BackupSummary;
  const list = async (): Promise<BackupSummary[]> =>
    JSON.parse(await sh('nestor server backup list -o json')) as BackupSummary[];
  const readDigests = (namespace: string): Promise<string[]> =>
    Promise.all(pods.map((pod) => evaluateIn(lab, `${namespace}/${pod}`, DIGEST)));
  const readLocalDigest = async (host: string, claim: string): Promise<string> => {
    const volume = `$(kubectl get -n shop pvc ${claim} -o jsonpath={.spec.volumeName})`;
    return (await lab.sh(host, `cd /var/lib/nestor/nodes/*/local-volumes/${volume}; node -p '${DIGEST}'`)).trim();
  };
  const restoreAlone = (url: string): string =>
    `nestor server restore ${url} --alone --address 10.0.0.13 --key-file ${file('key')} --runtime native`;
  const storedBytes = (): number => parseInt(execFileSync('du', ['-sb', file('repository')], { encoding: 'utf8' }));

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    root = new ServerUser(lab, 'host1');
    writeFileSync(file('key'), `${KEY}\n`);
    writeFileSync(file('other-key'), 'the key of another repository\n');
    await lab.init('host1', '--runtime native --replicated-volumes 2Gi');
    await lab
      .start('host2', `exec ${await lab.workerCommand()} --runtime native --data-dir /var/lib/nestor`)
      .printed(/has joined/);
    await sh('kubectl create namespace shop; tar -c -C examples hello | nestor image import -n shop - files');
    const hook = JSON.stringify(['node', '-e', 'fs.writeFileSync("dump", "by the hook")']);
    await startKeepers(lab, [
      { name: 'data-db-0', host: 'host1', annotations: { 'pre.hook.backup.velero.io/command': hook } },
      { name: 'replicated', storageClass: 'replicated' },
      { name: 'on-worker', host: 'host2' },
    ]);
    const oddFiles = 'fs.symlinkSync("/etc", "link"); fs.chmodSync("file1", 0o4710); fs.utimesSync("file2", 9, 9)';
    await Promise.all(pods.map((pod) => evaluateIn(lab, `shop/${pod}`, `${writeRandomFiles(20)}; ${oddFiles}`)));
    // Without its holes, this file would not fit into the claim.
    const sparse =
      'fs.mkdirSync("folder"); fs.writeFileSync("folder/sparse", ""); fs.truncateSync("folder/sparse", 8e7)';
    await evaluateIn(lab, 'shop/replicated', sparse);
  });
  afterAll(() => lab?.destroy());

  it('tries the settings before it accepts them', async () => {
    const location = `backupLocation=restic:${file('repository')}`;
    await expect(sh(`nestor server config set ${location}`)).rejects.toThrow('needs backupKeyFile');
    await expect(sh('nestor server config set backupLocation=/proc/backups')).rejects.toThrow(
      'cannot write to /proc/backups',
    );
    await sh(`nestor server config set ${location} backupKeyFile=${file('key')} backupSchedule=off`);
    first = await backUp();
    expect(first).toMatchObject({ volumes: 3, missingVolumes: [], problems: [], namespaceProblems: [] });
    expect((await lab.status('host1')).risks).toMatchObject([{ id: 'backup-on-own-disk' }]);
    await expect(sh(`nestor server config set backupKeyFile=${file('other-key')}`)).rejects.toThrow('the key is wrong');
  });

  it('stores only what has changed, also if a file keeps its size and its time', async () => {
    const before = storedBytes();
    const change =
      'fs.writeFileSync("file2", crypto.randomBytes(1e6)); fs.utimesSync("file2", 9, 9); fs.rmSync("file3")';
    await Promise.all(pods.map((pod) => evaluateIn(lab, `shop/${pod}`, change)));
    const second = await backUp();
    // restic's chunks of a worker's archive span its files, and have up to 8 MiB.
    expect(storedBytes() - before).toBeLessThan(before / 3);
    expect((await list()).map(({ url }) => url)).toEqual([first.url, second.url]);
    digests = await readDigests('shop');
  });

  onlyInLongRun(() => {
    it('restores a copy of a namespace through the API', async () => {
      const { name } = (await list()).at(-1)!;
      await sh(`nestor server backup restore ${name} -n shop --as copy --kubeconfig $KUBECONFIG`);
      expect(await readDigests('copy')).toEqual(digests);
      expect(await evaluateIn(lab, 'copy/data-db-0', 'fs.readFileSync("dump", "utf8")')).toBe('by the hook');
      expect(await sh('nestor image list -n copy')).toContain('files');
      await sh('kubectl delete namespace copy');
    });
  });

  it("gives a volume's files to restic alone, with the manual's commands", async () => {
    const commands = readSections('docs/reference/restic.md').get('Get files with restic alone')!;
    await lab.sh('host3', `cd; cp ${file('key')} backup.key\n${commands.replace(/s3:\S+/, file('repository'))}`);
    const digestIn = async (folder: string): Promise<string> =>
      (await lab.sh('host3', `cd ~/${folder}; node -p '${DIGEST}'`)).trim();
    expect([await digestIn('restored/claims/shop/data-db-0'), await digestIn('pvc-*')]).toEqual([
      digests[0],
      digests[2],
    ]);
  });

  onlyInLongRun(() => {
    it('leaves out a volume with a huge sparse file, and blames only its namespace', async () => {
      // A worker sends an archive, which has no holes.
      const keepers = ['shop/data-db-0', 'shop/on-worker'];
      for (const keeper of keepers)
        await evaluateIn(lab, keeper, 'fs.writeFileSync("sparse", ""); fs.truncateSync("sparse", 2 ** 40)');
      await expect(backUp()).rejects.toThrow('the volume shop/data-db-0: it is left out');
      expect((await list()).at(-1)).toMatchObject({
        volumes: 2,
        missingVolumes: ['shop/data-db-0 on host1'],
        problems: [],
      });
      for (const keeper of keepers) await evaluateIn(lab, keeper, 'fs.rmSync("sparse")');
    });

    it("removes another machine's stale lock on request, and prunes expired and unfinished backups", async () => {
      const unfinished = first.name.replace(/-\d{8}T/, '-20200101T');
      await sh(
        `${restic()} backup --tag nestor --tag backup:${unfinished} examples/hello; ${restic()} backup --tag foreign examples/hello`,
      );
      lab.start('host3', `sleep 999 | ${restic()} backup --stdin`);
      await sh(`until ls ${file('repository')}/locks/* >/dev/null 2>&1; do sleep 0.1; done`);
      await lab.crash('host3');
      await lab.boot('host3');
      const keepNone = ['Hourly', 'Daily', 'Weekly', 'Monthly'].map((kind) => `backupKeep${kind}=0`).join(' ');
      await sh(`nestor server config set backupRetention=1 ${keepNone} --yes`);
      await expect(backUp()).rejects.toThrow(/the backup is written, but old ones remain.*already locked/);
      await expectAdviceWorks(root, 'backup-repository-locked', 'unlock-backups');
      expect(root.lastOutput).toContain('Removing the data that no backup has');
      expect(await list()).toHaveLength(1);
      const snapshots = await sh(`${restic()} snapshots --json`);
      expect([snapshots.includes('foreign'), snapshots.includes(unfinished)]).toEqual([true, false]);
    });
  });

  it('does not replace a repository that has vanished', async () => {
    await sh(`mv ${file('repository')} ${file('unmounted')}`);
    await expect(backUp()).rejects.toThrow("which had this cluster's backups, is gone");
    await expect(list()).rejects.toThrow("which had this cluster's backups, is gone");
    await sh(`mv -T ${file('unmounted')} ${file('repository')}`);
  });

  onlyInLongRun(() => {
    it('notices missing data, keeps all backups, and repairs them in a new repository', async () => {
      await evaluateIn(lab, 'shop/data-db-0', 'fs.writeFileSync("new", crypto.randomBytes(3e6))');
      await sh(`touch ${file('before')}`);
      damaged = await backUp();
      digests = await readDigests('shop');
      const pack = (
        await sh(`ls -S $(find ${file('repository')}/data -type f -newer ${file('before')}) | head -1`)
      ).trim();
      await sh(`mv ${pack} ${file('pack')}`);
      await expect(backUp()).rejects.toThrow('restic check failed');
      expect(await list()).toMatchObject([
        { url: damaged.url, problems: [expect.stringContaining('damaged data')] },
        { problems: [expect.stringContaining('restic check failed'), expect.stringContaining('damaged data')] },
      ]);
      // restic 0.14 waits most of a minute for a missing pack, but not for one with wrong bytes.
      await sh(`head -c $(stat -c %s ${file('pack')}) /dev/zero >${pack}`);

      await expectAdviceWorks(root, 'backup-repository-damaged', 'start-new-repository');
      expect(await backUp()).toMatchObject({ problems: [], url: expect.stringMatching(/repository-\d{8}\/nestor-/) });
      const [repaired] = await list();
      expect(repaired).toMatchObject({ name: damaged.name, problems: [] });
      await sh(`nestor server backup restore ${repaired!.url} --claim shop/data-db-0 --as repaired`);
      expect(await readLocalDigest('host1', 'repaired')).toBe(digests[0]);
    });
  });

  it('has the key in no log', () => {
    expect(lab.logs(1e6)).not.toContain(KEY);
    expect(readFileSync(lab.path('host1', 'cluster.yaml'), 'utf8')).not.toContain(KEY);
  });

  // Both tests destroy the cluster, so a run has only one of them.
  onlyInLongRun(() => {
    it('restores all other volumes from a damaged repository, if it is asked to', async () => {
      for (const host of ['host1', 'host2']) await lab.crash(host);
      const restore = restoreAlone(damaged.url);
      await expect(lab.sh('host3', restore)).rejects.toThrow(/Nothing was changed.*--skip-unreadable/);
      expect(await lab.sh('host3', `${restore} --skip-unreadable`)).toMatch(/lacks the volume shop\/data-db-0/);
      expect(await evaluateIn(lab, 'shop/replicated', DIGEST, 'host3')).toBe(digests[1]);
      const ready = 'kubectl get -n shop deployment data-db-0 -o jsonpath={.status.readyReplicas}';
      expect(await lab.sh('host3', ready)).toBe('');
      // The pack has its right size, so the check notices it only because it reads all data.
      await lab.waitForProblem('host3', { id: 'backup-repository-damaged' });
      await expect(lab.sh('host3', 'nestor server backup')).rejects.toThrow(/part 1 of 1 [^]*restic check failed/);

      await lab.sh('host3', 'kubectl delete -n shop deployment,pvc data-db-0');
      await lab.sh('host3', `nestor server config set backupLocation=restic:${file('third')}`);
      expect(await lab.sh('host3', 'nestor server backup')).toContain(`cannot copy ${damaged.name}`);
      expect(await lab.sh('host3', 'nestor status || true')).toContain('only in the damaged repository');
    });
  });
  if (!isLong) {
    it('restores the volumes of the server and of the worker onto one empty machine', async () => {
      const { url } = await backUp();
      for (const host of ['host1', 'host2']) await lab.crash(host);
      await lab.sh('host3', restoreAlone(url));
      expect(await evaluateIn(lab, 'shop/replicated', DIGEST, 'host3')).toBe(digests[1]);
      // These pods select their machines by name, so the test reads their volumes from the disk.
      expect(await readLocalDigest('host3', 'data-db-0')).toBe(digests[0]);
      expect(await readLocalDigest('host3', 'on-worker')).toBe(digests[2]);
    });
  }
});
