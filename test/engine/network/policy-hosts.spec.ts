import { type Namespace, type NetworkPolicy, type NetworkPolicyPeer, type Pod, resources } from '#api';
import {
  createNetworkPolicies,
  createOverlayHost,
  createPolicyHost,
  type NetworkPolicies,
  removeNetworkPolicies,
} from '#host-network';
import { systemClock } from '#machinery';
import { computeOverlay } from '#network';
import { silentLogger } from '#telemetry';
import { FakeCluster, pod } from '#testing';
import { eventually } from '../../tools/eventually';
import { HostsLab, type LabHost, nodeOf } from './hosts-lab';
import { canMakeNamespaces } from './namespace-lab';

const cluster = 'lab';
const suite = canMakeNamespaces() ? describe : describe.skip;
/** Each pod is in a namespace of its own, with the same name. */
const names = ['red', 'green', 'blue'] as const;
type Name = (typeof names)[number];

suite('network policies on three hosts', () => {
  let lab: HostsLab;
  let api: FakeCluster;
  const agents: NetworkPolicies[] = [];
  /** Where the pods are. */
  let hostOf: ReadonlyMap<Name, LabHost>;

  /** Puts the first pod on the given host, and the others on the following ones, each with the address that it gets there. */
  const place = (first: number): void => {
    hostOf = new Map(names.map((name, i) => [name, lab.hosts[(first + i) % 3]!]));
    const former = api.list(resources.pods).map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`);
    for (const [name, host] of hostOf) api.add(podOn(name, host));
    for (const pod of former) api.remove(resources.pods, pod);
  };
  /** The pods that each pod reaches: `red>green`. */
  const reached = async (): Promise<string[]> => {
    const responses = names.map(async (from) => {
      const others = names.filter((to) => to !== from);
      const urls = others.map((to) => `${hostOf.get(to)?.podIp}:8080`);
      const seen = await lab.reaches(hostOf.get(from)!.pod, urls);
      return others.filter((_, i) => seen[i]).map((to) => `${from}>${to}`);
    });
    return (await Promise.all(responses)).flat().sort();
  };
  const reachExactly = (...pairs: string[]): Promise<void> =>
    eventually(async () => expect(await reached()).toEqual(pairs.sort()), 60_000);
  const everything = names.flatMap((from) => names.filter((to) => to !== from).map((to) => `${from}>${to}`));

  beforeAll(async () => {
    lab = await HostsLab.create(3);
    api = new FakeCluster().add(...names.map(namespace));
    place(0);
    for (const host of lab.hosts) {
      const run = lab.run(host.name);
      const files = lab.filesOf(host.name);
      const local = { localNodes: new Set([host.name]), localIp: host.ip };
      const common = { cluster, clusterCidr: HostsLab.clusterCidr, localIp: host.ip, logger: silentLogger() };
      const overlay = createOverlayHost({ ...common, run, files });
      await overlay.apply(computeOverlay(lab.hosts.map(nodeOf), { ...common, ...local, backend: 'host-gw' }));
      const dependencies = {
        clock: systemClock,
        random: Math.random,
        logger: silentLogger(),
        informers: api.informers,
      };
      const policyHost = createPolicyHost({ cluster, run, files });
      agents.push(
        await createNetworkPolicies({ cluster, ...local, pods: resources.pods }, { ...dependencies, host: policyHost }),
      );
    }
    await reachExactly(...everything);
  });
  afterAll(async () => {
    for (const agent of agents) await agent.stop();
    for (const host of lab.hosts) await removeNetworkPolicies({ cluster, run: lab.run(host.name) });
    await lab.destroy();
  });

  const peers: [string, (name: Name) => NetworkPolicyPeer][] = [
    ['pods', (name) => ({ namespaceSelector: {}, podSelector: { matchLabels: { color: name } } })],
    ['namespaces', (name) => ({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } })],
    ['addresses', (name) => ({ ipBlock: { cidr: `${hostOf.get(name)?.podIp}/32` } })],
  ];

  describe.each(peers)('that select %s', (kind, peer) => {
    // With both orders, each pair of hosts is allowed once and denied once.
    it.each([1, 2])('allow and deny traffic between all hosts (%d)', async (step) => {
      const next = (name: Name): Name => names[(names.indexOf(name) + step) % 3]!;
      for (const name of names) api.add(policy(name, { ingress: [{ from: [peer(next(name))] }] }));
      await reachExactly(...names.map((name) => `${next(name)}>${name}`));
      for (const name of names)
        api.add(policy(name, { policyTypes: ['Egress'], egress: [{ to: [peer(next(name))] }] }));
      await reachExactly(...names.map((name) => `${name}>${next(name)}`));
      if (kind !== 'addresses') {
        place(step);
        await reachExactly(...names.map((name) => `${name}>${next(name)}`));
      }
    });
  });

  it('end with the policies', async () => {
    for (const name of names) api.remove(resources.networkPolicies, `${name}/only`);
    await reachExactly(...everything);
  });
});

function namespace(name: Name): Namespace {
  return { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: { 'kubernetes.io/metadata.name': name } } };
}

function podOn(name: Name, host: LabHost): Pod {
  const built = pod(`on-${host.name}`).labels({ color: name }).on(host.name).ip(host.podIp).phase('Running').build();
  return { ...built, metadata: { ...built.metadata, namespace: name } };
}

function policy(name: Name, spec: NetworkPolicy['spec']): NetworkPolicy {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: name, name: 'only' },
    spec: { podSelector: {}, ...spec },
  };
}
