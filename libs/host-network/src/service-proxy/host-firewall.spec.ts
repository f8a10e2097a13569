import { silentLogger } from '#telemetry';
import { HostFirewall } from './host-firewall';

/** A host where firewalld runs on nftables, without iptables. */
class FirewalldHost {
  readonly sources = new Set<string>();
  isBroken = false;

  readonly run = async ([program = '', ...argv]: readonly string[]) => {
    const [, zone = '', verb = '', cidr = ''] = /^(--zone=\w+) --(\w+)-source=(.*)$/.exec(argv.join(' ')) ?? [];
    const respond = (code: number, stdout = '', stderr = '') => ({ code, stdout, stderr });
    if (program === 'iptables') throw Object.assign(new Error('no iptables'), { code: 'ENOENT' });
    if (program === 'nft') return respond(0, 'table inet firewalld\n');
    if (program !== 'firewall-cmd' || zone !== '--zone=trusted')
      throw new Error(`unexpected: ${program} ${argv.join(' ')}`);
    if (verb === 'query') return respond(this.sources.has(cidr) ? 0 : 1);
    if (this.isBroken) return respond(13, '', 'ZONE_CONFLICT');
    if (verb === 'add') this.sources.add(cidr);
    else this.sources.delete(cidr);
    return respond(0);
  };
}

function start(): { host: FirewalldHost; firewall: HostFirewall; warnings: string[] } {
  const host = new FirewalldHost();
  const warnings: string[] = [];
  const logger = { ...silentLogger(), info: () => undefined, warn: (_: object, text: string) => warnings.push(text) };
  const options = { cluster: 't', clusterCidr: '10.244.0.0/16', logger: logger as never, run: host.run };
  return { host, firewall: new HostFirewall(options), warnings };
}

test('firewalld trusts the addresses of pods until the rules are removed', async () => {
  const { host, firewall, warnings } = start();
  await firewall.acceptPods();
  await firewall.acceptPods();
  expect([...host.sources]).toEqual(['10.244.0.0/16']);
  await firewall.removeRules();
  expect([[...host.sources], warnings]).toEqual([[], []]);
});

test('a refusal of firewalld is logged once', async () => {
  const { host, firewall, warnings } = start();
  host.isBroken = true;
  await firewall.acceptPods();
  await firewall.acceptPods();
  expect(warnings).toEqual(['firewalld drops packets of pods, and this command fails']);
});
