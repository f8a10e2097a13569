import { type NetworkPolicy, type NetworkPolicySpec, type Pod } from '#api';
import { type NftTable, renderNftChange } from '#network';
import { pod } from '#testing';
import { isForwarded, reachesHost } from './packet-verdict.fixture';
import { CompiledPolicies } from './policy-table';
import { computePolicyTable } from './policy-table.fixture';

const namespaces = [
  { metadata: { name: 'shop', labels: { 'kubernetes.io/metadata.name': 'shop', team: 'a' } } },
  { metadata: { name: 'blog', labels: { 'kubernetes.io/metadata.name': 'blog', team: 'b' } } },
];
const options = { name: 't', isLocal: ({ spec }: { spec?: { nodeName?: string } }) => spec?.nodeName === 'here' };

function running(namespace: string, name: string, ip: string, app: string, port = 80): Pod {
  return pod(name)
    .in(namespace)
    .labels({ app })
    .on('here')
    .ip(ip)
    .phase('Running')
    .with(({ spec }) => (spec!.containers[0]!.ports = [{ name: 'http', containerPort: port }]))
    .build();
}

const pods: readonly Pod[] = [
  running('shop', 'web', '10.0.0.1', 'web'),
  running('shop', 'db', '10.0.0.2', 'db', 8080),
  running('blog', 'writer', '10.0.0.3', 'web', 8080),
  { ...running('shop', 'far', '10.0.1.1', 'web'), spec: { nodeName: 'there', containers: [] } },
];
const addresses: Readonly<Record<string, string>> = {
  ...Object.fromEntries(pods.map(({ metadata, status }) => [metadata?.name, status?.podIP])),
  client: '192.0.2.7',
  other: '198.51.100.1',
};

function policy(spec: NetworkPolicySpec, name = 'p', namespace = 'shop'): NetworkPolicy {
  return { metadata: { namespace, name }, spec };
}

/** @param connections `db>web:80`, `client>web:53/udp` */
function passing(table: NftTable, connections: string): string {
  return connections
    .split(' ')
    .filter((connection) => {
      const [, from = '', to = '', port = '', protocol = 'tcp'] =
        /^(\w+)>(\w+):(\d+)(?:\/(\w+))?$/.exec(connection) ?? [];
      return isForwarded(table, { from: addresses[from]!, to: addresses[to]!, port: Number(port), protocol });
    })
    .join(' ');
}

const web = { podSelector: { matchLabels: { app: 'web' } } };
const fromEach = 'db>web:80 writer>web:80 far>web:80 client>web:80';

describe('one policy', () => {
  test.each<[string, NetworkPolicySpec, string, string]>([
    ['without rules, ingress is denied and egress is not', web, `${fromEach} web>client:80`, 'web>client:80'],
    ['pods that it does not select stay open', web, 'client>db:80 client>writer:80', 'client>db:80 client>writer:80'],
    ['pods of other hosts are filtered there', web, 'client>far:80', 'client>far:80'],
    [
      'a pod reaches itself',
      { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
      'web>web:80 web>db:80',
      'web>web:80',
    ],
    ['an empty rule allows everything', { ...web, ingress: [{}] }, fromEach, fromEach],
    ['an empty list of peers allows everything', { ...web, ingress: [{ from: [], ports: [] }] }, fromEach, fromEach],
    [
      'a pod selector selects in the namespace of the policy',
      { ...web, ingress: [{ from: [{ podSelector: {} }] }] },
      fromEach,
      'db>web:80 far>web:80',
    ],
    [
      'a namespace selector selects all pods of the namespaces, but nothing outside of the cluster',
      { ...web, ingress: [{ from: [{ namespaceSelector: {} }] }] },
      fromEach,
      'db>web:80 writer>web:80 far>web:80',
    ],
    [
      'both selectors in one peer have to match',
      {
        ...web,
        ingress: [
          {
            from: [{ namespaceSelector: { matchLabels: { team: 'a' } }, podSelector: { matchLabels: { app: 'db' } } }],
          },
        ],
      },
      fromEach,
      'db>web:80',
    ],
    [
      'one of two peers has to match',
      {
        ...web,
        ingress: [
          {
            from: [
              { namespaceSelector: { matchLabels: { team: 'b' } } },
              { podSelector: { matchLabels: { app: 'db' } } },
            ],
          },
        ],
      },
      fromEach,
      'db>web:80 writer>web:80',
    ],
    [
      'namespaces can be selected by name',
      {
        ...web,
        ingress: [
          {
            from: [
              {
                namespaceSelector: {
                  matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: ['blog'] }],
                },
              },
            ],
          },
        ],
      },
      fromEach,
      'writer>web:80',
    ],
    [
      'an address block without its exceptions, also for pods',
      { ...web, ingress: [{ from: [{ ipBlock: { cidr: '0.0.0.0/0', except: ['192.0.2.0/24', '10.0.0.3/32'] } }] }] },
      `${fromEach} other>web:80`,
      'db>web:80 far>web:80 other>web:80',
    ],
    ['IPv6 blocks match nothing', { ...web, ingress: [{ from: [{ ipBlock: { cidr: '::/0' } }] }] }, fromEach, ''],
    [
      'ports: TCP by default, ranges, protocols without port',
      {
        ...web,
        ingress: [{ ports: [{ port: 80 }, { port: 90, endPort: 95 }, { port: 94, endPort: 99 }, { protocol: 'UDP' }] }],
      },
      'db>web:80 db>web:81 db>web:80/udp db>web:80/sctp db>web:89 db>web:90 db>web:99 db>web:100',
      'db>web:80 db>web:80/udp db>web:90 db>web:99',
    ],
    [
      'SCTP',
      { ...web, ingress: [{ ports: [{ protocol: 'SCTP', port: 80 }] }] },
      'db>web:80 db>web:80/sctp db>web:81/sctp',
      'db>web:80/sctp',
    ],
    [
      'a named port has the number that the receiving pod gives it',
      { podSelector: {}, ingress: [{ ports: [{ port: 'http' }] }] },
      'client>web:80 client>web:8080 client>db:80 client>db:8080 client>db:8080/udp',
      'client>web:80 client>db:8080',
    ],
    [
      'a named port of a peer',
      {
        podSelector: { matchLabels: { app: 'db' } },
        egress: [{ to: [{ namespaceSelector: {} }], ports: [{ port: 'http' }] }],
      },
      'db>web:80 db>web:8080 db>writer:80 db>writer:8080 db>client:80',
      'db>web:80 db>writer:8080',
    ],
    [
      'peers and ports have to match',
      { ...web, ingress: [{ from: [{ podSelector: {} }], ports: [{ port: 80 }] }] },
      'db>web:80 db>web:81 client>web:80',
      'db>web:80',
    ],
    [
      'with egress rules and without types, it applies to both directions',
      { podSelector: { matchLabels: { app: 'db' } }, egress: [{ to: [{ ipBlock: { cidr: '192.0.2.0/24' } }] }] },
      'db>client:80 db>other:80 client>db:80',
      'db>client:80',
    ],
    [
      'type Egress alone leaves ingress open',
      { podSelector: { matchLabels: { app: 'db' } }, policyTypes: ['Egress'], ingress: [] },
      'db>client:80 client>db:80',
      'client>db:80',
    ],
  ])('%s', (_, spec, connections, expected) => {
    expect(passing(computePolicyTable([policy(spec)], namespaces, pods, options), connections)).toBe(expected);
  });
});

test('policies add up', () => {
  const policies = ['db', 'web'].map((app) =>
    policy({ ...web, ingress: [{ from: [{ podSelector: { matchLabels: { app } } }] }] }, app),
  );
  policies.push(policy({ podSelector: {} }, 'deny'));
  expect(passing(computePolicyTable(policies, namespaces, pods, options), fromEach)).toBe('db>web:80 far>web:80');
});

test('a connection needs egress of its source and ingress of its destination', () => {
  const policies = [
    policy(
      { podSelector: { matchLabels: { app: 'db' } }, policyTypes: ['Egress'], egress: [{ ports: [{ port: 80 }] }] },
      'out',
    ),
    policy({ ...web, ingress: [{ from: [{ podSelector: {} }] }] }, 'in'),
  ];
  const table = computePolicyTable(policies, namespaces, pods, options);
  expect(passing(table, 'db>web:80 db>web:81 db>writer:80 writer>web:80')).toBe('db>web:80 db>writer:80');
});

test('pods in the network of their host, and pods that have ended, have no rules', () => {
  const others = pods.map((one, i) =>
    i === 0
      ? { ...one, spec: { ...one.spec!, hostNetwork: true } }
      : { ...one, status: { ...one.status, phase: 'Failed' } },
  );
  const table = computePolicyTable([policy({ podSelector: {} })], namespaces, others, options);
  expect([...table.sets.values()].filter(({ elements }) => elements.size > 0)).toEqual([]);
});

test('a new address of an ended pod belongs to the newer pod', () => {
  const old = { ...pods[0]!, metadata: { ...pods[0]!.metadata, creationTimestamp: '2026-01-01T00:00:00Z' } };
  const next = pod('next').in('shop').labels({ app: 'db' }).on('here').ip('10.0.0.1').created('2026-01-02T00:00:00Z');
  for (const both of [
    [old, next.build()],
    [next.build(), old],
  ]) {
    expect(passing(computePolicyTable([policy(web)], namespaces, both, options), 'client>web:80')).toBe(
      'client>web:80',
    );
  }
});

test('another pod changes only elements of sets', () => {
  const policies = [
    policy({ podSelector: {}, ingress: [{ from: [web], ports: [{ port: 'http' }] }] }),
    policy(web, 'q'),
  ];
  const before = computePolicyTable(
    policies,
    namespaces,
    pods.filter(({ metadata }) => metadata?.name !== 'db'),
    options,
  );
  const after = computePolicyTable(policies, namespaces, pods, options);
  const lines = renderNftChange(before, after).trim().split('\n');
  expect(lines.length).toBeGreaterThan(0);
  expect(lines.filter((line) => !line.startsWith('add element ip t '))).toEqual([]);
});

test('a policy has rules from the first pod of this host that it selects', () => {
  const compiled = new CompiledPolicies([policy(web)], namespaces, options);
  const chains = (of: readonly Pod[]): string[] => [...compiled.table(of, 'ip').chains.keys()];
  const [own, ...others] = pods;
  expect(chains(others)).toEqual(['egress', 'ingress']);
  expect(chains([own!])).toContain('ingress-shop/p');
  expect(passing(compiled.table(pods, 'ip'), fromEach)).toBe('');
});

test('a table for IPv6 has the IPv6 addresses of pods and blocks', () => {
  const dual = pods.map((one): Pod => {
    const ip = one.status?.podIP ?? '';
    const ipv6 = `fd00::${ip.slice('10.0.'.length).replace('.', ':')}`;
    return { ...one, status: { ...one.status, podIPs: [{ ip }, { ip: ipv6 }] } };
  });
  const from = [{ ipBlock: { cidr: '10.0.0.0/8' } }, { ipBlock: { cidr: 'fd99::/112', except: ['fd99::/113'] } }];
  const rules = policy({ ...web, ingress: [{ from: [...from, { podSelector: { matchLabels: { app: 'db' } } }] }] });
  const compiled = new CompiledPolicies([rules], namespaces, { ...options, addresses: 'IPv6' });
  const table = compiled.table(dual, 'ip6');
  const elements = [...table.sets.values()].flatMap((set) => [...set.elements.keys()]);
  expect(elements).toEqual(expect.arrayContaining(['fd00::1', 'fd00::2', 'fd99::8000-fd99::ffff']));
  const script = renderNftChange({ ...table, chains: new Map(), sets: new Map() }, table);
  expect(script).toContain('icmpv6 type { nd-router-solicit');
  expect(script).not.toMatch(/\bip (?:saddr|daddr)|ipv4_addr|\b10\./);
});

test('many policies for the same pods need few elements', () => {
  const ports = Array.from({ length: 100 }, (_, i) => 1000 + i);
  const policies = ports.map((port) => policy({ podSelector: {}, ingress: [{ ports: [{ port }] }] }, `p${port}`));
  const table = computePolicyTable(policies, namespaces, pods, options);
  expect(passing(table, 'db>web:1000 db>web:1099 db>web:1100')).toBe('db>web:1000 db>web:1099');
  const elements = [...table.sets.values()].reduce((sum, set) => sum + set.elements.size, 0);
  expect(elements).toBeLessThan(10);
});

test('egress policies apply to the ports of the ingress, and to no other port of the host', () => {
  const egress = [{ to: [{ ipBlock: { cidr: '192.0.2.2/32' } }], ports: [{ port: 443 }] }];
  const proxyPorts = [{ port: 80 }, { port: 443 }];
  const table = computePolicyTable([policy({ ...web, egress })], namespaces, pods, { ...options, proxyPorts });
  const reaches = (name: string) =>
    [80, 443, 53].map((port) => reachesHost(table, { from: addresses[name]!, to: '192.0.2.2', protocol: 'tcp', port }));
  expect(reaches('web')).toEqual([false, true, true]);
  expect(reaches('db')).toEqual([true, true, true]);
});
