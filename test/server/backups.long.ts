/** @needs root nats postgres seaweedfs */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BackupSummary } from '#servers-api';
import { eventually } from '../tools/eventually';
import { createBucket, startS3 } from './s3-server';
import { ServersLab, START_MS } from './servers-lab';

const example = join(__dirname, '../../examples/postgres');
const servers = ['host1', 'host2', 'host3'];
const endpoint = 'http://10.0.0.14:8333';

/** Opens a new connection to the Service for each row, and prints its number when it is committed. */
const writer = `n=0
while n=$((n + 1)); do
  if psql --quiet --command="insert into written values ($n)"; then echo $n; else echo failed at $(date +%T); fi
  sleep 0.2
done`;

const client = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'writer' },
  spec: {
    nodeName: 'host3',
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        name: 'writer',
        image: 'postgres:18',
        imagePullPolicy: 'IfNotPresent',
        command: ['sh', '-c', writer],
        env: Object.entries({ PGHOST: 'db', PGUSER: 'postgres', PGPASSWORD: 'change-me' }).map(([name, value]) => ({
          name,
          value,
        })),
      },
    ],
  },
};

/** A pod on the worker. It appends its start time to a file in its volume, and its hook adds a line before each backup. */
const notes = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: v1
kind: Pod
metadata:
  name: notes
  annotations:
    pre.hook.backup.velero.io/command: '["node", "-e", "fs.appendFileSync(process.env.FILE, process.argv[1] + os.EOL)", "hook"]'
spec:
  nodeSelector: { kubernetes.io/hostname: host5 }
  containers:
    - name: main
      image: nestor.local/node
      command: [node, -e, "fs.appendFileSync(process.env.FILE, 'start' + os.EOL); setInterval(Date, 1e6)"]
      env: [{ name: FILE, value: /data/notes }]
      volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: notes } }]
`;

jest.setTimeout(4 * START_MS);

// One cluster is backed up, upgraded, lost and restored. host4 is the S3 server, and host5 a worker.
describe('backups and upgrades of three servers', () => {
  let lab: ServersLab;
  const file = (name: string): string => join(lab.directory, name);
  const kubectl = (command: string): Promise<string> => lab.sh('host1', `kubectl ${command}`);
  const lines = (text: string): string[] => text.split('\n').filter((line) => line !== '');
  const query = async (sql: string): Promise<string[]> =>
    lines(await kubectl(`exec postgres-0 -c postgres -- psql -Atc '${sql}'`));
  const written = async (): Promise<string[]> => lines(await kubectl('logs writer'));
  const importImage = (host: string): Promise<string> =>
    lab.sh(host, `nestor image import ${file('image.tar')} postgres:18`);
  const s3Flags = (): string => `--s3-endpoint ${endpoint} --s3-credentials-file ${file('credentials')}`;
  const list = async (): Promise<BackupSummary[]> =>
    JSON.parse(
      await lab.sh('host4', `nestor server backup list s3://backups/shop ${s3Flags()} -o json`),
    ) as BackupSummary[];
  const setHook = (phase: string, ...command: string[]): Promise<string> =>
    kubectl(`annotate --overwrite pod postgres-0 '${phase}.hook.backup.velero.io/command=${JSON.stringify(command)}'`);
  const joinWorker = async (): Promise<void> => {
    const command = (await lab.sh('host1', 'nestor token create')).trim();
    await lab.start('host5', `exec ${command} --data-dir /var/lib/nestor`).printed(/has joined/);
  };
  const readNotes = async (): Promise<string[]> =>
    lines(
      await eventually(() => kubectl(`exec notes -- node -p "fs.readFileSync(process.env.FILE, 'utf8')"`), START_MS),
    );

  beforeAll(async () => {
    lab = await ServersLab.create(5);
    const settings = {
      backupLocation: 's3://backups/shop',
      backupSchedule: 'off',
      backupRetention: 2,
      backupKeyFile: file('key'),
      backupS3Endpoint: endpoint,
      backupS3CredentialsFile: file('credentials'),
    };
    const contents = {
      credentials: '[default]\naws_access_key_id = id\naws_secret_access_key = secret\n',
      key: 'the key of this cluster\n',
      'other-key': 'the key of another cluster\n',
      'cluster.yaml': Object.entries(settings)
        .map(([key, value]) => `${key}: "${value}"\n`)
        .join(''),
      'notes.yaml': notes,
      'writer.json': JSON.stringify(client),
      'postgres.yaml': readFileSync(join(example, 'postgres.yaml'), 'utf8')
        .replace('      terminationGrace', '      nodeSelector: { kubernetes.io/hostname: host2 }\n$&')
        .replace('periodSeconds: 2', '$&\n            timeoutSeconds: 60'),
    };
    for (const [name, content] of Object.entries(contents)) writeFileSync(file(name), content);
    await startS3(lab, 'host4');
    execFileSync('sh', ['-c', '"$0" >"$1"', join(example, 'image.sh'), file('image.tar')]);
    await expect(lab.init('host1', `--config ${file('cluster.yaml')}`)).rejects.toThrow('NoSuchBucket');
    await createBucket(lab, 'host4', 'backups');
    await lab.formCluster(`--config ${file('cluster.yaml')}`, servers);
    await Promise.all(['host2', 'host3'].map(importImage));
    await joinWorker();
    await kubectl(`apply -f ${file('postgres.yaml')} -f ${file('notes.yaml')}`);
    await kubectl('rollout status statefulset/postgres --timeout=180s');
    await kubectl('expose pod postgres-0 --name db --port 5432');
    // With the ballast, a backup has more than one part.
    await query('create table written (n int); create table ballast as select generate_series(1, 400000)');
    await kubectl(`apply -f ${file('writer.json')}`);
    await eventually(async () => expect((await written()).at(-1)).toMatch(/^\d+$/), START_MS);
    await readNotes();
  });
  afterAll(() => lab?.destroy());

  it('names the volume of a pod whose pre hook fails, and shows that in the status', async () => {
    await setHook('pre', 'sh', '-c', 'echo locked >&2; exit 3');
    await expect(lab.sh('host1', 'nestor server backup')).rejects.toThrow(
      /pre hook of pod default\/postgres-0 failed: .*3.*locked/,
    );
    const lacking = /lacks the volume default\/data-postgres-0 on host2[^]*last backup is incomplete/;
    await eventually(async () => expect(await lab.sh('host3', 'nestor status')).toMatch(lacking), START_MS);
  });

  it('does not upgrade with a backup that lacks that volume', async () => {
    await expect(lab.sh('host1', 'nestor upgrade')).rejects.toThrow('add --accept incomplete-backup');
  });

  it('does not upgrade if the backup cannot be written', async () => {
    const move = (from: string, to: string): Promise<string> =>
      lab.sh('host1', `sed -i 's|s3://${from}|s3://${to}|' /var/lib/nestor/cluster.yaml`);
    await move('backups', 'no bucket');
    await expect(lab.sh('host1', 'nestor upgrade')).rejects.toThrow('no server was restarted');
    await move('no bucket', 'backups');
  });

  it('upgrades under load without a failed request, a lost write or a restarted pod', async () => {
    await setHook('pre', 'psql', '-c', 'create table if not exists before_copy ()');
    const pods = (): Promise<string> =>
      kubectl('get pods -o jsonpath={.items[*].status.containerStatuses[*].containerID}');
    const [podsBefore, { length: start }] = [await pods(), await written()];
    const creating = lab.start(
      'host3',
      `n=0; until [ -e /run/done ]; do n=$((n + 1)); kubectl create configmap c$n -o name || true; sleep 1; done`,
    );
    const output = await lab.sh('host1', 'nestor upgrade').finally(() => lab.sh('host3', 'touch /run/done'));
    await creating.exitCode;
    expect(output.match(/\w+(?= is healthy)/g)!.sort()).toEqual([...servers, 'host5']);
    expect(output).toContain("Moving the store's leadership");
    const rows = (await written()).slice(start);
    expect(rows.filter((row) => !/^\d+$/.test(row))).toEqual([]);
    expect(rows.length).toBeGreaterThan(10);
    expect(await query('select n from written')).toEqual(expect.arrayContaining(rows));
    expect(lines(creating.stdout).length).toBeGreaterThan(3);
    expect(lines(await kubectl('get configmaps -o name'))).toEqual(expect.arrayContaining(lines(creating.stdout)));
    expect(await pods()).toBe(podsBefore);
  });

  it('restores everything from a scheduled backup in S3 onto empty hosts with other addresses', async () => {
    await setHook('post', 'psql', '-c', 'create table if not exists after_copy ()');
    await kubectl('create secret generic precious --from-literal=a=b');
    const rows = (await written()).filter((line) => /^\d+$/.test(line));
    const [, previous] = await list();
    const schedule = (from: string, to: string, host = 'host3'): Promise<string> =>
      lab.sh(host, `sed -i 's/"${from}"/"${to}"/' /var/lib/nestor/cluster.yaml`);
    await schedule('off', '@every 10s');
    await eventually(
      async () => expect(await lab.sh('host1', 'nestor status')).toContain('on host3 is running'),
      START_MS,
    );
    await schedule('@every 10s', 'off');
    await eventually(
      async () => expect(await list()).toMatchObject([previous, { server: 'host3', volumes: 2 }]),
      START_MS,
    );
    const [, { url, bytes }] = (await list()) as [BackupSummary, BackupSummary];
    expect(bytes).toBeGreaterThan(64 << 20);
    await query('select from after_copy');

    const notesBefore = await readNotes();
    expect(notesBefore).toContain('hook');

    for (const host of [...servers, 'host5']) await lab.reinstall(host);
    const restore = `exec nestor server restore ${url} ${s3Flags()} --address 10.0.0.12 --node-name host1 --foreground --key-file`;
    await expect(lab.sh('host2', `${restore} ${file('other-key')}`)).rejects.toThrow('wrong key');
    expect(existsSync(lab.path('host2'))).toBe(false);
    const token = await lab.start('host2', `${restore} ${file('key')}`).printed(/nestor1:\S+(?= --node-name host2)/);
    // The backup has the schedule that it was taken by.
    await schedule('@every 10s', 'off', 'host2');
    await lab.join('host1', token, '--node-name host2');
    await importImage('host1');
    await lab.join('host3', token);
    const restored = await eventually(() => query('select n from written'), START_MS);
    expect(restored).toEqual(expect.arrayContaining(rows));
    expect(await query('select tablename from pg_tables where tablename ~ $q$_copy$q$')).toEqual(['before_copy']);
    await kubectl('get secret precious');
    await joinWorker();
    expect(await readNotes()).toEqual([...notesBefore, 'start']);
    // A scheduled one may have run before all machines were back.
    await eventually(() => lab.sh('host1', 'nestor server backup'), START_MS);
    await lab.waitUntilHealthy('host3');
    expect(await lab.sh('host3', 'nestor status')).not.toContain('restored volumes');
  });

  it('refuses a damaged backup, and changes nothing', async () => {
    await lab.sh('host1', `sed -i 's|s3://backups/shop|${file('backups')}|' /var/lib/nestor/cluster.yaml`);
    const printed = await eventually(() => lab.sh('host1', 'nestor server backup -o json'), START_MS);
    const { url } = JSON.parse(printed) as BackupSummary;
    const content = readFileSync(url);
    content[content.length >> 1]! ^= 1;
    writeFileSync(url, content);
    const restore = `nestor server restore ${url} --address 10.0.0.14 --key-file ${file('key')}`;
    await expect(lab.sh('host4', restore)).rejects.toThrow(/is damaged[^]*Nothing was changed/);
    expect(existsSync(lab.path('host4'))).toBe(false);
  });
});
