import { type Namespace, type NetworkPolicy, type Pod } from '#api';
import { type DeepReadonly, getOrCreate, type LabelMatcher, type Labels } from '#machinery';
import {
  addressOfFamily,
  digest,
  inFamily,
  type IpFamily,
  type NftChain,
  nftIdentifier,
  type NftSet,
  type NftTable,
} from '#network';
import { isPodTerminal } from '#pods';
import { isTeamPolicy } from '#teams';
import { acceptRules, type Direction, References, selectorOf } from './policy-chain';
import { SelectorIndex } from './selector-index';

type Policy = DeepReadonly<NetworkPolicy>;
export type PodObject = DeepReadonly<Pod>;

export interface PolicyTableOptions {
  readonly name: string;
  /** The IP family of the addresses in the table. Default: IPv4. */
  readonly addresses?: IpFamily;
  /** Whether the pod runs on this host. Only the traffic of such pods is filtered. */
  readonly isLocal: (pod: PodObject) => boolean;
  /** Ports of the host that lead to other pods, as the ports of the ingress do. Egress policies apply to them, unlike to the host's other ports. */
  readonly proxyPorts?: readonly { readonly port?: number; readonly protocol?: string }[];
}

/** An element of a set or map. */
type Element = readonly [set: string, key: string, value: string];

/** A connection must pass each stage. `team` has the ingress rules of the policies of teams. */
type Stage = Direction | 'team';

/** A policy applies to pods in one stage with its own chain. */
interface Applied {
  readonly stage: Stage;
  readonly chain: string;
  readonly policy: Policy;
}

/** Selectors that can match pods of one namespace. */
interface Scope {
  readonly policies: SelectorIndex<readonly Applied[]>;
  /** Names of the sets with the addresses of selected pods. */
  readonly peers: SelectorIndex<string>;
}

const directions: readonly Direction[] = ['egress', 'ingress'];
const endOf = { egress: 'ip saddr', ingress: 'ip daddr', team: 'ip daddr' } as const;
/** After the translation of Service addresses and its errors (-10), and before other firewalls. */
const priorities = { egress: -9, ingress: -8, team: -7 } as const;
/** Up to this number of policies that apply to a pod in one stage, the pod has an element for each, so that a changed pod changes no chains. */
const SLOTS = 4;

/**
 * Policies and namespaces, prepared for the pods that they select. A pod contributes only elements of sets, which are computed once for
 * each state of the pod.
 *
 * A new connection of a pod to which policies apply passes the chains of these policies: the first map leads to the chain of the pod's
 * first policy, the second map to the chain of its second one, and so on. Pods with more than `SLOTS` policies have a single chain that leads
 * to them. If none accepts the connection, it is dropped.
 *
 * A policy gets a chain when it first selects a pod of this host, since nft takes long to load many rules.
 */
export class CompiledPolicies {
  private readonly references: References;
  private readonly stages: readonly Stage[];
  private readonly chains = new Map<string, NftChain>();
  private readonly policies = new Map<string, SelectorIndex<readonly Applied[]>>();
  private readonly labels: ReadonlyMap<string, Labels | undefined>;
  private readonly scopes = new Map<string, Scope>();
  /** By text for IPv4. They are the same in every table. */
  private readonly declarations = new Map<string, string>();
  /** Valid for the current references. */
  private elements = new WeakMap<PodObject, readonly Element[]>();
  /** Pods of this host whose policies have chains. */
  private readonly isolated = new WeakSet<PodObject>();

  constructor(
    policies: readonly Policy[],
    namespaces: readonly DeepReadonly<Namespace>[],
    private readonly options: PolicyTableOptions,
  ) {
    this.references = new References(options.addresses ?? 'IPv4');
    this.labels = new Map(namespaces.map(({ metadata }) => [metadata?.name ?? '', metadata?.labels]));
    this.stages = policies.some(isTeamPolicy) ? [...directions, 'team'] : directions;
    for (const policy of policies) this.add(policy);
  }

  /** Whether a policy applies to the pod. */
  selects(pod: PodObject): boolean {
    return this.applied(pod).length > 0;
  }

  /** @param family `ip` or `ip6` for packets that the host routes, `bridge` for those between pods of one bridge that do not pass the `ip` chains */
  table(pods: readonly PodObject[], family: NftTable['family'], hasConntrack = true): NftTable {
    const addressed = newestByAddress(pods, this.references.family);
    this.addChains(addressed);
    const sets = this.emptySets();
    for (const pod of addressed) {
      for (const [set, key, value] of this.elementsOf(pod)) {
        let elements = sets.get(set)?.elements;
        if (elements === undefined) sets.set(set, this.empty(verdicts, (elements = new Map<string, string>())));
        elements.set(key, value);
      }
    }
    const chains = new Map(this.chains);
    for (const stage of this.stages) {
      const maps = Array.from({ length: SLOTS }, (_, slot) => `${stage}-${slot}`);
      for (const map of maps) if (!sets.has(map)) sets.set(map, this.empty(verdicts));
      const { hook, rules } = baseChain(stage, maps, family === 'bridge', this.references.family, hasConntrack);
      chains.set(stage, { hook, rules: this.inOwnFamily(rules) });
      if (stage === 'egress' && family !== 'bridge') this.addProxyChains(chains, rules);
    }
    return { family, name: this.options.name, chains, sets };
  }

  /** Packets to the host's own ports are not forwarded, so they need a hook of their own. @param rules of the base chain for egress */
  private addProxyChains(chains: Map<string, NftChain>, rules: readonly string[]): void {
    const ports = (this.options.proxyPorts ?? []).flatMap(({ port, protocol }) =>
      port === undefined ? [] : [`${protocol === 'UDP' ? 'udp' : 'tcp'} dport ${port} jump egress-to-proxy`],
    );
    if (ports.length === 0) return;
    chains.set('egress-to-proxy', { rules: this.inOwnFamily(rules) });
    const hook = `type filter hook input priority ${priorities.egress}; policy accept;`;
    chains.set('host', { hook, rules: [...new Set(ports)] });
  }

  private inOwnFamily(rules: readonly string[]): readonly string[] {
    return this.references.family === 'IPv4' ? rules : rules.map((rule) => inFamily(rule, 'ip6'));
  }

  private empty({ kind, declaration: text }: Omit<NftSet, 'elements'>, elements = new Map<string, string>()) {
    const declaration = getOrCreate(this.declarations, text, () => this.inOwnFamily([text])[0] ?? text);
    return { kind, declaration, elements };
  }

  private add(policy: Policy): void {
    const { metadata, spec = {} } = policy;
    const { namespace = '', name = '' } = metadata ?? {};
    const { egress = [], policyTypes = [] } = spec;
    const types = policyTypes.length > 0 ? policyTypes : egress.length > 0 ? ['Ingress', 'Egress'] : ['Ingress'];
    const applied = directions
      .filter((direction) => types.includes(direction === 'ingress' ? 'Ingress' : 'Egress'))
      .map((direction): Stage => (direction === 'ingress' && isTeamPolicy(policy) ? 'team' : direction))
      .map((stage) => ({ stage, chain: `${stage}-${nftIdentifier(`${namespace}/${name}`)}`, policy }));
    const inNamespace = getOrCreate(this.policies, namespace, () => new SelectorIndex());
    inNamespace.add(selectorOf(spec.podSelector ?? {}), applied);
  }

  private addChains(pods: readonly PodObject[]): void {
    const before = this.chains.size;
    for (const pod of pods) {
      if (this.isolated.has(pod) || !this.options.isLocal(pod)) continue;
      for (const { stage, chain, policy } of this.applied(pod)) {
        if (!this.chains.has(chain)) this.chains.set(chain, { rules: this.inOwnFamily(this.rulesOf(policy, stage)) });
      }
      this.isolated.add(pod);
    }
    if (this.chains.size === before) return;
    // The new rules may refer to new sets.
    this.scopes.clear();
    this.elements = new WeakMap();
  }

  private rulesOf({ metadata, spec }: Policy, stage: Stage): readonly string[] {
    const direction = stage === 'egress' ? stage : 'ingress';
    const rules =
      direction === 'ingress'
        ? (spec?.ingress ?? []).map(({ from, ports }) => ({ peers: from, ports }))
        : (spec?.egress ?? []).map(({ to, ports }) => ({ peers: to, ports }));
    return acceptRules(metadata?.namespace ?? '', direction, rules, this.references);
  }

  private emptySets(): Map<string, NftSet & { elements: Map<string, string> }> {
    const { peers, blocks, namedPorts } = this.references;
    const empty = (declaration: string) => this.empty({ kind: 'set', declaration });
    return new Map([
      ...this.stages.map((stage) => [`${stage}-pods`, empty('type ipv4_addr;')] as const),
      ['selves', empty('type ipv4_addr . ipv4_addr;')],
      ...[...peers.keys()].map((name) => [name, empty('type ipv4_addr;')] as const),
      ...[...blocks].map(([name, set]) => [name, this.empty(set, new Map(set.elements))] as const),
      ...[...namedPorts.values()].map((name) => [name, empty('type ipv4_addr . inet_proto . inet_service;')] as const),
    ]);
  }

  private elementsOf(pod: PodObject): readonly Element[] {
    const known = this.elements.get(pod);
    if (known !== undefined) return known;
    const ip = addressOf(pod, this.references.family) ?? '';
    const { namespace = '', labels } = pod.metadata ?? {};
    const found: Element[] = this.scope(namespace)
      .peers.find(labels)
      .map((set) => [set, ip, '']);
    if (this.references.namedPorts.size > 0) found.push(...this.portsOf(pod, ip));
    if (this.options.isLocal(pod)) {
      const applied = this.applied(pod);
      for (const stage of this.stages) {
        const chains = applied.filter((one) => one.stage === stage).map(({ chain }) => chain);
        if (chains.length === 0) continue;
        found.push([`${stage}-pods`, ip, ''], ['selves', `${ip} . ${ip}`, '']);
        const own = chains.length > SLOTS ? [this.combine(stage, chains.sort())] : chains.sort();
        own.forEach((chain, slot) => found.push([`${stage}-${slot}`, ip, `jump ${chain}`]));
      }
    }
    this.elements.set(pod, found);
    return found;
  }

  /**
   * The chain for pods to which all these policies apply. With an element for each pod and policy, a thousand policies for all pods would
   * take seconds. It remains until a policy changes.
   */
  private combine(stage: Stage, chains: readonly string[]): string {
    const rules = chains.map((chain) => `jump ${chain}`);
    const name = `${stage}-all-${digest(rules.join())}`;
    if (!this.chains.has(name)) this.chains.set(name, { rules });
    return name;
  }

  private applied({ metadata }: PodObject): Applied[] {
    return this.scope(metadata?.namespace ?? '')
      .policies.find(metadata?.labels)
      .flat();
  }

  private portsOf({ spec }: PodObject, ip: string): Element[] {
    const sidecars = (spec?.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
    return [...(spec?.containers ?? []), ...sidecars].flatMap(({ ports = [] }) =>
      ports.flatMap(({ name, protocol: upper = 'TCP', containerPort }): Element[] => {
        const protocol = upper.toLowerCase();
        const set = this.references.namedPorts.get(`${protocol}/${name}`);
        return set === undefined ? [] : [[set, `${ip} . ${protocol} . ${containerPort}`, '']];
      }),
    );
  }

  private scope(namespace: string): Scope {
    const known = this.scopes.get(namespace);
    if (known !== undefined) return known;
    const peers = new SelectorIndex<string>();
    // Every namespace has this label, also one that is not in the cache yet.
    const labels = this.labels.get(namespace) ?? { 'kubernetes.io/metadata.name': namespace };
    const isIn = (which: string | LabelMatcher): boolean =>
      typeof which === 'string' ? which === namespace : which.matches(labels);
    for (const { name, namespaces, pods } of this.references.peers.values())
      if (isIn(namespaces)) peers.add(pods, name);
    const scope = { policies: this.policies.get(namespace) ?? new SelectorIndex<readonly Applied[]>(), peers };
    this.scopes.set(namespace, scope);
    return scope;
  }
}

function baseChain(
  stage: Stage,
  maps: readonly string[],
  isBridged: boolean,
  addresses: IpFamily,
  hasConntrack: boolean,
) {
  const address = endOf[stage];
  return {
    hook: `type filter hook forward priority ${priorities[stage]}; policy accept;`,
    rules: [
      ...(isBridged ? [`ether type != ${addresses === 'IPv4' ? 'ip' : 'ip6'} accept`] : []),
      // Neighbours find each other with packets that conntrack does not follow (RFC 4861).
      ...(addresses === 'IPv4' ? [] : [`icmpv6 type { ${neighbourDiscovery} } accept`]),
      `${address} != @${stage}-pods accept`,
      // A TCP segment with ACK cannot open a connection.
      hasConntrack ? 'ct state established,related accept' : 'tcp flags & ack == ack accept',
      // A pod always reaches itself, also through a Service.
      'ip saddr . ip daddr @selves accept',
      ...maps.map((map) => `${address} vmap @${map}`),
      'drop',
    ],
  };
}

const neighbourDiscovery = 'nd-router-solicit, nd-router-advert, nd-neighbor-solicit, nd-neighbor-advert';
const verdicts = { kind: 'map', declaration: 'type ipv4_addr : verdict;' } as const;

/**
 * The pods with an address of their own. For pods with `hostNetwork` policies have no effect: their traffic counts as traffic of the node. An address
 * of a pod that has ended may already belong to another pod.
 */
function newestByAddress(pods: readonly PodObject[], family: IpFamily): readonly PodObject[] {
  const found = new Map<string, PodObject>();
  for (const pod of pods) {
    const ip = addressOf(pod, family);
    if (ip === undefined || pod.spec?.hostNetwork === true || isPodTerminal(pod)) continue;
    const other = found.get(ip);
    if (other === undefined || createdAt(other) <= createdAt(pod)) found.set(ip, pod);
  }
  return [...found.values()];
}

function addressOf({ status }: PodObject, family: IpFamily): string | undefined {
  const addresses = status?.podIPs ?? [{ ip: status?.podIP }];
  return addresses.flatMap(({ ip = '' }) => addressOfFamily(ip, family) ?? [])[0];
}

function createdAt({ metadata }: PodObject): string {
  return metadata?.creationTimestamp ?? '';
}
