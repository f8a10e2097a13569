import { type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { type EndpointSlice, resources, type Service, type ServiceSpec } from '#api';
import {
  createHostNetwork,
  createServiceProxy,
  findFirewallObstacles,
  type HostFiles,
  type HostNetwork,
  removeServiceRules,
  type ServiceProxy,
} from '#host-network';
import { systemClock } from '#machinery';
import { conditionsWithAnnouncer, nftTableName } from '#network';
import { Registry, silentLogger } from '#telemetry';
import { FakeCluster } from '#testing';
import { Lab } from './lab';
import { canMakeNamespaces } from './namespace-lab';

const ips = { a: '10.250.0.11', b: '10.250.0.12' } as const;
type PodName = keyof typeof ips;

/** A service on 10.96.0.50:80 (TCP and UDP), node port 30080. */
function service(change: Partial<ServiceSpec> = {}): Service {
  const ports = [
    { name: 'http', port: 80, nodePort: 30080, protocol: 'TCP' },
    { name: 'udp', port: 80, nodePort: 30080, protocol: 'UDP' },
  ];
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'default', name: 'web' },
    spec: { type: 'NodePort', clusterIP: '10.96.0.50', ports, ...change },
  };
}

function slice(...pods: PodName[]): EndpointSlice {
  return {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { namespace: 'default', name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    ports: [
      { name: 'http', port: 8080, protocol: 'TCP' },
      { name: 'udp', port: 8080, protocol: 'UDP' },
    ],
    endpoints: pods.map((pod) => ({
      addresses: [ips[pod]],
      nodeName: pod === 'a' ? 'here' : 'there',
      targetRef: { uid: pod },
    })),
  };
}

const describeReal = canMakeNamespaces() ? describe : describe.skip;

describeReal('Services on a real kernel', () => {
  let lab: Lab;
  let proxy: ServiceProxy | undefined;
  let clusterObjects: FakeCluster;

  beforeAll(async () => {
    lab = await Lab.create();
  });
  afterAll(() => lab.destroy());
  afterEach(async () => {
    await proxy?.stop();
    proxy = undefined;
    await removeServiceRules({ ...host(), run: lab.run('node') });
  });

  const host = (): { cluster: string; clusterCidr: string; logger: ReturnType<typeof silentLogger> } => ({
    cluster: 'lab',
    clusterCidr: Lab.clusterCidr,
    logger: silentLogger(),
  });

  const files: HostFiles = {
    read: async (path) => (await lab.must('node', `cat ${path}`)).trim(),
    write: async (path, value) => {
      await lab.must('node', `echo ${value} > ${path}`);
    },
    list: async (path) => (await lab.must('node', `ls ${path}`)).split('\n').filter(Boolean),
    interfaces: async () => [{ name: 'br0', address: '10.250.0.1' }],
  };
  const filterBridges = (value: string): Promise<void> =>
    files.write('/proc/sys/net/bridge/bridge-nf-call-iptables', value);

  async function start(
    objects: (Service | EndpointSlice)[],
    network: HostNetwork = createHostNetwork({ ...host(), serviceCidr: '10.96.0.0/16', run: lab.run('node'), files }),
  ): Promise<ServiceProxy> {
    clusterObjects = new FakeCluster().add(...objects);
    proxy = await createServiceProxy(
      {
        cluster: 'lab',
        nodeNames: ['here'],
        clusterCidr: Lab.clusterCidr,
        serviceCidr: '10.96.0.0/16',
        gateway: '10.250.0.1',
        forwarderAddresses: [],
      },
      {
        informers: clusterObjects.informers,
        network,
        clock: systemClock,
        random: Math.random,
        logger: silentLogger(),
        metrics: new Registry(),
      },
    );
    await applied(network);
    return proxy;
  }

  /** Waits until the first pass has created the table. */
  async function applied(network: HostNetwork): Promise<void> {
    const deadline = Date.now() + 60_000;
    while (!(await network.prepare()).hasTable) {
      if (Date.now() > deadline) throw new Error('the service proxy has applied no rules');
    }
  }

  /** Repeats the question until the response matches. */
  async function eventually(question: () => Promise<string>, wanted: RegExp): Promise<void> {
    const deadline = Date.now() + 60_000;
    for (;;) {
      const response = await question();
      if (wanted.test(response)) return;
      if (Date.now() > deadline) throw new Error(`still ${JSON.stringify(response)}`);
    }
  }

  const many = async (times: number, from: string, address: string): Promise<Set<string>> =>
    new Set(await lab.getMany(from, address, times));

  test('pod to pod', async () => {
    await start([]);
    expect(await lab.get('a', `${ips.b}:8080`)).toBe(`b ${ips.a}`);
  });

  test('pod to outside with the node’s address, and to its own node with the pod’s address', async () => {
    await start([]);
    expect(await lab.get('a', `${Lab.outsideIp}:8080`)).toBe(`outside ${Lab.nodeIp}`);
    expect(await lab.getUdp('a', Lab.outsideIp, 8080)).toBe(`outside ${Lab.nodeIp}`);
    expect(await lab.get('a', `${Lab.nodeIp}:8080`)).toBe(`node ${ips.a}`);
  });

  test('pod to a Service, balanced, with the client’s address', async () => {
    await start([service(), slice('a', 'b')]);
    // From a: b sees a; a itself sees the bridge (hairpin).
    expect(await many(30, 'a', '10.96.0.50')).toEqual(new Set(['a 10.250.0.1', `b ${ips.a}`]));
  });

  test('hairpin: a pod reaches itself through its Service', async () => {
    await start([service(), slice('a')]);
    expect(await lab.get('a', '10.96.0.50')).toBe('a 10.250.0.1');
    expect(await lab.getUdp('a', '10.96.0.50', 80)).toBe('a 10.250.0.1');
  });

  test('pod to a Service without bridge-nf-call-iptables: responses return through the node', async () => {
    await filterBridges('0');
    try {
      const kernel = createHostNetwork({ ...host(), serviceCidr: '10.96.0.0/16', run: lab.run('node'), files });
      await start([service(), slice('a', 'b')], {
        ...kernel,
        prepare: async () => {
          const { hasTable } = await kernel.prepare();
          await filterBridges('0');
          return { hasTable, filtersBridges: false };
        },
      });
      expect(await many(30, 'b', '10.96.0.50')).toEqual(new Set(['a 10.250.0.1', 'b 10.250.0.1']));
    } finally {
      await filterBridges('1');
    }
  });

  test('node to cluster IP', async () => {
    await start([service(), slice('b')]);
    expect(await lab.get('node', '10.96.0.50')).toBe('b 10.250.0.1');
    expect(await lab.getUdp('node', '10.96.0.50', 80)).toBe('b 10.250.0.1');
  });

  test('outside to node port, and to the cluster IP if it has a route, balanced', async () => {
    await start([service(), slice('a', 'b')]);
    expect(await many(30, 'outside', `${Lab.nodeIp}:30080`)).toEqual(new Set(['a 10.250.0.1', 'b 10.250.0.1']));
    expect(await lab.getUdp('outside', Lab.nodeIp, 30080)).toMatch(/^[ab] 10\.250\.0\.1$/);
    expect(await lab.get('outside', '10.96.0.50')).toMatch(/^[ab] 10\.250\.0\.1$/);
  });

  test('pod and node to node port, on every address of the node', async () => {
    await start([service(), slice('b')]);
    for (const address of [Lab.nodeIp, '10.250.0.1']) {
      expect(await lab.get('a', `${address}:30080`)).toMatch(/^b /);
      expect(await lab.get('node', `${address}:30080`)).toMatch(/^b /);
    }
  });

  test('policy Local keeps the client’s address and uses endpoints of this node', async () => {
    await start([service({ externalTrafficPolicy: 'Local' }), slice('a', 'b')]);
    expect(await many(10, 'outside', `${Lab.nodeIp}:30080`)).toEqual(new Set([`a ${Lab.outsideIp}`]));
    // Pods use all endpoints.
    expect(await many(30, 'a', `${Lab.nodeIp}:30080`)).toEqual(new Set(['a 10.250.0.1', `b ${ips.a}`]));
  });

  test('policy Local without endpoints on this node drops external traffic only', async () => {
    await start([service({ externalTrafficPolicy: 'Local' }), slice('b')]);
    expect(await lab.get('outside', `${Lab.nodeIp}:30080`)).toBe('no response');
    expect(await lab.get('a', `${Lab.nodeIp}:30080`)).toBe(`b ${ips.a}`);
  });

  test('external IPs', async () => {
    await lab.must('outside', `ip route replace 198.51.100.7 via ${Lab.nodeIp}`);
    await start([service({ externalIPs: ['198.51.100.7'] }), slice('b')]);
    expect(await lab.get('outside', '198.51.100.7')).toBe('b 10.250.0.1');
    expect(await lab.get('a', '198.51.100.7')).toMatch(/^b /);
  });

  test('the address of the node as the address of a load balancer, for its source ranges', async () => {
    const balanced = (...loadBalancerSourceRanges: string[]): Service => ({
      ...service({ type: 'LoadBalancer', loadBalancerSourceRanges }),
      status: { loadBalancer: { ingress: [{ ip: Lab.nodeIp, ipMode: 'VIP' }] } },
    });
    await start([balanced(`${Lab.outsideIp}/32`), slice('b')]);
    expect(await lab.get('outside', Lab.nodeIp)).toBe('b 10.250.0.1');
    expect(await lab.get('node', Lab.nodeIp)).toMatch(/^b /);
    expect(await lab.get('a', Lab.nodeIp)).toBe('no response');
    // Other ports of the node stay its own.
    expect(await lab.get('outside', `${Lab.nodeIp}:8080`)).toBe(`node ${Lab.outsideIp}`);
  });

  test('rejects connections to Services without endpoints, and to unknown ports of a cluster IP', async () => {
    await start([service(), slice()]);
    const questions: [string, string][] = [
      ['a', '10.96.0.50'],
      ['node', '10.96.0.50'],
      ['outside', `${Lab.nodeIp}:30080`],
      ['a', '10.96.0.50:81'],
    ];
    for (const [from, address] of questions) expect(await lab.get(from, address)).toMatch(/ECONNREFUSED/);
    expect(await lab.getUdp('a', '10.96.0.50', 80)).toBe('ECONNREFUSED');
  });

  test('session affinity keeps a client on its endpoint when another one is removed', async () => {
    await start([service({ sessionAffinity: 'ClientIP' }), slice('a', 'b')]);
    const address = `${Lab.nodeIp}:30080`;
    const [first] = await lab.getMany('outside', address, 1);
    expect(await many(20, 'outside', address)).toEqual(new Set([first]));
    const stays = first?.startsWith('a') === true ? 'a' : 'b';
    clusterObjects.edit(
      resources.endpointSlices,
      'default/web-1',
      (object) => (object.endpoints = slice(stays).endpoints),
    );
    await eventually(
      async () => lab.must('node', `nft list chain ip ${nftTableName('lab')} service-default/web/tcp/http`),
      /mod 1 /,
    );
    clusterObjects.edit(
      resources.endpointSlices,
      'default/web-1',
      (object) => (object.endpoints = slice('a', 'b').endpoints),
    );
    await eventually(
      async () => lab.must('node', `nft list chain ip ${nftTableName('lab')} service-default/web/tcp/http`),
      /mod 2 /,
    );
    expect(await many(20, 'outside', address)).toEqual(new Set([first]));
  });

  /** Resolves to the response, or to an error code. */
  const say = async (stream: ChildProcess, text: string): Promise<string> => {
    stream.stdin?.write(text);
    const [response] = (await once(stream.stdout!, 'data')) as [Buffer];
    return response.toString().trim();
  };

  test('TCP connections stay open when their endpoint is removed', async () => {
    const running = await start([service(), slice('a')]);
    const stream = lab.stream('outside', `${Lab.nodeIp}:30080`);
    expect(await say(stream, '1')).toBe('a:1');
    clusterObjects.edit(
      resources.endpointSlices,
      'default/web-1',
      (object) => (object.endpoints = slice('a', 'b').endpoints),
    );
    await running.beforeSigterm({ metadata: { uid: 'a' } });
    expect(await many(10, 'outside', `${Lab.nodeIp}:30080`)).toEqual(new Set(['b 10.250.0.1']));
    expect(await say(stream, '2')).toBe('a:2');
    clusterObjects.edit(resources.endpointSlices, 'default/web-1', (object) => (object.endpoints = []));
    await eventually(() => lab.get('outside', `${Lab.nodeIp}:30080`), /ECONNREFUSED/);
    expect(await say(stream, '3')).toBe('a:3');
    stream.stdin?.end();
  });

  const setEndpoints = (...pods: PodName[]): void =>
    void clusterObjects.edit(
      resources.endpointSlices,
      'default/web-1',
      (object) => (object.endpoints = slice(...pods).endpoints),
    );

  test('only connections to an ended pod are forgotten', async () => {
    const network = createHostNetwork({ ...host(), serviceCidr: '10.96.0.0/16', run: lab.run('node'), files });
    await start([service(), slice('a')], network);
    const [toA, address] = [lab.stream('outside', `${Lab.nodeIp}:30080`), `${Lab.nodeIp}:30080`];
    expect(await say(toA, '1')).toBe('a:1');
    setEndpoints('b');
    await eventually(() => lab.get('outside', address), /^b /);
    const toB = lab.stream('outside', address);
    expect(await say(toB, '1')).toBe('b:1');
    await network.deletePodFlows(ips.a);
    // The packet leads to the remaining endpoint now, which does not know the connection.
    expect(await say(toA, '2')).toBe('ECONNRESET');
    expect(await say(toB, '2')).toBe('b:2');
    toB.stdin?.end();
  });

  test.each([
    ['a cluster IP, from a pod', 'a', '10.96.0.50', 80],
    ['a cluster IP, from the node', 'node', '10.96.0.50', 80],
    ['a node port', 'outside', Lab.nodeIp, 30080],
    ['an external IP', 'outside', '198.51.100.7', 80],
  ])('a UDP client that keeps its port follows the endpoints of %s', async (_, from, ip, port) => {
    await lab.must('outside', `ip route replace 198.51.100.7 via ${Lab.nodeIp}`);
    await start([service({ externalIPs: ['198.51.100.7'] }), slice('a')]);
    const ask = lab.udpClient(from, ip, port);
    await eventually(ask, /^a /);
    setEndpoints('b');
    await eventually(ask, /^b /);
    setEndpoints();
    await eventually(ask, /no response/);
    setEndpoints('a');
    await eventually(ask, /^a /);
  });

  test('a UDP client that keeps its port follows a changed target port', async () => {
    await start([service(), slice('a')]);
    const ask = lab.udpClient('outside', Lab.nodeIp, 30080);
    await eventually(ask, /^a /);
    clusterObjects.edit(resources.endpointSlices, 'default/web-1', ({ ports }) => (ports![1]!.port = 9090));
    await eventually(ask, /no response/);
  });

  test('a UDP client that came before the Service reaches it', async () => {
    await start([]);
    const ask = lab.udpClient('outside', Lab.nodeIp, 30080);
    expect(await ask()).toBe('no response');
    clusterObjects.add(service(), slice('b'));
    await eventually(ask, /^b /);
  });

  describe('with a firewall on the node', () => {
    const toNode = (): Promise<string> => lab.get('a', `${Lab.nodeIp}:8080`);

    const followFindings = async (): Promise<void> => {
      const needs = { ports: ['8080/tcp', '30000-32767/udp'], podCidrs: [Lab.clusterCidr] };
      for (const finding of await findFirewallObstacles(needs, lab.run('node')))
        await lab.must('node', finding.slice(finding.indexOf('sudo ')).replaceAll('sudo ', ''));
      expect(await findFirewallObstacles(needs, lab.run('node'))).toEqual([]);
    };

    test('iptables: pods reach the node, and others only after the commands of the findings', async () => {
      const rules =
        'iptables -w -N ufw-before-input; iptables -w -A INPUT -j ufw-before-input; iptables -w -P INPUT DROP';
      await lab.must('node', rules);
      try {
        expect(await toNode()).toBe('no response');
        await start([]);
        expect(await toNode()).toBe(`node ${ips.a}`);
        expect(await lab.get('outside', `${Lab.nodeIp}:8080`)).toBe('no response');
        await followFindings();
        expect(await lab.get('outside', `${Lab.nodeIp}:8080`)).toBe(`node ${Lab.outsideIp}`);
      } finally {
        await lab.must('node', 'iptables -w -P INPUT ACCEPT; iptables -w -F INPUT; iptables -w -X ufw-before-input');
      }
    });

    test('nftables: the findings have the commands that let pods and others reach the node', async () => {
      const chain = 'chain inet filter input';
      await lab.must(
        'node',
        `nft add table inet filter; nft add ${chain} '{ type filter hook input priority 0; policy drop; }'`,
      );
      try {
        await start([]);
        expect(await toNode()).toBe('no response');
        await followFindings();
        expect(await toNode()).toBe(`node ${ips.a}`);
        expect(await lab.get('outside', `${Lab.nodeIp}:8080`)).toBe(`node ${Lab.outsideIp}`);
      } finally {
        await lab.must('node', 'nft delete table inet filter');
      }
    });
  });

  test('adds and removes a thousand Services', async () => {
    const objects = Array.from({ length: 1000 }, (_, i): (Service | EndpointSlice)[] => {
      const name = `s${i}`;
      const ip = `10.96.${4 + (i >> 8)}.${i & 255}`;
      const ports = [{ name: 'http', port: 80, nodePort: 31000 + i, protocol: 'TCP' }];
      const one = slice('a', 'b');
      one.metadata = { namespace: 'many', name, labels: { 'kubernetes.io/service-name': name } };
      return [{ ...service({ clusterIP: ip, ports }), metadata: { namespace: 'many', name } }, one];
    }).flat();
    await start(objects);
    expect(await lab.get('a', '10.96.7.231')).toMatch(/^[ab] /);
    for (let i = 0; i < 1000; i++) clusterObjects.remove(resources.services, `many/s${i}`);
    await eventually(() => lab.get('node', '10.96.7.231'), /no response|UNREACH/);
  });

  test('responds for the addresses of load balancers that it announces', async () => {
    const address = '192.0.2.200';
    const ofNode = (name: string): Service => {
      const object = service({ type: 'LoadBalancer' });
      const conditions = [...conditionsWithAnnouncer(object, name, '')];
      return { ...object, status: { conditions, loadBalancer: { ingress: [{ ip: address }] } } };
    };
    const neighbour = (): Promise<string> => lab.must('outside', `ip neigh show ${address}`);
    await start([ofNode('here'), slice('a')]);
    await eventually(() => lab.get('outside', address), /^a /);
    const [, mac = ''] = /lladdr (\S+)/.exec(await neighbour()) ?? [];
    // Other machines learn that the address has moved here from the announcement alone.
    await lab.must('outside', `ip neigh replace ${address} lladdr 02:00:00:00:00:01 nud stale dev eth0`);
    clusterObjects.add(ofNode('there'));
    await eventually(() => lab.must('node', `ip route show table local ${address}`), /^$/);
    clusterObjects.add(ofNode('here'));
    await eventually(neighbour, new RegExp(mac));
  });

  test('rules stay when the proxy stops, and removeServiceRules removes only them', async () => {
    await lab.must('node', 'nft add table ip bystander');
    const before = await lab.must('node', 'iptables -w -S');
    const running = await start([service(), slice('b')]);
    await running.stop();
    expect(await lab.get('a', '10.96.0.50')).toBe(`b ${ips.a}`);
    await removeServiceRules({ ...host(), run: lab.run('node') });
    const tables = await lab.must('node', 'nft list tables');
    expect(tables).toContain('bystander');
    expect(tables).not.toContain(nftTableName('lab'));
    expect(await lab.must('node', 'iptables -w -S')).toBe(before);
    await lab.must('node', 'nft delete table ip bystander');
  });
});
