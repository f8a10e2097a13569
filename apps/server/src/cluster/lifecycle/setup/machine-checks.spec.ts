import { checkedAddress } from '../../../machine/own-address';
import { checkedName, checkNetworks } from './machine-checks';

describe('the checks of a machine', () => {
  const ranges = { clusterCidr: '10.244.0.0/16', serviceCidr: '10.96.0.0/16' };
  const withRoute = (destination: string, mask: string) => (): void =>
    checkNetworks(ranges, 'advice', `Iface\tDestination\ntun0\t${destination}\t00000000\t0001\t0\t0\t0\t${mask}\t0\n`);

  it('refuse a network inside or around a range of the cluster', () => {
    expect(withRoute('0005600A', '00FFFFFF')).toThrow(
      '10.96.5.0/24 on tun0 overlaps with 10.96.0.0/16, the range of Services',
    );
    expect(withRoute('0000000A', '000000FF')).toThrow(
      '10.0.0.0/8 on tun0 overlaps with 10.244.0.0/16, the range of pods',
    );
  });

  it('accept other networks, and default routes', () => {
    expect(withRoute('0000F50A', '0000FFFF')).not.toThrow();
    expect(withRoute('00000000', '00000000')).not.toThrow();
    expect(withRoute('00000000', '00000080')).not.toThrow();
  });

  it('refuse an address that other machines cannot reach, and a name that no node can have', () => {
    expect(() => checkedAddress('127.0.0.1')).toThrow('127.0.0.1 is not an IPv4 address at which other machines');
    expect(() => checkedName('../a')).toThrow('../a cannot be the name of a node');
  });
});
