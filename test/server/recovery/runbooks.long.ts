/** @needs root nats postgres */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../tools/eventually';
import { Database } from '../database';
import { type HostCommand, ServersLab, START_MS } from '../servers-lab';

const page = readFileSync(join(__dirname, '../../../docs/operate/runbooks.md'), 'utf8');
const VIRTUAL_ADDRESS = '10.0.0.100';
const servers = ['host1', 'host2', 'host3'];
let lab: ServersLab;

/**
 * Runs the commands of a section of the page, and answers their question.
 * @param killPoints each command is first killed once for each of these, before it renames a file to a path that matches
 */
async function follow(heading: string, ...killPoints: string[]): Promise<void> {
  const section = page.split('\n## ').find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const [, addresses, script] = /```sh\n# on (.*)\n([^`]*)```/.exec(section)!;
  const runs = addresses!.split(' and ').map(async (address) => {
    const host = `host${address.slice(-1)}`;
    for (const point of killPoints) {
      const variables = `KILL_BEFORE='${point}' NODE_OPTIONS='--require ${join(__dirname, 'kill-before-rename.cjs')}'`;
      await expect(lab.sh(host, `echo yes | ${variables} ${script}`)).rejects.toThrow('killed before the rename');
    }
    await lab.sh(host, `echo yes | ${script}`).catch(lab.throwWithLogs);
  });
  await Promise.all(runs);
}

async function formCluster(hosts: readonly string[], flags: string): Promise<void> {
  const [token] = /nestor1:\S+/.exec(await lab.sh('host1', `nestor server init --address 10.0.0.11 ${flags}`))!;
  await Promise.all(hosts.slice(1).map((host) => lab.sh(host, `nestor server join ${token}`)));
}

const expectStatusText = (host: string, text: RegExp): Promise<void> =>
  eventually(() => expect(lab.sh(host, 'nestor status')).rejects.toThrow(text), START_MS / 2);

jest.setTimeout(3 * START_MS);

describe('the runbooks, with PostgreSQL under writes', () => {
  let database: Database;
  let writer: HostCommand;
  let startedAt: string;
  let note: string;
  const readNote = (): Promise<string> => lab.sh('host2', 'cat /var/lib/nestor/nodes/host2/local-volumes/*/note');

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    await formCluster(servers, `--virtual-address ${VIRTUAL_ADDRESS}`);
    database = new Database(lab, 'host1');
    await database.start();
    await eventually(() => database.query('create table written (n int)'));
    startedAt = await database.query('select pg_postmaster_start_time()');
    writer = lab.start(
      'host1',
      `export PGPASSWORD=change-me PGHOST=$(kubectl get pod postgres-0 -o jsonpath={.status.podIP}); n=0
       while sleep 0.2; do echo "insert into written values ($((n += 1))) returning n;"; done | psql -U postgres -qAt`,
    );
    await lab.sh('host1', 'kubectl apply -f test/server/recovery/notes.yaml');
    note = await eventually(readNote, START_MS);
  });
  afterAll(() => lab?.destroy());

  async function expectIntact(): Promise<void> {
    await lab.waitUntilHealthy('host1');
    const before = writer.stdout;
    await eventually(() => expect(writer.stdout).not.toBe(before));
    expect(writer.output).toBe(writer.stdout);
    const last = before.trim().split('\n').at(-1);
    const sql = `select count(*), pg_postmaster_start_time() from written where n <= ${last}`;
    expect(await eventually(() => database.query(sql))).toBe(`${last}|${startedAt}`);
    const read = `kubectl exec notes -- node -p "fs.readFileSync('/data/note', 'utf8')"`;
    expect(await eventually(() => lab.sh('host3', read), START_MS)).toBe(`${note}\n`);
  }

  it('recovers from the loss of two servers, which return and rejoin', async () => {
    const creating = lab.start('host2', 'n=0; while :; do kubectl create configmap c$((n += 1)) -o name; done');
    await creating.printed(/c2\n/);
    // Without host3, each acknowledged write is in the survivor's log.
    await lab.crash('host3');
    await eventually(() => lab.sh('host2', 'kubectl annotate --overwrite configmap c1 last=write'));
    await lab.crash('host2');
    await lab.waitForProblem('host1', { id: 'store-majority-lost', params: { survivor: 'host1' } });
    await expect(lab.sh('host1', 'nestor server repair')).rejects.toThrow('nestor server recover');
    await follow('Most servers are lost', 'server.json', 'store/wal');
    await lab.sh('host1', `kubectl get ${creating.stdout.replaceAll('\n', ' ')}`);
    expect(await lab.sh('host1', 'kubectl get configmap c1 -o yaml')).toContain('last: write');

    for (const host of servers.slice(1)) {
      await lab.boot(host);
      await lab.sh(host, 'systemctl start nestor-server');
    }
    for (const subject of servers.slice(1)) await lab.waitForProblem('host2', { id: 'server-stood-down', subject });
    await expect(lab.sh('host2', 'nestor server recover --yes')).rejects.toThrow('run nestor server repair');
    await follow('A former server returns', 'replaced-.*/wal');
    await expectIntact();
  });

  it.each(['corrupt', 'missing'])('repairs a store that is %s', async (damage) => {
    await lab.sh('host2', 'systemctl stop nestor-server');
    await (damage === 'corrupt' ? lab.corruptStore('host2') : lab.sh('host2', 'rm -r /var/lib/nestor/store'));
    await lab.sh('host2', 'systemctl start nestor-server');
    expect(await lab.waitForProblem('host1', { id: 'store-damaged', subject: 'host2' })).toMatchObject({
      evidence: [{ text: expect.stringContaining(` is ${damage}`) }],
      steps: [{ id: 'repair-server' }],
    });
    await follow('A store is corrupt or missing', 'server.json');
    await expectIntact();
  });

  it('moves one server', async () => {
    await lab.setAddress('host3', '10.0.0.23');
    await expectStatusText('host3', /no longer has 10.0.0.13.*nestor server repair --address/);
    await follow('A server has a new address', 'servers.json');
    await expectIntact();
  });

  it('moves all servers', async () => {
    for (const host of servers) await lab.setAddress(host, `10.0.0.3${host.slice(-1)}`);
    await follow('All servers have new addresses', 'servers.json');
    await expectIntact();
    await eventually(() => lab.sh('host3', 'pg_isready -h $(kubectl get pod postgres-0 -o jsonpath={.status.podIP})'));
  });
});

describe('a recovery', () => {
  afterEach(() => lab?.destroy());

  it('behind a partition makes the old majority stand down, and takes over its worker', async () => {
    lab = await ServersLab.create(4);
    await formCluster(servers, `--runtime fake --virtual-address ${VIRTUAL_ADDRESS}`);
    await lab.start('host4', `exec ${await lab.sh('host1', 'nestor token create')}`).printed(/has joined/);
    const runPod = async (host: string, name: string): Promise<void> => {
      await eventually(() =>
        lab.sh(host, `kubectl run ${name} --image app --overrides '{"spec":{"nodeName":"host4"}}'`),
      );
      await lab.sh(host, `kubectl wait --for=condition=Ready pod/${name} --timeout 100s`);
    };
    await eventually(() => lab.sh('host1', 'kubectl get node host4'));
    await lab.sh('host1', 'for n in 2 3 4; do ip route add blackhole 10.0.0.1$n; done');
    await follow('Most servers are lost');
    await runPod('host2', 'lost');
    await lab.sh('host1', 'ip route flush type blackhole');
    for (const host of servers.slice(1)) {
      await eventually(async () => {
        expect(await lab.sh(host, `ss -Hltn sport != 9345; ip -brief address show to ${VIRTUAL_ADDRESS}`)).toBe('');
      });
    }
    await runPod('host1', 'kept');
    const list = `kubectl --kubeconfig ${lab.path('host1', 'kubeconfig')} --server https://${VIRTUAL_ADDRESS}:6443 get pods -o name`;
    expect(await eventually(() => lab.sh('host4', list))).toBe('pod/kept\n');
    expect(await lab.sh('host1', 'kubectl get --raw /api/v1/nodes/host4/proxy/pods')).not.toContain('"lost"');

    // An empty machine learns of the recovery when it joins.
    await lab.reinstall('host3');
    await lab.sh('host1', 'kubectl delete node host2 host3');
    await lab.sh('host3', await lab.sh('host1', 'nestor server token'));
    await lab.waitUntilHealthy('host3');
    expect(await lab.sh('host3', 'curl -sS http://127.0.0.1:8222/routez')).toContain('"10.0.0.11"');
  });

  it('on two servers behind a partition leaves the choice to the administrator', async () => {
    lab = await ServersLab.create(2);
    await formCluster(lab.hosts, '--runtime fake');
    await lab.sh('host1', 'ip route add blackhole 10.0.0.12');
    await Promise.all(
      lab.hosts.map((host) => lab.sh(host, `nestor server recover --yes; kubectl create configmap ${host}`)),
    );
    await lab.sh('host1', 'ip route flush type blackhole');
    await lab.waitForProblem('host1', { id: 'server-diverged', subject: 'host2' });
    await follow('Two servers were recovered', 'replaced-.*/snapshot');
    await lab.waitUntilHealthy('host1');
    expect(await lab.sh('host2', 'kubectl get configmap host1 host2 --ignore-not-found -o name')).toBe(
      'configmap/host1\n',
    );
  });

  it('is refused on a single server, which can move but does not start empty without its store', async () => {
    lab = await ServersLab.create(1);
    await formCluster(lab.hosts, '--runtime fake');
    const refusals = {
      'recover --yes': 'this is the only server',
      'repair --address 10.0.0.99': '10.0.0.99 is not an IPv4 address at which',
      'repair --servers host9=10.0.0.19': 'there is no server host9',
      'repair --servers host1': '--servers needs entries such as',
      'repair --from host1': '--from needs the IPv4 address',
    };
    for (const [args, message] of Object.entries(refusals))
      await expect(lab.sh('host1', `nestor server ${args}`)).rejects.toThrow(message);
    await lab.setAddress('host1', '10.0.0.21');
    await lab.sh('host1', 'nestor server repair --address 10.0.0.21');
    await lab.waitUntilHealthy('host1');
    await lab.sh(
      'host1',
      'systemctl stop nestor-server; mv /var/lib/nestor/store /var/lib; systemctl start nestor-server',
    );
    expect(await lab.waitForProblem('host1', { id: 'store-damaged' })).toMatchObject({
      evidence: [{ text: expect.stringContaining('store is missing or empty') }],
      steps: [{ id: 'recover-from-backup' }],
    });
    await lab.sh('host1', 'cp -a /var/lib/store /var/lib/nestor; nestor server repair');
  });
});
