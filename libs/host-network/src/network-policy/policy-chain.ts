import { type NetworkPolicyPeer, type NetworkPolicyPort } from '#api';
import {
  type DeepReadonly,
  type LabelMatcher,
  type LabelSelector,
  matchEverything,
  matchNothing,
  tryLabelSelector,
} from '#machinery';
import { digest, type IpFamily, nftIdentifier, type NftSet, transportProtocols } from '#network';
import { addressRanges } from './address-ranges';
import { formatPorts, mergeRanges, type Range } from './ranges';

export type Direction = 'ingress' | 'egress';

/** The pods that a peer of a rule selects. Their addresses are the elements of the set `name`. */
export interface PeerPods {
  readonly name: string;
  /** A name, or a selector for namespaces. */
  readonly namespaces: string | LabelMatcher;
  readonly pods: LabelMatcher;
}

/** What the rules of all policies refer to. Equal peers share a set. */
export class References {
  readonly peers = new Map<string, PeerPods>();
  /** Sets of fixed addresses. */
  readonly blocks = new Map<string, NftSet>();
  /** Sets of pods' ports, by protocol and port name: `tcp/http`. */
  readonly namedPorts = new Map<string, string>();

  /** @param family of the addresses in all sets */
  constructor(readonly family: IpFamily) {}
}

interface Rule {
  readonly peers: readonly DeepReadonly<NetworkPolicyPeer>[] | undefined;
  readonly ports: readonly DeepReadonly<NetworkPolicyPort>[] | undefined;
}

/** The rules of nftables that accept what one policy allows, for new connections of the pods that it selects. */
export function acceptRules(
  namespace: string,
  direction: Direction,
  rules: readonly Rule[],
  references: References,
): string[] {
  return rules.flatMap(({ peers = [], ports = [] }) => {
    const fromPeers = peers.length === 0 ? [''] : peerMatches(namespace, direction, peers, references);
    const toPorts = ports.length === 0 ? [''] : portMatches(ports, references);
    return fromPeers.flatMap((peer) => toPorts.map((port) => `${peer}${port}accept`));
  });
}

export function selectorOf(selector: DeepReadonly<LabelSelector> | undefined): LabelMatcher {
  // The API refuses invalid selectors.
  return tryLabelSelector(selector) ?? matchNothing;
}

function peerMatches(
  namespace: string,
  direction: Direction,
  peers: readonly DeepReadonly<NetworkPolicyPeer>[],
  references: References,
): string[] {
  const address = direction === 'ingress' ? 'ip saddr' : 'ip daddr';
  const ipBlocks = peers.flatMap(({ ipBlock }) => ipBlock ?? []);
  const blocks = addressRanges(ipBlocks, references.family);
  if (blocks === undefined) return [''];
  const pods = peers
    .filter(({ ipBlock }) => ipBlock === undefined)
    .map((peer) => `${address} @${peerSet(namespace, peer, references)} `);
  return [...(blocks.length === 0 ? [] : [`${address} @${blockSet(blocks, references)} `]), ...new Set(pods)];
}

function peerSet(namespace: string, peer: DeepReadonly<NetworkPolicyPeer>, { peers }: References): string {
  const namespaces = peer.namespaceSelector === undefined ? namespace : selectorOf(peer.namespaceSelector);
  const pods = peer.podSelector === undefined ? matchEverything : selectorOf(peer.podSelector);
  const where = typeof namespaces === 'string' ? `name ${namespaces}` : `labels ${namespaces.toString()}`;
  const name = `pods-${digest(`${where}\n${pods.toString()}`)}`;
  if (!peers.has(name)) peers.set(name, { name, namespaces, pods });
  return name;
}

function blockSet(elements: readonly string[], { blocks }: References): string {
  const name = `blocks-${digest(elements.join())}`;
  if (!blocks.has(name)) {
    const declaration = 'type ipv4_addr; flags interval;';
    blocks.set(name, { kind: 'set', declaration, elements: new Map(elements.map((element) => [element, ''])) });
  }
  return name;
}

function portMatches(ports: readonly DeepReadonly<NetworkPolicyPort>[], { namedPorts }: References): string[] {
  const matches = new Set<string>();
  const numbers = new Map<string, Range[]>();
  for (const { protocol: upper = 'TCP', port, endPort } of ports) {
    const protocol = transportProtocols.get(upper);
    if (protocol === undefined) continue;
    if (port === undefined) matches.add(`meta l4proto ${protocol} `);
    else if (typeof port === 'number')
      numbers.set(protocol, [...(numbers.get(protocol) ?? []), [port, Math.max(port, endPort ?? port)]]);
    else {
      // The number depends on the pod that receives the packet.
      const key = `${protocol}/${port}`;
      const name = `port-${nftIdentifier(key)}`;
      namedPorts.set(key, name);
      matches.add(`ip daddr . meta l4proto . th dport @${name} `);
    }
  }
  for (const [protocol, ranges] of numbers) {
    const merged = mergeRanges(ranges).map(formatPorts);
    matches.add(`${protocol} dport ${merged.length === 1 ? merged[0] : `{ ${merged.join(', ')} }`} `);
  }
  return [...matches];
}
