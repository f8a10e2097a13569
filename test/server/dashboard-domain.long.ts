/** @needs root nats pebble postgres */
import { eventually } from '../tools/eventually';
import { Pebble } from '../tools/pebble';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(5 * START_MS);

describe("the dashboard's domain on three servers", () => {
  let lab: ServersLab;
  let pebble: Pebble;
  const sh = (command: string): Promise<string> => lab.sh('host3', command);
  const listeners = (host: string): Promise<string> => lab.sh(host, 'ss -Hltn sport = 10262');

  async function expectServed(...hosts: string[]): Promise<void> {
    for (const host of hosts) {
      const curl = `curl -fsS -m 10 --cacert ${pebble.rootFile} --resolve admin.test:443:${ServersLab.ipOf(host)}`;
      await eventually(async () => expect(await sh(`${curl} https://admin.test/healthz`)).toBe('ok'), START_MS);
    }
  }

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    pebble = await Pebble.startInLab(lab);
    pebble.setNames({ 'admin.test': ['10.0.0.13'] });
    const token = await lab.init('host1', `--runtime fake --ingress --acme-email ops@example.com ${pebble.flags}`);
    for (const host of ['host2', 'host3']) await lab.join(host, token, '--runtime fake');
    await lab.waitUntilHealthy('host1');
  });
  afterAll(async () => {
    await pebble?.destroy();
    await lab?.destroy();
  });

  it('is turned on, outlasts the loss of its server, returns there, and is turned off', async () => {
    await sh('nestor server config set dashboardDomain=admin.test acmeDomains=shop=shop.test');
    await expectServed('host1', 'host2', 'host3');
    expect(await listeners('host1')).toContain('10262');
    await eventually(async () => expect(await sh('nestor why -n kube-system')).not.toContain('dashboard'));
    expect(await sh('nestor status')).toContain('https://admin.test');

    await lab.crash('host1');
    await expectServed('host2', 'host3');

    await lab.boot('host1');
    lab.start('host1', 'exec nestor server run');
    await eventually(async () => expect(await listeners('host2')).toBe(''), START_MS);
    await expectServed('host1', 'host2', 'host3');

    await lab.waitUntilHealthy('host3');
    await sh('nestor server config unset dashboardDomain');
    await eventually(() => sh(`kubectl create ingress free --rule 'admin.test/*=web:80'`), START_MS);
    expect(await sh('kubectl get ingress,service,endpointslice -n kube-system')).not.toContain('dashboard');
    expect(await listeners('host1')).toBe('');
  });
});
