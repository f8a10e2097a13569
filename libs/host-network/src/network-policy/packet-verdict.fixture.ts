import { isInCidr, type NftTable, parseIpv4 } from '#network';

/** The first packet of a connection that the host forwards. */
export interface Packet {
  readonly from: string;
  readonly to: string;
  readonly protocol: string;
  readonly port: number;
}

/** Whether the kernel would let the packet pass. Understands the matches and verdicts that the table for network policies uses. */
export function isForwarded(table: NftTable, packet: Packet): boolean {
  return ['egress', 'ingress'].every((hook) => evaluate(table, hook, packet) !== 'drop');
}

/** The same for a packet to a port of the host itself. */
export function reachesHost(table: NftTable, packet: Packet): boolean {
  return !table.chains.has('host') || evaluate(table, 'host', packet) !== 'drop';
}

function evaluate(table: NftTable, chain: string, packet: Packet): 'accept' | 'drop' | undefined {
  const rules = table.chains.get(chain)?.rules;
  if (rules === undefined) throw new Error(`no chain ${chain}`);
  for (const rule of rules) {
    const verdict = apply(table, rule, packet);
    if (verdict === 'accept' || verdict === 'drop') return verdict;
    const [, target] = /^jump (.+)$/.exec(verdict ?? '') ?? [];
    const nested = target === undefined ? undefined : evaluate(table, target, packet);
    if (nested !== undefined) return nested;
  }
  return undefined;
}

/** The verdict of a rule that matches. */
function apply(table: NftTable, rule: string, packet: Packet): string | undefined {
  if (rule.startsWith('ct state ')) return undefined;
  if (rule.startsWith('jump ')) return rule;
  const [, key = '', map] = /^(.+) vmap @(.+)$/.exec(rule) ?? [];
  if (map !== undefined) return setOf(table, map).get(valueOf(key, packet));
  const pattern =
    /(ip [sd]addr(?: \. [^@!{]+)?) (!= )?@(\S+) |meta l4proto (tcp|udp|sctp) |(tcp|udp|sctp) dport (?:\{ (.+?) \}|(\S+)) /gy;
  let end = 0;
  for (let match = pattern.exec(rule); match !== null; match = pattern.exec(rule)) {
    end = pattern.lastIndex;
    const [, field, negated, set, protocol, portProtocol, list, single] = match;
    if (field !== undefined) {
      const isMember = contains(setOf(table, set ?? ''), valueOf(field, packet));
      if (isMember === (negated !== undefined)) return undefined;
    } else if (protocol !== undefined) {
      if (packet.protocol !== protocol) return undefined;
    } else {
      const isIn = (list ?? single ?? '').split(', ').some((range) => {
        const [first = '', last = first] = range.split('-');
        return packet.port >= Number(first) && packet.port <= Number(last);
      });
      if (packet.protocol !== portProtocol || !isIn) return undefined;
    }
  }
  const verdict = rule.slice(end);
  if (!/^(accept|drop|jump \S+)$/.test(verdict)) throw new Error(`unknown rule: ${rule}`);
  return verdict;
}

function setOf(table: NftTable, name: string): ReadonlyMap<string, string> {
  const set = table.sets.get(name);
  if (set === undefined) throw new Error(`no set ${name}`);
  return set.elements;
}

function valueOf(key: string, { from, to, protocol, port }: Packet): string {
  const fields: Readonly<Record<string, string>> = {
    'ip saddr': from,
    'ip daddr': to,
    'meta l4proto': protocol,
    'th dport': String(port),
  };
  return key
    .split(' . ')
    .map((field) => fields[field.trim()])
    .join(' . ');
}

function contains(elements: ReadonlyMap<string, string>, value: string): boolean {
  if (elements.has(value)) return true;
  const address = parseIpv4(value);
  if (address === undefined) return false;
  return [...elements.keys()].some((element) => {
    if (element.includes('/')) return isInCidr(value, element);
    const [first = '', last = first] = element.split('-');
    return address >= (parseIpv4(first) ?? Infinity) && address <= (parseIpv4(last) ?? -Infinity);
  });
}
