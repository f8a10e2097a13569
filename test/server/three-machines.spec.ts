/** @needs root nats faketime postgres */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { type Node } from '#api';
import { parseQuantity, quantityToNumber } from '#machinery';
import { type ClusterStatus } from '../../apps/server';
import { eventually } from '../tools/eventually';
import { fakeTimeLibrary } from '../tools/requirements';
import { onlyInLongRun } from '../tools/run-settings';
import { Database } from './database';
import { documentedSteps } from './documented-steps';
import { type HostCommand, ServersLab, START_MS } from './servers-lab';

const page = readFileSync(join(__dirname, '../../docs/operate/three-machines.md'), 'utf8');

const stepsOf = (heading: string) => documentedSteps(page, heading);

/** Drops everything from other machines except the ports in the page's table. */
function firewall(): string {
  const cells = [...page.slice(page.indexOf('\n## Ports')).matchAll(/^\| (\d[^|]*)/gm)].map(([, cell = '']) => cell);
  const ports = (isOpen: (cell: string) => boolean): string =>
    cells
      .filter(isOpen)
      .flatMap((cell) => cell.replace('–', '-').match(/[\d-]+/g))
      .join();
  return `nft -f - <<END
table inet firewall {
  chain input {
    type filter hook input priority 0; policy drop;
    iifname != eth0 accept
    ct state established,related accept
    tcp dport { ${ports((cell) => cell.includes('tcp') || !cell.includes('udp'))} } accept
    udp dport { ${ports((cell) => cell.includes('udp'))} } accept
  }
}
END`;
}

const VIRTUAL_ADDRESS = '10.0.0.100';
const MiB = 2 ** 20;

jest.setTimeout(3 * START_MS);

// The tests run the guide's commands in order, on one shared cluster. Only `npm run test:long` also upgrades and restores that cluster.
describe('the commands of docs/operate/three-machines.md', () => {
  let lab: ServersLab;
  let token = '';
  let agent: HostCommand;
  let database: Database;
  const file = (name: string): string => join(lab.directory, name);

  beforeAll(async () => {
    lab = await ServersLab.create(3, { hasOldestVersions: true });
    database = new Database(lab, 'host2');
    for (const host of lab.hosts) await lab.sh(host, firewall());
    writeFileSync(file('key'), 'the key of this cluster');
    const settings = {
      virtualAddress: VIRTUAL_ADDRESS,
      backupLocation: file('backups'),
      backupKeyFile: file('key'),
      backupSchedule: 'off',
    };
    writeFileSync(file('cluster.yaml'), JSON.stringify(settings));
  });
  afterAll(() => lab?.destroy());

  async function run({ host, script }: { host: string; script: string }): Promise<string> {
    const output = await lab.sh(host, script.replace('<token>', token)).catch(lab.throwWithLogs);
    token = /nestor1:\S+/.exec(output)?.[0] ?? token;
    return output;
  }
  const status = async (host: string): Promise<ClusterStatus & { exitCode: number | null }> => {
    const command = lab.start(host, 'nestor status --output json');
    const exitCode = await command.exitCode;
    return { ...(JSON.parse(command.stdout) as ClusterStatus), exitCode };
  };
  const names = (machines: readonly { name: string }[]): string[] => machines.map(({ name }) => name);
  const expectClean = async (host: string): Promise<void> => {
    expect(existsSync(lab.path(host))).toBe(false);
    expect(await lab.sh(host, 'ls /etc/systemd/system; ss -Hltn; nft list tables | sed -n /nestor/p')).toBe('');
  };

  it('creates the first server, and prints the next command', async () => {
    const { host, script } = stepsOf('Create the cluster')[0]!;
    expect(await run({ host, script: `${script.trim()} --config ${file('cluster.yaml')}` })).toContain(
      'sudo nestor server join nestor1:10.0.0.11:sha256:',
    );
  });

  it('names the cause of a join that cannot work, and changes nothing', async () => {
    const joining = (prefix = '', given = token): Promise<string> =>
      lab.sh('host2', `${prefix} nestor server join ${given}`);
    await expect(joining('', `${token.slice(0, -16)}${'x'.repeat(16)}`)).rejects.toThrow('does not know this token');
    await expect(joining(`LD_PRELOAD=${fakeTimeLibrary()} FAKETIME=+2h`)).rejects.toThrow(/clock .* 7\d{3} s ahead of/);
    await lab.sh('host2', 'ip route add 10.244.8.0/24 dev eth0');
    await expect(joining()).rejects.toThrow('10.244.8.0/24 on eth0 overlaps with 10.244.0.0/16');
    await lab.sh(
      'host2',
      `ip route del 10.244.8.0/24; nft add table ip wall
       nft add chain ip wall in '{ type filter hook input priority 0; }'
       nft add rule ip wall in tcp dport 2380 reject with tcp reset; nft add rule ip wall in udp dport 8472 drop`,
    );
    await expect(joining()).rejects.toThrow(/2380\/tcp .* from 10.0.0.11 to 10.0.0.12: ECONNREFUSED\n.*8472\/udp/);
    await lab.sh('host2', 'nft delete table ip wall');
    await expectClean('host2');
  });

  it('joins two more servers at the same time, without a failed request to the API', async () => {
    expect(await lab.controlPlanePids('host1')).toHaveLength(1);
    const client = lab.start('host1', 'exec node test/server/steady-client.mjs');
    await client.printed(/started/);
    // Reject host2's first connection to the store, as happens when host3's join is restarting it. The join must try again.
    await lab.sh(
      'host1',
      'nft insert rule inet firewall input ip saddr 10.0.0.12 tcp dport 2379 limit rate 1/day burst 1 packets reject with tcp reset',
    );
    const outputs = await Promise.all(stepsOf('Create the cluster').slice(1).map(run));
    expect(outputs.join('')).toContain('The cluster has 3 servers, of which 1 may fail.');
    await client.stop();
    expect(client.output).toBe('started\nall writes were stored and watched\n');
    for (const host of lab.hosts) expect(await lab.controlPlanePids(host)).toHaveLength(3);
  });

  it('runs pods behind a node port, with cluster DNS', async () => {
    expect(await run(stepsOf('Run something')[0]!)).toContain('Hello from Nestor, this is hello-');
    const script = "fetch('http://hello').then((response) => response.text()).then(console.log)";
    await eventually(async () => {
      expect(await lab.sh('host3', `kubectl exec deployment/hello -- node -e "${script}"`)).toContain('Hello from');
    });
  });

  it('shows every machine and component', async () => {
    const output = await eventually(() => run(stepsOf('Check the cluster')[0]!));
    expect(output).toMatch(/^host2 +10\.0\.0\.12 +server +ready +\d\S+ +\d{4}-\d\d-\d\d$/m);
    expect(output).toMatch(/^gateway +ready +ready +ready$/m);
  });

  it('keeps reserved memory from the scheduler and from the cgroup of the pods', async () => {
    const { status } = JSON.parse(await lab.sh('host1', 'kubectl get node host1 -o json')) as Node;
    const allocatable = quantityToNumber(parseQuantity(status!.allocatable!['memory']!));
    expect(totalmem() - allocatable).toBeGreaterThan(768 * MiB);
    const { name } = JSON.parse(readFileSync(lab.path('host1', 'cluster.json'), 'utf8')) as { name: string };
    const files = [`memory/nestor-${name}/memory.limit_in_bytes`, `nestor-${name}/memory.max`];
    const limit = readFileSync(files.map((file) => `/sys/fs/cgroup/${file}`).find(existsSync)!, 'utf8');
    expect(Number(limit)).toBe(allocatable + 100 * MiB);
  });

  it('names replicas that share one machine, and spreads them', async () => {
    await lab.sh(
      'host1',
      `kubectl cordon host1 host2
       kubectl create deployment crowded --replicas 2 --image nestor.local/node -- sh -c 'trap exit TERM; sleep 3600 & wait'
       kubectl rollout status deployment/crowded --timeout 100s
       kubectl uncordon host1 host2`,
    );
    await eventually(async () =>
      expect(await lab.sh('host1', 'nestor why deployment/crowded')).toContain('All 2 replicas run on host3'),
    );
    await lab.sh('host1', 'nestor spread deployment/crowded');
    const nodes = await lab.sh('host1', 'kubectl get pods -l app=crowded -o jsonpath={.items[*].spec.nodeName}');
    expect(new Set(nodes.split(' ')).size).toBe(2);
    await lab.sh('host1', 'kubectl delete deployment crowded');
  });

  it('serves the metrics API through every server', async () => {
    for (const host of lab.hosts) {
      const top = `kubectl --server https://${ServersLab.ipOf(host)}:6443 top nodes --request-timeout 10s`;
      await eventually(async () => expect(await lab.sh(host, top)).toContain('host2'), START_MS);
    }
  });

  // Too slow for every commit. visitors.spec.ts covers upgrading one server, and ssh.spec.ts upgrading a server with a worker.
  onlyInLongRun(() => {
    it('keeps pods running while a server restarts', async () => {
      const overrides = JSON.stringify({ spec: { nodeName: 'host1', terminationGracePeriodSeconds: 1 } });
      await lab.sh(
        'host1',
        `kubectl run idle --image nestor.local/node --overrides '${overrides}' --command -- node -e 'setInterval(Date, 1e6)'
       kubectl wait --for=condition=Ready pod/idle --timeout 100s`,
      );
      const containers = (): Promise<string> => lab.sh('host1', "pgrep -f '^node -e setInterval'");
      const before = await containers();
      await run(stepsOf('Change a setting')[0]!);
      await lab.waitUntilHealthy('host1');
      expect(await containers()).toBe(before);
    });

    it('runs PostgreSQL, which sees a forwarded port as its own loopback', async () => {
      await database.start();
      await database.query('create table orders as select generate_series(1, 10000) as n');
      expect(await database.query('select inet_client_addr()')).toBe('127.0.0.1');
    });

    it('upgrades without restarting the database, if a gap in the backup of another namespace is accepted', async () => {
      await lab.sh(
        'host1',
        `kubectl apply -f test/server/careless-tenant.yaml
       kubectl wait -n tenant --for=condition=Ready pod/careless --timeout 200s
       kubectl exec -n tenant careless -c main -- node -e "fs.writeFileSync('/data/shallow', 'kept')"`,
      );
      const started = await database.query('select pg_postmaster_start_time()');
      await lab.waitUntilHealthy('host1');
      const output = await run({ host: 'host1', script: 'nestor upgrade --accept incomplete-backup 2>&1' });
      expect(output.match(/is healthy/g)).toHaveLength(3);
      expect(output).toContain('has an incomplete copy of the volume tenant/deep on host1');
      await lab.waitUntilHealthy('host3');
      expect(await lab.sh('host3', 'nestor status')).toMatch(/namespace tenant: the post hook .*\\x1b\[31m/);
      expect(await database.query('select pg_postmaster_start_time()')).toBe(started);
    });
  });

  it('moves the virtual address away from a lost server, which accepts writes again when it returns', async () => {
    const holders = await eventually(async () => {
      const addresses = await Promise.all(lab.hosts.map((host) => lab.sh(host, 'ip -brief address')));
      const found = lab.hosts.filter((_, index) => addresses[index]!.includes(VIRTUAL_ADDRESS));
      expect(found).toHaveLength(1);
      return found;
    });
    await lab.setCable(holders[0]!, 'down');
    const client = lab.hosts.find((host) => host !== holders[0])!;
    const request = `kubectl --server https://${VIRTUAL_ADDRESS}:6443 --request-timeout 5s get service hello`;
    await eventually(() => lab.sh(client, request), START_MS).finally(() => lab.setCable(holders[0]!, 'up'));

    // After the outage, an API server's first write may use a dead connection and fail with 503. Retry here, so that later tests need not.
    for (const host of lab.hosts) {
      const write = `kubectl --server https://${ServersLab.ipOf(host)}:6443 annotate node ${host} --overwrite outage=over`;
      await eventually(() => lab.sh(host, write), START_MS);
    }
    await lab.waitUntilHealthy(holders[0]!);
  });

  // Too slow for every commit. ssh.spec.ts and restic.spec.ts cover restoring a backup onto one empty machine.
  onlyInLongRun(() => {
    it('restores the encrypted backup onto three empty machines, with the rows of the database', async () => {
      for (const host of lab.hosts) {
        await lab.reinstall(host);
        await lab.sh(host, firewall());
      }
      await run({
        host: 'host1',
        script: `nestor server restore ${file('backups')}/*.enc --address 10.0.0.11 --key-file ${file('key')}`,
      });
      await expect(lab.sh('host1', 'nestor server leave --force')).rejects.toThrow('restored-volumes/host2');
      await Promise.all(stepsOf('Create the cluster').slice(1).map(run));
      await database.start();
      expect(await database.query('select count(*), sum(n) from orders')).toBe('10000|50005000');
      expect(await lab.sh('host1', 'cat /var/lib/nestor/nodes/host1/local-volumes/*/shallow')).toBe('kept');
    });

    it('deletes the volumes of deleted claims', async () => {
      await lab.sh('host1', 'kubectl delete namespace/tenant statefulset/postgres pvc/data-postgres-0');
      for (const host of ['host1', 'host2'])
        await eventually(async () =>
          expect(await lab.sh(host, `ls /var/lib/nestor/nodes/${host}/local-volumes`)).toBe(''),
        );
    });
  });

  it('fails the status for a lost server, and removes it', async () => {
    const [remove, clean] = stepsOf('Replace a lost server');
    await expect(run(remove!)).rejects.toThrow('host3 is running');
    await lab.crash('host3');
    const { exitCode, problems } = await status('host1');
    expect(exitCode).toBe(1);
    expect(problems).toContainEqual(expect.stringMatching(/^node\/host3: .*10.0.0.13:9345 does not respond/));
    await expect(lab.sh('host2', 'nestor server leave')).rejects.toThrow('would have no quorum without host2');
    expect(await run(remove!)).toContain('Removed host3. The cluster has 2 servers');
    await lab.boot('host3');
    await run(clean!);
    await expectClean('host3');
  });

  it('adds a worker', async () => {
    const [create, worker] = stepsOf('Add a worker');
    const command = await run(create!);
    agent = lab.start(worker!.host, `exec ${worker!.script.replace('nestor node join …\n', command)}`);
    await agent.printed(/has joined/);
    await eventually(() => lab.sh('host1', 'kubectl wait --for=condition=Ready node/host3'), START_MS);
  });

  it('moves the pods of a server that leaves, and shrinks to one server', async () => {
    expect(await run(stepsOf('Take a server out')[0]!)).toContain('The cluster has 1 server,');
    await expectClean('host2');
    await eventually(async () => {
      const { problems, servers, nodes } = await status('host1');
      expect([problems, names(servers), names(nodes)]).toEqual([[], ['host1'], ['host1', 'host3']]);
    });
    await lab.sh('host1', 'kubectl rollout status deployment/hello --timeout 100s');
    await expect(lab.sh('host1', 'nestor server leave')).rejects.toThrow('host1 is the last server');
  });

  it("runs the post hook of a worker's pod although the backup is killed, and backs up its volume", async () => {
    const hook = (phase: string, script: string): string =>
      `'${phase}.hook.backup.velero.io/command=${JSON.stringify(['node', '-e', script])}'`;
    const pre = hook(
      'pre',
      'fs.writeFileSync("/data/locked", ""); setInterval(() => fs.existsSync("/data/go") && process.exit(), 50)',
    );
    await lab.sh(
      'host1',
      `sed s/host1/host3/ test/server/careless-tenant.yaml | kubectl apply -f -
       kubectl annotate -n tenant pod/careless --overwrite ${pre} ${hook('post', 'fs.rmSync("/data/locked")')}
       kubectl wait -n tenant --for=condition=Ready pod/careless --timeout 200s`,
    );
    const inVolume = (script: string): Promise<string> =>
      lab.sh('host3', `cd ~/.nestor/nodes/host3/local-volumes/*; ${script}`);
    const backup = lab.start('host1', 'exec nestor server backup');
    await eventually(() => inVolume('test -e locked'), START_MS);
    await backup.stop('SIGKILL');
    await inVolume('touch go');
    await eventually(() => inVolume('test ! -e locked'));
    await expect(lab.sh('host1', 'nestor server backup')).rejects.toThrow(
      /Incomplete backup .* volumes: 1[^]*incomplete copy of the volume tenant.deep on host3/,
    );
  });

  it('resets only a stopped worker, and keeps its volume', async () => {
    await expect(lab.sh('host3', 'nestor node reset')).rejects.toThrow('nestor node join is running');
    await agent.stop();
    await expect(lab.sh('host3', 'nestor node reset --cluster-name default')).rejects.toThrow('belongs to the cluster');
    expect(await lab.sh('host3', 'nestor node reset')).toContain('kept the local volumes pvc-');
    await expectClean('host3');
    await lab.sh('host3', 'test -e ~/.nestor/nodes/host3/local-volumes/*/go');
  });
});
