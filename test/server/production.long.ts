/** @needs root nats dockerd pebble wireguard sshd sudo pinned-node btrfs postgres restic seaweedfs */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { type BackupSummary } from '#servers-api';
import { eventually } from '../tools/eventually';
import { Pebble } from '../tools/pebble';
import { documentedSteps } from './documented-steps';
import { createBucket, startS3 } from './s3-server';
import { ServersLab, START_MS } from './servers-lab';
import { SshLab } from './ssh/ssh-lab';

const page = readFileSync(join(__dirname, '../../docs/operate/production.md'), 'utf8');
const servers = ['host1', 'host2', 'host3'];
const addresses = servers.map((host) => ServersLab.ipOf(host));
const S3_ADDRESS = '10.0.0.14';

/** The page's commands have to install these packages, in addition to those that each machine of `SshLab` lacks. */
const missingPackages = { 'btrfs-progs': ['btrfs', 'mkfs.btrfs'], restic: ['restic'], rsync: ['rsync'] };

const orders = [
  { id: 1, item: 'tea' },
  { id: 2, item: 'coffee' },
];
const migratedOrders = orders.map((order) => ({ ...order, quantity: 1 }));

/** The shell blocks of a section of the page, with the lab's addresses. */
function blocksOf(heading: string): string[] {
  return documentedSteps(page, heading).map(({ script }) =>
    script
      .replace(/203\.0\.113\.(\d)/g, (_, last: string) => `10.0.0.${Number(last) + 6}`)
      .replace('https://s3.example.com', `http://${S3_ADDRESS}:8333`),
  );
}

/** A backup by hand is refused while the hourly one runs. Resolves when the full hour is neither just past nor about to come. */
async function avoidHourlyBackup(): Promise<void> {
  while ([59, 0, 1].includes(new Date().getMinutes())) await wait(1_000);
}

jest.setTimeout(4 * START_MS);

// The tests build on each other. host4 is the laptop, and also serves S3 and runs the CI job.
describe('the commands of docs/operate/production.md', () => {
  let lab: ServersLab;
  let ssh: SshLab;
  let pebble: Pebble;
  let kubeconfigSecret: string;

  /** Runs a script in the project's folder, and says yes to the questions of `nestor server`. Resolves with its stdout and stderr in one text. */
  async function onLaptop(script: string): Promise<string> {
    const command = ssh.start(`cd orders\n${script.replace(/^nestor server /gm, 'yes | $&')}`);
    if ((await command.exitCode) !== 0) lab.throwWithLogs(new Error(`${script}: ${command.output}`));
    return command.output;
  }
  const readJson = async <T>(script: string): Promise<T> => JSON.parse(await onLaptop(`${script} 2>/dev/null`)) as T;
  const listBackups = (): Promise<BackupSummary[]> => readJson('nestor server backup list -o json --context prod');
  const curlAt = (address: string): string =>
    `curl -fsS --cacert ${pebble.rootFile} --resolve www.example.com:443:${address} https://www.example.com/orders`;

  async function expectServed(expected: readonly object[]): Promise<void> {
    for (const address of addresses) expect(JSON.parse(await onLaptop(curlAt(address)))).toEqual(expected);
  }

  /** Runs the guide's deploy script as a CI runner would: in a checkout without `.env`, and without the administrator's kubeconfig. */
  function runCiJob(): Promise<string> {
    return onLaptop(`export DEPLOY_KUBECONFIG=${kubeconfigSecret} $(cat .env)
      rm -rf ~/runner; mkdir ~/runner; cp -r . ~/runner/checkout; export HOME=~/runner; cd ~/checkout; rm .env
      export TMPDIR=$HOME CI=true
      ${blocksOf('Deploy from CI')[1]}`);
  }
  const readCiResult = (): Promise<unknown> => readJson('cat ~/runner/checkout/release.json');

  async function addEmptyMachine(host: string): Promise<void> {
    await ssh.addMachine(host);
    for (const [name, programs] of Object.entries(missingPackages)) {
      const folder = `/var/lib/packages/${name}`;
      await lab.sh(host, `mkdir ${folder}; mv $(which ${programs.join(' ')}) ${folder}`);
    }
  }

  async function prepareBucket(): Promise<void> {
    await startS3(lab, ssh.laptop);
    await createBucket(lab, ssh.laptop, 'backups');
    await ssh.sh(`printf 'aws_access_key_id = id\\naws_secret_access_key = secret\\n' >s3-credentials`);
  }

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    ssh = await SshLab.create(lab);
    await Promise.all(servers.map(addEmptyMachine));
    pebble = await Pebble.startInLab(lab);
    pebble.setNames({ 'www.example.com': addresses });
    ssh.variables = { ...ssh.variables, CURL_CA_BUNDLE: pebble.rootFile };
    await lab.startDocker(ssh.laptop);
    await lab.sh(
      ssh.laptop,
      `test/server/production/base-images.sh; docker save postgres:18 >${lab.directory}/postgres.tar
       cp -r examples/orders ~ann; chown -R ann ~ann /run/docker.sock`,
    );
  });
  afterAll(async () => {
    // The lab does not know the cgroups of the laptop's cluster.
    await ssh?.start('nestor down --purge --yes').exitCode;
    await pebble?.destroy();
    await lab?.destroy();
  });

  it('runs the application on the laptop', async () => {
    const [start, order] = blocksOf('Run it on the laptop');
    const [address] = /http:\/\/web\.shop\.localhost(:\d+)?/.exec(await onLaptop(start!))!;
    expect(await onLaptop(order!.replace('http://web.shop.localhost', address))).toContain('{"id":1,"item":"test"}');
  });

  it('creates three healthy servers, and installs what replicated volumes need', async () => {
    const [create, status] = blocksOf('Create three servers');
    const output = await onLaptop(create!.replace('--acme-email', `${pebble.flags} $&`));
    expect(output.match(/installs the packages .*btrfs-progs/g)).toHaveLength(3);
    expect((await onLaptop(status!)).match(/^host\d .* server +ready/gm)).toHaveLength(3);
  });

  it('serves the application over HTTPS from each server, with its database on a replicated volume', async () => {
    // In place of the pull from Docker Hub.
    for (const host of servers) await lab.sh(host, `nestor image load ${lab.directory}/postgres.tar`);
    const [deploy, order] = blocksOf('Deploy');
    expect(await onLaptop(deploy!)).toContain('\nDomain: https://www.example.com\n');
    expect(await onLaptop(order!)).toMatch(/^shop\/data +1.0 GiB .* host\d +host\d/m);
    await expectServed(orders);
    const pods = await onLaptop('kubectl --context prod -n shop get pods -o wide');
    expect(pods.match(/(?<=^web-.* Running .* )host\d/gm)?.sort()).toEqual(servers);
  });

  it('schedules backups to a bucket', async () => {
    await prepareBucket();
    const [configure, check] = blocksOf('Schedule backups');
    await onLaptop(configure!);
    await lab.waitUntilHealthy('host1');
    expect(await onLaptop(check!)).toMatch(/^next backup: \S+:00:00Z$/m);
  });

  it('deploys a migration from CI, without a failed request', async () => {
    const [addUser, , addMigration, check] = blocksOf('Deploy from CI');
    kubeconfigSecret = await onLaptop(`{ ${addUser} } 2>/dev/null`);
    await onLaptop(addMigration!);
    const visitors = addresses.map((address) =>
      lab.start(ssh.laptop, `exec ${curlAt(address)}'?[1-99999]' --no-buffer --rate 2/s`),
    );
    for (const visitor of visitors) await visitor.printed(/coffee/);
    await runCiJob();
    for (const visitor of visitors) {
      await visitor.stop();
      const responses = new Set(visitor.output.trim().split('\n'));
      expect(responses).toEqual(new Set([JSON.stringify(orders), JSON.stringify(migratedOrders)]));
    }
    expect(await readCiResult()).toMatchObject({ release: { phase: 'Deployed', number: 2 } });
    const output = await onLaptop(check!);
    expect(output).toContain(JSON.stringify(migratedOrders));
    expect(output).toMatch(/^2 .* ci-1 +deployed/m);
  });

  it('fails the job if a migration fails, and keeps serving', async () => {
    await onLaptop("echo 'alter table oders add column price integer;' >migrations/003-price.sql");
    await expect(runCiJob()).rejects.toThrow(
      /relation "oders" does not exist[^]*correct the one that has failed[^]*nestor volume rollback \S+ --context <context>/,
    );
    expect(await readCiResult()).toMatchObject({ release: { phase: 'Failed', returnedTo: 2 } });
    await expectServed(migratedOrders);
    await onLaptop('rm migrations/003-price.sql');
  });

  it('restores a backup beside the original, without starting a pod', async () => {
    const [backUp, restore] = blocksOf('Run a drill');
    await avoidHourlyBackup();
    const [url] = /(?<=^Verified )\S+(?=: )/m.exec(await onLaptop(backUp!))!;
    expect(await listBackups()).toContainEqual(expect.objectContaining({ url, volumes: 1, problems: [] }));
    await onLaptop(restore!.replace('BACKUP', url));
    expect(await onLaptop('kubectl --context prod -n shop-drill get pods,ingresses')).toContain('No resources found');
  });

  it('finds the orders from before the backup in the copy, and not the later one', async () => {
    const output = await onLaptop(blocksOf('Run a drill')[2]!);
    const rows = output.match(/^ +\d+ \|.*/gm)?.map((row) => row.replaceAll(' ', ''));
    expect(rows).toEqual(['1|tea|1', '2|coffee|1']);
  });

  it('deletes the copy, and leaves the original with all orders', async () => {
    await onLaptop(blocksOf('Run a drill')[3]!);
    await expectServed([...migratedOrders, { id: 3, item: 'cake', quantity: 1 }]);
    expect(await onLaptop('kubectl --context prod get namespaces')).not.toContain('shop-drill');
    await lab.waitUntilHealthy('host1');
  });

  it('takes a backup by itself when the schedule is due', async () => {
    const before = await listBackups();
    await onLaptop("nestor server config set backupSchedule='* * * * *' --ssh root@10.0.0.11");
    const backups = await eventually(async () => {
      const listed = await listBackups();
      expect(listed.length).toBeGreaterThan(before.length);
      return listed;
    }, START_MS);
    for (const backup of backups) expect(backup).toMatchObject({ volumes: 1, missingVolumes: [], problems: [] });
  });
});
