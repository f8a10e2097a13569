import { ignoreMissing, readOptional } from '#host';
import { parseBlock } from '#network';
import { createRunCommand, listNftTables, type RunCommand } from './command';

export const FIREWALLD_TABLE = 'inet firewalld';
/** A chain in the output of `nft list table` that drops what none of its rules accepts. */
const droppingChain = /chain (\S+) \{\s*type filter hook (input|forward) [^;]*; policy drop;.*?^\t\}/gms;
/** A rule whose only condition is an interface or a source. Captures the condition, its negation and its values. */
const plainRule = /^\s*(iif|iifname|ip6? saddr) (!= )?(\{.*?\}|\S+)(?: counter(?: packets \d+ bytes \d+)?)? accept/gm;
/** A rule of iptables or nftables that accepts ports. */
const acceptingRule = /\b(tcp|udp)\b.*dports? ([\d\s:,{}-]+).*accept/gi;

/** Whether a chain in the output of `iptables -S` drops packets by default, with its policy (ufw) or an unconditional rule (firewalld). */
export function dropsByDefault(rules: string): boolean {
  return /^-P \S+ DROP$|^-A \S+ -j (?:DROP|REJECT)\b/m.test(rules);
}

/** The output of `nft list table`. Empty if the table does not exist. */
export async function listNftRules(run: RunCommand, table: string): Promise<string> {
  return (await run(['nft', '--terse', 'list', 'table', ...table.split(' ')])).stdout;
}

/** The commands that admit pods and `ports` to the tables of unknown programs, which Nestor does not change. Undefined if none drops those. */
export async function adviseNftRules(
  run: RunCommand,
  tables: readonly string[],
  cidr: string,
  ports: readonly string[] = [],
): Promise<string | undefined> {
  const family = cidr.includes(':') ? 'ip6' : 'ip';
  const commands: string[] = [];
  for (const table of tables.filter((one) => new RegExp(`^(inet|${family}) (?!nestor-|firewalld$)`).test(one))) {
    const text = await listNftRules(run, table);
    for (const [rules, chain, hook] of text.matchAll(droppingChain)) {
      // The node agent adds rules to the chains of iptables itself.
      if (/^ip6? \w+ [A-Z]+$/.test(`${table} ${chain}`)) continue;
      const reached = /\b(jump|goto) /.test(rules) ? text : rules;
      const closed = hook === 'input' ? ports.filter((port) => !acceptsPort(reached, port)) : [];
      const directions = admitsPods(reached, cidr) ? [] : hook === 'input' ? ['saddr'] : ['saddr', 'daddr'];
      const matches = [
        ...directions.map((direction) => `${family} ${direction} ${cidr}`),
        ...closed.map((port) => `${port.slice(-3)} dport ${port.slice(0, -4)}`),
      ];
      commands.push(...matches.map((match) => `sudo nft insert rule ${table} ${chain} ${match} accept`));
    }
  }
  return commands.length === 0 ? undefined : `add these rules, also to its configuration: ${commands.join(' && ')}`;
}

/** Whether the rules name the range of pods, or accept all packets from a wider range or from the pods' bridge, `nst…`. */
function admitsPods(rules: string, cidr: string): boolean {
  const pods = parseBlock(cidr)!;
  const matches = (value: string): boolean => {
    const block = parseBlock(value);
    if (block === undefined) return /^"(n|ns|nst\w*)\*"$|^"nst\w+"$/.test(value);
    return block.family === pods.family && block.first <= pods.first && pods.last <= block.last;
  };
  const admits = ([, condition = '', negation, values = '']: string[]): boolean =>
    negation ? condition.startsWith('iif') : values.split(/[{},\s]+/).some(matches);
  return rules.includes(cidr) || [...rules.matchAll(plainRule)].some(admits);
}

/**
 * What the host's firewall keeps from working. Each finding ends with the commands that mend it. Changes nothing. A port counts as
 * open if a rule names it, whatever its sources.
 * @param ports such as `6443/tcp` or `2379-2380/tcp`
 */
export async function findFirewallObstacles(
  { ports, podCidrs }: { readonly ports: readonly string[]; readonly podCidrs: readonly string[] },
  run = createRunCommand(),
): Promise<string[]> {
  const read = async (...argv: string[]): Promise<string> => (await run(argv).catch(ignoreMissing))?.stdout ?? '';
  const tables = (await listNftTables(run).catch(ignoreMissing)) ?? [];
  const findings: string[] = [];
  const checkPorts = (firewall: string, rules: string, open: (port: string) => string, last: string[] = []): void => {
    const closed = ports.filter((port) => !acceptsPort(rules, port));
    const commands = [...closed.map(open), ...last].map((command) => `sudo ${command}`).join(' && ');
    if (closed.length > 0)
      findings.push(`${firewall} has no rule for ${closed.join(', ')}. To open them to all machines: ${commands}`);
  };
  if (tables.includes(FIREWALLD_TABLE)) {
    const open = (port: string): string => `firewall-cmd --permanent --add-port=${port}`;
    checkPorts('firewalld', await listNftRules(run, FIREWALLD_TABLE), open, ['firewall-cmd --reload']);
  }
  if (dropsByDefault(await read('iptables', '-w', '-S', 'INPUT'))) {
    const rules = await read('iptables', '-w', '-S');
    const insert = (port: string): string =>
      `iptables -I INPUT -p ${port.slice(-3)} --dport ${port.slice(0, -4).replace('-', ':')} -j ACCEPT`;
    if (rules.includes('-j ufw-user-input')) checkPorts('ufw', rules, (port) => `ufw allow ${port.replace('-', ':')}`);
    else checkPorts('iptables, which forgets unsaved rules at a reboot,', rules, insert);
  }
  // Running iptables-legacy loads its kernel modules, so run it only if the kernel already has a legacy filter table.
  const hasLegacyRules = (await readOptional('/proc/net/ip_tables_names'))?.includes('filter');
  if (hasLegacyRules && (await read('iptables', '--version')).includes('nf_tables')) {
    const step = 'sudo update-alternatives --set iptables /usr/sbin/iptables-legacy';
    if (dropsByDefault(await read('iptables-legacy', '-w', '-S')))
      findings.push(
        `rules of iptables-legacy drop packets of pods, and iptables cannot change them. To let it: ${step}`,
      );
  }
  for (const cidr of podCidrs) {
    const advice = await adviseNftRules(run, tables, cidr, ports);
    if (advice !== undefined) findings.push(`an nftables firewall drops packets of pods or of clients; ${advice}`);
  }
  return findings;
}

function acceptsPort(rules: string, port: string): boolean {
  const [first = 0, last = first] = port.slice(0, -4).split('-').map(Number);
  return [...rules.matchAll(acceptingRule)]
    .flatMap(([, protocol = '', list = '']) =>
      port.endsWith(protocol) ? [...list.matchAll(/(\d+)(?:[:-](\d+))?/g)] : [],
    )
    .some(([, from, to = from]) => Number(from) <= first && last <= Number(to));
}
