import path from 'node:path';
import { errorMessage } from '#machinery';
import { ipOfBytes, renderUdpFrontends, type RuleSet, udpFrontends } from '#network';
import { type Logger } from '#telemetry';
import { type RunCommand } from '../host/command';
import { type HostFiles } from '../host/host-files';

const program = path.join(__dirname, 'stale-flows.pl');

/**
 * Makes UDP clients follow their Service. Conntrack sends all packets of a flow where the first one went, so a client that keeps its port would send to a
 * removed endpoint for as long as it sends at all. (Flows of TCP end with their endpoint.)
 */
export class UdpFlows {
  private lastProblem: string | undefined;

  constructor(
    private readonly run: RunCommand,
    private readonly files: HostFiles,
    private readonly logger: Logger,
  ) {}

  /** Deletes the conntrack entries of flows to former endpoints. Never rejects: the reason of a failure is logged when it changes. */
  async deleteStale(ruleSet: RuleSet): Promise<void> {
    if (!ruleSet.rules.some(({ protocol }) => protocol === 'udp')) return;
    try {
      const hasIpv6 = ruleSet.rules.some(({ clusterIp }) => clusterIp.includes(':'));
      const addresses = [...(await this.nodeAddresses()), ...(hasIpv6 ? await this.ipv6Addresses() : [])];
      const frontends = udpFrontends(ruleSet, addresses);
      const { code, stdout, stderr } = await this.run(['perl', program], renderUdpFrontends(frontends));
      if (code !== 0) throw new Error(stderr.trim());
      if (stdout.trim() !== '0')
        this.logger.info({ count: Number(stdout) }, 'deleted stale conntrack entries of UDP flows');
      this.lastProblem = undefined;
    } catch (error) {
      const problem = errorMessage(error);
      if (problem === this.lastProblem) return;
      this.lastProblem = problem;
      this.logger.warn(
        { err: error },
        'conntrack entries cannot be deleted: UDP clients keep sending to removed endpoints of a Service until they pause for two minutes. ' +
          'This needs Perl and the kernel module nf_conntrack_netlink',
      );
    }
  }

  /** Not os.networkInterfaces(): that leaves out a bridge which has no pods yet. Loopback is served by the userspace forwarder. */
  private async nodeAddresses(): Promise<string[]> {
    const table = await this.files.read('/proc/net/fib_trie');
    const found = [...table.matchAll(/\|-- ([0-9.]+)\n\s+\/32 host LOCAL/g)].map(([, address = '']) => address);
    return [...new Set(found)].filter((address) => !address.startsWith('127.'));
  }

  private async ipv6Addresses(): Promise<string[]> {
    const table = await this.files.read('/proc/net/if_inet6');
    const found = [...table.matchAll(/^([0-9a-f]{32}) /gm)].map(([, hex = '']) => ipOfBytes(Buffer.from(hex, 'hex')));
    return [...new Set(found)].flatMap((address) => (address === undefined || address === '::1' ? [] : [address]));
  }
}
