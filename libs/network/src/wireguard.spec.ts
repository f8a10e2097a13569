import { type Node, toPeerNode } from '#api';
import { computeWireGuard, wireGuard } from './wireguard';

const keyOf = (n: number): string => Buffer.alloc(32, n).toString('base64');

/** Computes the plan from the trimmed Nodes that a worker receives, and checks that whole Nodes give the same plan. */
const computeOnWorker: typeof computeWireGuard = (nodes, options) => {
  const result = computeWireGuard(nodes.map(toPeerNode), options);
  expect(result).toEqual(computeWireGuard(nodes, options));
  return result;
};

/** A node with a higher number is younger. */
function node(n: number, { name = `n${n}`, key = keyOf(n), ip = `10.0.0.${n}`, range = n, labels = {} } = {}): Node {
  return {
    metadata: {
      name,
      labels,
      creationTimestamp: `202${n}-01-01T00:00:00Z`,
      annotations: { [wireGuard.keyAnnotation]: key },
    },
    spec: { podCIDRs: [`10.244.${range}.0/24`] },
    status: { addresses: [{ type: 'InternalIP', address: ip }], conditions: [{ type: 'Ready', status: 'True' }] },
  };
}
const plan = (...others: Node[]) =>
  computeOnWorker([node(1), ...others], {
    cluster: 'c',
    clusterCidr: '10.244.0.0/16',
    nodeName: 'n1',
    localIp: '10.0.0.1',
  });

it.each([
  ['no key', { key: '' }],
  ['a malformed key', { key: `${keyOf(2)}\nremove` }],
  ['our key', { key: keyOf(1) }],
  ['the label of a fenced node', { labels: { 'volumes.nestor.dev/fenced': 'true' } }],
])('keeps the routes, but has no peer, for a node with %s', (_, fields) => {
  expect(plan(node(2, fields))).toMatchObject({ peers: [], destinations: ['10.0.0.2/32', '10.244.2.0/24'] });
});

it.each([{ key: keyOf(2) }, { range: 2 }])('ignores a younger node that claims %j', (fields) => {
  expect(plan(node(3, { name: 'a', ...fields }), node(2)).peers).toEqual(plan(node(2)).peers);
});

it.each(['10.0.0.3', '10.244.3.7'])("does not give a node another node's address %s", (ip) => {
  const { peers, problems } = plan(node(2, { ip }), node(3));
  expect(peers[0]?.allowedIps).toEqual(['10.244.2.0/24']);
  expect(problems[0]).toContain(`${ip} of n2 is not unique`);
});

describe('with a node behind NAT', () => {
  /** n1 is a worker, n2 and n3 are relays, n4 is behind NAT, and n5 has an older version. */
  function planOf(n: number, lost?: string) {
    const nodes = [node(1), node(2), node(3), node(4, { ip: '10.244.4.0' }), node(5)];
    for (const [index, address] of ['', '203.0.113.2', '10.0.0.3', ''].entries())
      nodes[index]!.metadata!.annotations![wireGuard.relayAnnotation] = address;
    for (const { metadata, status } of nodes) if (metadata?.name === lost) status!.conditions = [];
    const localIp = nodes[n - 1]!.status!.addresses![0]!.address;
    return computeOnWorker(nodes, { cluster: 'c', clusterCidr: '10.244.0.0/16', nodeName: `n${n}`, localIp });
  }
  const nextHop = (n: number, lost?: string) =>
    planOf(n, lost).peers.find(({ allowedIps }) => allowedIps.includes('10.244.4.0/24'));

  it('leads to it through the oldest ready relay, which learns its endpoint', () => {
    expect([nextHop(1)?.node, nextHop(1, 'n2')?.node]).toEqual(['n2', 'n3']);
    expect(nextHop(3)).toMatchObject({ node: 'n4', endpoint: undefined });
  });

  it('gives it only relays as peers, and keeps their public addresses outside the tunnel', () => {
    expect(planOf(4)).toMatchObject({
      peers: [{ endpoint: '203.0.113.2:51820' }, { endpoint: '10.0.0.3:51820' }],
      hostDestinations: ['10.0.0.1/32', '10.0.0.2/32', '10.0.0.5/32'],
    });
  });

  it('keeps an older node as a peer of the others, and reports it', () => {
    expect(planOf(1)).toMatchObject({ problems: [], peers: [{}, {}, { endpoint: '10.0.0.5:51820' }] });
    expect(planOf(4).problems).toEqual(['n5 cannot reach nodes behind NAT; upgrade it']);
  });
});
