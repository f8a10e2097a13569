import { silentLogger } from '#telemetry';
import { AnnouncedAddresses } from '../../../libs/host-network/src/service-proxy/announced-addresses/announced-addresses.fixture';
import { eventually } from '../../tools/eventually';
import { HostsLab } from './hosts-lab';
import { canMakeNamespaces } from './namespace-lab';

const suite = canMakeNamespaces() ? describe : describe.skip;

suite('addresses of load balancers', () => {
  let lab: HostsLab;
  beforeAll(async () => {
    lab = await HostsLab.create(3, true);
  });
  afterAll(() => lab.destroy());

  test.each(['192.0.2.200', 'fd00:192::200'])('%s moves from one host to another', async (address) => {
    const [a, b, c] = lab.hosts.map(({ name }) => name) as [string, string, string];
    const ownerOn = (host: string) => new AnnouncedAddresses('lab', lab.run(host), silentLogger());
    const macOf = async (host: string): Promise<string> =>
      (await lab.must(host, 'cat /sys/class/net/eth0/address')).trim();
    const neighbour = async (): Promise<string> => lab.must(c, `ip neigh show ${address}`);

    await ownerOn(a).own([address]);
    await lab.must(c, `busybox ping -c 1 -W 2 ${address}`);
    expect(await neighbour()).toContain(await macOf(a));
    await ownerOn(a).own([]);
    expect(
      await lab.must(a, 'ip route show table local; ip -6 route show table local; ip -6 neigh show proxy'),
    ).not.toContain(address);
    // The other machine learns the new place from the announcement alone.
    await ownerOn(b).own([address]);
    const wanted = await macOf(b);
    await eventually(async () => expect(await neighbour()).toContain(wanted));
  });
});
