/** @needs root nats btrfs postgres seaweedfs restic newest-restic sshd */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '#host';
import { type BackupSummary } from '#servers-api';
import { expectAdviceWorks } from '../../tools/advice';
import { eventually } from '../../tools/eventually';
import { ServerUser } from '../advice/server-user';
import { Database } from '../database';
import { createBucket, startS3 } from '../s3-server';
import { ServersLab, START_MS } from '../servers-lab';
import { DIGEST, evaluateIn, startKeepers, writeRandomFiles } from './keepers';

jest.setTimeout(3 * START_MS);

const servers = ['host1', 'host2', 'host3'];
const LOCATION = 'restic:s3://backups/shop';
const ENDPOINT = 'http://10.0.0.14:8333';

// host4 serves S3 behind a line of 6 Mbit/s. host5 serves SFTP, and is the machine that is left at the end.
describe.each([
  ["the distribution's restic", () => findProgram('restic')],
  ['the newest restic', () => process.env['NESTOR_TEST_NEWEST_RESTIC']],
])('backups of three servers with %s', (_, findRestic) => {
  let lab: ServersLab;
  let root: ServerUser;
  let fromStandby: string;
  const file = (name: string): string => join(lab.directory, name);
  const sh = (script: string): Promise<string> => lab.sh('host1', script);
  const backUp = async (): Promise<BackupSummary> =>
    JSON.parse(await sh('nestor server backup -o json')) as BackupSummary;
  const listUrls = async (): Promise<string[]> =>
    (JSON.parse(await sh('nestor server backup list -o json')) as BackupSummary[]).map(({ url }) => url);
  const query = (sql: string, host = 'host1'): Promise<string> =>
    eventually(
      async () => (await lab.sh(host, `kubectl exec postgres-0 -c postgres -- psql -Atc '${sql}'`)).trim(),
      START_MS,
    );
  const readDigests = (host?: string): Promise<string[]> =>
    Promise.all(['local', 'replicated'].map((pod) => evaluateIn(lab, `shop/${pod}`, DIGEST, host)));

  beforeAll(async () => {
    lab = await ServersLab.create(5);
    root = new ServerUser(lab, 'host1');
    writeFileSync(file('credentials'), 'aws_access_key_id = id\naws_secret_access_key = secret\n');
    writeFileSync(file('key'), 'the key of this repository\n');
    await startS3(lab, 'host4');
    await sh(`ln -sf ${findRestic()} ${file('programs/restic')}`);
    await lab.formCluster('--runtime native --replicated-volumes 2Gi', servers);
    await createBucket(lab, 'host4', 'backups');
    await lab.must('switch', 'tc qdisc add dev to-host4 root tbf rate 6mbit burst 32k latency 400ms');
    const database = new Database(lab, 'host2');
    await database.importImage('host2');
    await sh('kubectl cordon host1 host3');
    await database.apply('host1', { storageClass: 'local-path' });
    await query('create table written as select generate_series(1, 1000) as n');
    await sh('kubectl create namespace shop');
    // Cordons place the pods, because a node selector would keep them off the machine of the restore.
    await sh('kubectl uncordon host3; kubectl cordon host2');
    await startKeepers(lab, [{ name: 'local' }, { name: 'replicated', storageClass: 'replicated' }]);
    await sh('kubectl uncordon host1 host2');
    for (const pod of ['local', 'replicated']) await evaluateIn(lab, `shop/${pod}`, writeRandomFiles(2));
  });
  afterAll(() => lab?.destroy());

  it('refuses an endpoint or credentials that do not work, and then backs up', async () => {
    const settings = `backupLocation=${LOCATION} backupKeyFile=${file('key')} backupS3Endpoint=${ENDPOINT}
      backupS3CredentialsFile=${file('credentials')} backupSchedule=off`.replace('\n', '');
    const set = (from: string, to: string): Promise<string> =>
      sh(`nestor server config set ${settings.replace(from, to)}`);
    await expect(set(':8333', ':8334')).rejects.toThrow('ECONNREFUSED');
    writeFileSync(file('wrong'), 'aws_access_key_id = id\naws_secret_access_key = wrong\n');
    await expect(set('/credentials', '/wrong')).rejects.toThrow('SignatureDoesNotMatch');
    await set('', '');
    expect(await backUp()).toMatchObject({ volumes: 3, missingVolumes: [], problems: [], namespaceProblems: [] });
  });

  it('loses no backup when a server loses its power during an upload, and goes on', async () => {
    const before = await listUrls();
    await evaluateIn(lab, 'shop/local', writeRandomFiles(10));
    lab.start('host3', 'exec nestor server backup');
    await lab.sh('host3', 'until pgrep -f "restic.*claim:shop/loca[l]" >/dev/null; do sleep 0.1; done; sleep 3');
    await lab.crash('host3');
    await lab.waitForProblem('host1', { id: 'backup-failed' });
    expect(await listUrls()).toEqual(before);

    // host3 also has the primary of the replicated volume.
    await expect(backUp()).rejects.toThrow('it has shop/replicated from the standby on host');
    fromStandby = (await listUrls()).at(-1)!;
    await lab.boot('host3');
    lab.startServer('host3');
    await readDigests();
    expect(await backUp()).toMatchObject({ volumes: 3, problems: [] });
  });

  it('reports a bucket that is unreachable, and backs up when it has returned', async () => {
    await lab.setCable('host4', 'down');
    await expect(backUp()).rejects.toThrow('10.0.0.14:8333');
    await expectAdviceWorks(root, 'backup-failed', 'take-backup', {
      before: () => lab.setCable('host4', 'up'),
      limitMs: START_MS,
    });
  });

  it('backs up to an SFTP server, and reports it when that is full', async () => {
    const options = `-o HostKey=${file('host-key')} -o AuthorizedKeysFile=${file('ssh-key.pub')} -o StrictModes=no -o "Subsystem=sftp internal-sftp"`;
    await lab.sh(
      'host5',
      `for key in ${file('host-key')} ${file('ssh-key')}; do ssh-keygen -q -N '' -t ed25519 -f $key; done
      mkdir -p /run/sshd /var/lib/sftp; mount -t tmpfs -o size=4m none /var/lib/sftp; /usr/sbin/sshd -f /dev/null -p 2222 ${options}
      ssh-keyscan -p 2222 10.0.0.15 >${file('known-hosts')}`,
    );
    const settings = `backupLocation=restic:sftp://root@10.0.0.15:2222//var/lib/sftp/shop backupSshKeyFile=${file('ssh-key')}`;
    await expect(sh(`nestor server config set ${settings}`)).rejects.toThrow('Host key verification failed');
    const trusting = `${settings} backupSshKnownHostsFile=${file('known-hosts')}`;
    await expect(sh(`nestor server config set ${trusting.replace('/var/lib/sftp', '/proc')}`)).rejects.toThrow(
      'cannot write to',
    );
    await sh(`nestor server config set ${trusting}`);
    await expect(backUp()).rejects.toThrow(/restic backup failed/);
    await lab.sh('host5', 'mount -o remount,size=1g /var/lib/sftp');
    const { url } = await backUp();
    await sh(`nestor server backup restore ${url} --claim shop/local --as from-sftp`);

    const replaceBallast = (megabytes: number): Promise<string> =>
      evaluateIn(lab, 'shop/local', `fs.writeFileSync("ballast", crypto.randomBytes(${megabytes}e6))`);
    for (const megabytes of [40, 1]) await replaceBallast(megabytes).then(backUp);
    // The new ballast is one pack, which does not fit. The room is enough for the other volumes and the store, so the backup is incomplete, and does not fail.
    const leaveLittleRoom = 'mount -o remount,size=$(($(du -sk /var/lib/sftp | cut -f1) + 10000))k /var/lib/sftp';
    await lab.sh('host5', leaveLittleRoom);
    await replaceBallast(12);
    await expect(backUp()).rejects.toThrow('lower backupRetention');
    const keeps = ['Hourly', 'Daily', 'Weekly', 'Monthly'].map((kind) => `backupKeep${kind}`);
    await sh(`nestor server config set backupRetention=1 ${keeps.map((key) => `${key}=0`).join(' ')} --yes`);
    await expectAdviceWorks(root, 'backup-incomplete', 'take-backup');
    await replaceBallast(0);
    await sh(`nestor server config unset backupRetention ${keeps.join(' ')}`);
    await sh(
      `nestor server config set backupLocation=${LOCATION}; nestor server config unset backupSshKeyFile backupSshKnownHostsFile`,
    );
  });

  it('brings all data back on one other machine, with one command', async () => {
    await query('insert into written select generate_series(1001, 2000)');
    const digests = await readDigests();
    const { url } = await backUp();
    for (const host of servers) await lab.crash(host);
    const access = `--key-file ${file('key')} --s3-endpoint ${ENDPOINT} --s3-credentials-file ${file('credentials')}`;
    const restore = lab.start(
      'host5',
      `exec nestor server restore ${LOCATION} --alone --address 10.0.0.15 ${access} --foreground`,
    );
    await restore.printed(/ is ready/);
    expect(restore.output).toContain(`Reading ${url}`);
    await new Database(lab).importImage('host5');
    expect(await query('select count(*) from written', 'host5')).toBe('2000');
    expect(await readDigests('host5')).toEqual(digests);
    expect(await lab.sh('host5', 'nestor server backup; nestor server backup list')).toContain(url);

    await lab.reinstall('host5');
    const incomplete = `exec nestor server restore ${fromStandby} --alone --address 10.0.0.15 ${access} --foreground`;
    await lab.start('host5', incomplete).printed(/ is ready/);
    expect(await evaluateIn(lab, 'shop/replicated', DIGEST, 'host5')).toBe(digests[1]);
  });
});
