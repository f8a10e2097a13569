/** @needs root nats only-bench */
import { resources } from '#api';
import { ServersLab } from '../servers-lab';
import { INIT_FLAGS, LoadedCluster, SERVERS } from './loaded-cluster';

// `npm run bench servers` runs this suite. It prints times without judging them, since they depend on the machine.

function report(what: string, value: number, goal: number, unit = ''): void {
  const ratio = goal === 0 ? '' : `, ratio ${(value / goal).toFixed(2)}`;
  const shown = value.toFixed(unit === 's' ? 1 : 0).padStart(7);
  process.stdout.write(`bench: ${what.padEnd(58)} ${shown} ${unit.padEnd(2)}  goal ${goal}${ratio}\n`);
}

jest.setTimeout(15 * 60_000);

describe('the figures of three servers', () => {
  let lab: ServersLab;
  let cluster: LoadedCluster;

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    cluster = new LoadedCluster(lab);
    const start = performance.now();
    const token = await lab.init('host1', INIT_FLAGS);
    await Promise.all(SERVERS.slice(1).map((host) => lab.join(host, token)));
    report('three empty machines to a cluster, with 3 commands', (performance.now() - start) / 1000, 60, 's');
    await lab.waitUntilHealthy('host1');
    for (const field of ['Rss', 'Pss']) {
      const sum = `cat /proc/[0-9]*/smaps_rollup 2>/dev/null | awk '/^${field}:/ { kb += $2 } END { print kb }'`;
      const sizes = await Promise.all(SERVERS.map(async (host) => Number(await lab.sh(host, sum)) / 1024));
      report(`largest idle server, ${field.toUpperCase()} of all processes`, Math.max(...sizes), 600, 'MB');
    }
    await cluster.joinWorker();
    await cluster.startLoad();
  });
  afterAll(async () => {
    await cluster.close();
    await lab.destroy();
  });

  it.each(['killed', 'cut off'] as const)('the machine of the leading node controller is %s', async (fault) => {
    const { spec } = await cluster
      .api('host1')
      .get(resources.leases, { namespace: 'kube-system', name: 'node-controller' });
    const outage = await cluster.fail(spec?.holderIdentity?.split('_')[0] ?? '', fault);
    report(`${fault}: longest gap of the API on the other servers`, outage.apiGap, 5, 's');
    report(`${fault}: longest gap at the virtual address`, outage.virtualAddressGap, 5, 's');
    report(`${fault}: controllers work again`, outage.controllers, 20, 's');
    report(`${fault}: its pods leave Services`, outage.endpoints, 20, 's');
    await outage.restore();
    await cluster.untilRecovered();
    expect(await cluster.lostWrites()).toEqual([]);
  });

  const operations: Record<string, () => Promise<unknown>> = {
    // With the same version installed, it restarts each server all the same.
    upgrade: () => lab.sh('host1', 'nestor upgrade'),
    'a server leaves and joins': async () => {
      await lab.sh('host3', 'nestor server leave');
      await lab.join('host3', /nestor1:\S+/.exec(await lab.sh('host1', 'nestor server token'))?.[0] ?? '');
    },
    'CA rotation': async () => {
      await lab.sh('host1', 'nestor pki rotate-ca');
      cluster.connect();
    },
  };

  it.each(Object.entries(operations))('%s', async (name, operate) => {
    const { failures } = cluster.requests!;
    const before = failures.length;
    await operate();
    await cluster.untilRecovered();
    const lost = await cluster.lostWrites();
    report(`${name}: failed requests to a Service`, failures.length - before, 0);
    report(`${name}: lost writes`, lost.length, 0);
    expect(lost).toEqual([]);
  });
});
