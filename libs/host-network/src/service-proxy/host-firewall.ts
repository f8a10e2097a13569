import { nftTableName } from '#network';
import { type ProgramResult } from '#host';
import { listNftTables } from '../host/command';
import { type ServiceRouteOptions } from './service-route';

export type HostFirewallOptions = Omit<ServiceRouteOptions, 'serviceCidr'>;

/** A rule of iptables without the verb and without what marks it as ours. */
type Rule = readonly [chain: string, flag: '-s' | '-d', cidr: string];

/**
 * Keeps the host's own firewall from dropping the packets of pods. An accept in our nftables table would not do: a packet has to pass every chain of a hook.
 */
export class HostFirewall {
  /** Chains that have been reported. */
  private readonly reported = new Set<string>();
  private readonly program: 'iptables' | 'ip6tables';
  /** The family of tables and addresses in nftables. */
  private readonly family: 'ip' | 'ip6';

  constructor(private readonly options: HostFirewallOptions) {
    const isIpv6 = options.clusterCidr.includes(':');
    this.program = isIpv6 ? 'ip6tables' : 'iptables';
    this.family = isIpv6 ? 'ip6' : 'ip';
  }

  /** Accepts packets of pods in iptables (Docker, ufw) and firewalld; for other firewalls it logs the command that does. May be repeated at any time. */
  async acceptPods(): Promise<void> {
    for (const rule of await this.neededRules()) {
      if ((await this.iptables('-C', rule)).code === 0) continue;
      const { code, stderr } = await this.iptables('-I', rule);
      if (code !== 0)
        this.options.logger.warn({ stderr, rule }, 'iptables refuses the rule that accepts packets of pods');
    }
    await this.acceptInNftables();
  }

  /** Removes what `acceptPods` has added. */
  async removeRules(): Promise<void> {
    const { clusterCidr, run } = this.options;
    try {
      for (const chain of ['DOCKER-USER', 'FORWARD', 'INPUT']) {
        for (const flag of ['-s', '-d'] as const) {
          // Several programs may have added it at the same time. The first failure means that none is left.
          for (let i = 0; i < 10; i++) if ((await this.iptables('-D', [chain, flag, clusterCidr])).code !== 0) break;
        }
      }
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
    try {
      if (await this.isTrustedByFirewalld())
        await run(['firewall-cmd', '--zone=trusted', `--remove-source=${clusterCidr}`]);
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }

  private iptables(verb: '-C' | '-I' | '-D', rule: Rule): Promise<ProgramResult> {
    const { cluster, run } = this.options;
    // Named by cluster: another cluster may get the same addresses while this one is still being removed.
    const comment = ['-m', 'comment', '--comment', `${nftTableName(cluster)} pods`];
    return run([this.program, '-w', verb, ...rule, ...comment, '-j', 'ACCEPT']);
  }

  private async neededRules(): Promise<Rule[]> {
    const { cluster, clusterCidr, run } = this.options;
    try {
      const list = async (chain: string): Promise<string | undefined> => {
        const { code, stdout } = await run([this.program, '-w', '-S', chain]);
        return code === 0 ? stdout : undefined;
      };
      // Docker sets the policy of FORWARD to DROP, and keeps the rules of others in DOCKER-USER when it restarts.
      const forward = (await list('DOCKER-USER')) === undefined ? 'FORWARD' : 'DOCKER-USER';
      // A rule that is there already stays, also when the policy has changed since.
      const isNeeded = async (chain: string): Promise<boolean> => {
        const rules = (await list(chain)) ?? '';
        return chain === 'DOCKER-USER' || dropsByDefault(rules) || rules.includes(`${nftTableName(cluster)} pods`);
      };
      return [
        ...((await isNeeded(forward))
          ? ([
              [forward, '-s', clusterCidr],
              [forward, '-d', clusterCidr],
            ] as const)
          : []),
        // Pods reach cluster DNS and the API server at addresses of the host.
        ...((await isNeeded('INPUT')) ? ([['INPUT', '-s', clusterCidr]] as const) : []),
      ];
    } catch (error) {
      // Without iptables there is neither Docker nor ufw.
      if (isMissing(error)) return [];
      throw error;
    }
  }

  private async acceptInNftables(): Promise<void> {
    for (const table of await listNftTables(this.options.run)) {
      const [family, name = ''] = table.split(' ');
      if (family !== 'inet' && family !== this.family) continue;
      if (table === 'inet firewalld') await this.acceptInFirewalld();
      else if (!name.startsWith('nestor-')) await this.reportDrops(table);
    }
  }

  /** Tables of unknown programs are not changed: what to do is logged once for each chain. */
  private async reportDrops(table: string): Promise<void> {
    const { clusterCidr, run, logger } = this.options;
    const { stdout } = await run(['nft', '--terse', 'list', 'table', ...table.split(' ')]);
    for (const [rules, chain = '', hook = ''] of stdout.matchAll(droppingChain)) {
      const name = `${table} ${chain}`;
      // Chains of iptables are read by `neededRules`.
      if (/^ip6? \w+ [A-Z]+$/.test(name) || this.reported.has(name) || rules.includes(clusterCidr)) continue;
      this.reported.add(name);
      const matches = hook === 'input' ? ['saddr'] : ['saddr', 'daddr'];
      const commands = matches.map((match) => `nft insert rule ${name} ${this.family} ${match} ${clusterCidr} accept`);
      logger.warn(
        { commands },
        `the firewall chain "${name}" drops packets of pods: run these commands, and add the rules to its configuration`,
      );
    }
  }

  private async acceptInFirewalld(): Promise<void> {
    const { clusterCidr, run, logger } = this.options;
    const command = ['firewall-cmd', '--zone=trusted', `--add-source=${clusterCidr}`];
    try {
      if (await this.isTrustedByFirewalld()) return;
      const { code, stderr } = await run(command);
      if (code !== 0) throw new Error(stderr.trim());
      logger.info({ command }, 'firewalld accepts packets of pods now');
    } catch (error) {
      if (this.reported.has('firewalld')) return;
      this.reported.add('firewalld');
      logger.warn({ err: error, command }, 'firewalld drops packets of pods, and this command fails');
    }
  }

  private async isTrustedByFirewalld(): Promise<boolean> {
    const { clusterCidr, run } = this.options;
    return (await run(['firewall-cmd', '--zone=trusted', `--query-source=${clusterCidr}`])).code === 0;
  }
}

/** Whether a chain in the output of `iptables -S` drops packets by default, with its policy (ufw) or an unconditional rule (firewalld). */
function dropsByDefault(rules: string): boolean {
  return /^-P \S+ DROP$|^-A \S+ -j (?:DROP|REJECT)\b/m.test(rules);
}

/** A chain in the output of `nft list table` that drops what none of its rules accepts. */
const droppingChain = /chain (\S+) \{\s*type filter hook (input|forward) [^;]*; policy drop;.*?^\t\}/gms;

function isMissing(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT';
}
