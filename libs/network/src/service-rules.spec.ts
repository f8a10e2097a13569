import { type Endpoint, type EndpointConditions, type EndpointSlice, type Service, type ServiceSpec } from '#api';
import { computeServiceRules, type ServiceRulesCache, type ServiceRulesOptions } from './compute-service-rules';
import { type ServicePortRule } from './service-rules';

const localNodes = new Set(['here']);

function web(spec: Partial<ServiceSpec> = {}, status?: Service['status']): Service {
  return {
    metadata: { namespace: 'default', name: 'web' },
    spec: { type: 'ClusterIP', clusterIP: '10.96.0.50', ports: [{ name: 'http', port: 80, protocol: 'TCP' }], ...spec },
    status,
  };
}

/** `1`: ready, here. `1~`: terminating and serving. `1!`: not ready. `1@there`: on another node. */
function endpoint(text: string): Endpoint {
  const [, number = '', state = '', node = 'here'] = /^(\d+)([~!x]?)(?:@(.*))?$/.exec(text) ?? [];
  const states: Record<string, EndpointConditions> = {
    '': { ready: true, serving: true, terminating: false },
    '~': { ready: false, serving: true, terminating: true },
    x: { ready: false, serving: false, terminating: true },
    '!': { ready: false, serving: false, terminating: false },
  };
  return { addresses: [`10.244.0.${number}`], conditions: states[state], nodeName: node };
}

function slice(endpoints: string, change: Partial<EndpointSlice> = {}): EndpointSlice {
  return {
    metadata: { namespace: 'default', name: 'web-abcde', labels: { 'kubernetes.io/service-name': 'web' } },
    addressType: 'IPv4',
    ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
    endpoints: endpoints.split(' ').filter(Boolean).map(endpoint),
    ...change,
  };
}

function ruleFor(service: Service, ...slices: EndpointSlice[]): ServicePortRule {
  const { rules } = computeServiceRules([service], slices, { localNodes });
  expect(rules).toHaveLength(1);
  return rules[0]!;
}

/** `1 2`, `reject` or `drop`. */
function show(decision: ServicePortRule['internal']): string {
  return decision.kind === 'balance'
    ? decision.backends.map(({ ip }) => ip.slice('10.244.0.'.length)).join(' ')
    : decision.kind;
}

describe('endpoint choice', () => {
  test('ignores slices that are labelled as headless', () => {
    const labels = { 'kubernetes.io/service-name': 'web', 'service.kubernetes.io/headless': '' };
    const headless = slice('2', { metadata: { namespace: 'default', name: 'web-dns', labels } });
    expect(show(ruleFor(web(), slice('1'), headless).internal)).toBe('1');
  });

  test.each([
    // endpoints            policy Cluster  policy Local
    ['1 2@there', '1 2', '1'],
    ['', 'reject', 'reject'],
    ['1! 2!', 'reject', 'reject'],
    ['1 2!', '1', '1'],
    // KEP-1669: terminating endpoints only if none is ready
    ['1 2~', '1', '1'],
    ['1~ 2~', '1 2', '1 2'],
    ['1~ 2x', '1', '1'],
    ['1x', 'reject', 'reject'],
    ['1~ 2@there', '2', '1'],
    // endpoints only on another host
    ['1@there', '1', 'drop'],
    ['1! 2@there', '2', 'drop'],
    ['1~@there', '1', 'drop'],
  ])('%p: cluster %p, local %p', (endpoints, cluster, local) => {
    const rule = ruleFor(web({ internalTrafficPolicy: 'Local' }), slice(endpoints));
    expect([show(rule.cluster), show(rule.internal), show(rule.external)]).toEqual([cluster, local, cluster]);
    const external = ruleFor(web({ type: 'NodePort', externalTrafficPolicy: 'Local' }), slice(endpoints));
    expect([show(external.cluster), show(external.internal), show(external.external)]).toEqual([
      cluster,
      cluster,
      local,
    ]);
    expect(external.keepsExternalSource).toBe(true);
  });

  test.each([
    // nodes and zones for which the endpoints are meant, and the choice
    ['here/z1 there/z1 there/z2', '1'],
    ['there/z1 there/z1 there/z2', '1 2'],
    ['there/z2 there/z2', '1 2'],
    ['/z1 /z2', '1'],
    ['/z1 /', '1 2'],
    ['here/ /', '1 2'],
  ])('prefers endpoints with hints for this node, then for its zone: %s', (hints, expected) => {
    const endpoints = hints.split(' ').map((text, index): Endpoint => {
      const [node = '', zone = ''] = text.split('/');
      const named = (name: string): { name: string }[] | undefined => (name === '' ? undefined : [{ name }]);
      return { ...endpoint(String(index + 1)), hints: { forNodes: named(node), forZones: named(zone) } };
    });
    const options = { localNodes, localZones: new Set(['z1']) };
    const { rules } = computeServiceRules([web()], [slice('', { endpoints })], options);
    expect(show(rules[0]!.internal)).toBe(expected);
  });

  test('ignores hints while only terminating endpoints are left', () => {
    const endpoints = ['1~', '2~'].map((text) => ({ ...endpoint(text), hints: { forNodes: [{ name: 'here' }] } }));
    expect(show(ruleFor(web(), slice('', { endpoints })).internal)).toBe('1 2');
  });

  test('uses an address in two slices once, with its better conditions', () => {
    expect(show(ruleFor(web(), slice('1! 2'), slice('1')).cluster)).toBe('1 2');
  });

  test('uses a withdrawn endpoint only if there is no other', () => {
    const isWithdrawn = ({ addresses }: { readonly addresses: readonly string[] }): boolean =>
      addresses[0] === '10.244.0.1';
    const compute = (endpoints: string): string =>
      show(computeServiceRules([web()], [slice(endpoints)], { localNodes, isWithdrawn }).rules[0]!.cluster);
    expect(compute('1 2')).toBe('2');
    expect(compute('1')).toBe('1');
  });

  test('uses terminating endpoints that are ready (publishNotReadyAddresses)', () => {
    const conditions = { ready: true, serving: false, terminating: true };
    const terminating = slice('', { endpoints: [{ addresses: ['10.244.0.1'], conditions }] });
    const compute = (service: Service, endpointSlice: EndpointSlice): string =>
      show(computeServiceRules([service], [endpointSlice], { localNodes, isWithdrawn: () => true }).rules[0]!.cluster);
    expect(compute(web(), terminating)).toBe('1');
    // The pod is about to be stopped, but its slice does not say so yet.
    const unready = { ready: true, serving: false, terminating: false };
    const before = slice('', { endpoints: [{ addresses: ['10.244.0.1'], conditions: unready }] });
    expect(compute(web({ publishNotReadyAddresses: true }), before)).toBe('1');
  });

  test.each([
    ['1 2', '1 2'],
    ['1 2~ 3! 4x', '1 2'],
    ['1! 2x', '1 2'],
    ['', ''],
  ])('UDP flows with endpoints %p: %p keep theirs', (endpoints, kept) => {
    const { flowEndpoints } = ruleFor(web({ internalTrafficPolicy: 'Local' }), slice(endpoints));
    expect(flowEndpoints.map(({ ip }) => ip.slice('10.244.0.'.length)).join(' ')).toBe(kept);
  });

  test('treats absent conditions as ready', () => {
    expect(show(ruleFor(web(), slice('', { endpoints: [{ addresses: ['10.244.0.1'] }] })).cluster)).toBe('1');
  });

  test('ignores slices of other Services, families and ports', () => {
    const others = [
      slice('1', { addressType: 'IPv6' }),
      slice('2', { metadata: { namespace: 'other', name: 'x', labels: { 'kubernetes.io/service-name': 'web' } } }),
      slice('3', { metadata: { namespace: 'default', name: 'x', labels: {} } }),
      slice('4', { ports: [{ name: 'admin', port: 1, protocol: 'TCP' }] }),
      slice('5', { ports: [{ name: 'http', port: 1, protocol: 'UDP' }] }),
      slice('6', { ports: [{ name: 'http', protocol: 'TCP' }] }),
    ];
    expect(show(ruleFor(web(), ...others).cluster)).toBe('reject');
  });

  test('uses the addresses of one IP family', () => {
    const dual = web({ clusterIPs: ['10.96.0.50', 'fd00:0::50'], externalIPs: ['192.0.2.1', '2001:db8::1'] });
    const endpoints = [{ addresses: ['fd00:1::2'], conditions: { ready: true } }];
    const slices = [slice('1'), slice('', { addressType: 'IPv6', endpoints })];
    const { rules } = computeServiceRules([dual, web()], slices, { localNodes, family: 'IPv6' });
    expect(rules).toMatchObject([
      {
        clusterIp: 'fd00::50',
        externalIps: ['2001:db8::1'],
        cluster: { kind: 'balance', backends: [{ ip: 'fd00:1::2', port: 8080 }] },
      },
    ]);
  });

  test('uses the port numbers of each slice', () => {
    const other = slice('2', { ports: [{ name: 'http', port: 9090, protocol: 'TCP' }] });
    expect(ruleFor(web(), slice('1'), other).cluster).toEqual({
      kind: 'balance',
      backends: [
        { ip: '10.244.0.1', port: 8080 },
        { ip: '10.244.0.2', port: 9090 },
      ],
    });
  });
});

describe('service choice', () => {
  test.each<[string, Service]>([
    ['headless', web({ clusterIP: 'None' })],
    ['ExternalName', web({ type: 'ExternalName', clusterIP: '' })],
    ['without an address yet', web({ clusterIP: undefined })],
    ['IPv6', web({ clusterIP: 'fd00::1' })],
    [
      'with a label for another proxy',
      {
        ...web(),
        metadata: { namespace: 'default', name: 'web', labels: { 'service.kubernetes.io/service-proxy-name': 'x' } },
      },
    ],
    ['with an unknown protocol', web({ ports: [{ port: 80, protocol: 'constructor' }] })],
    ['with an impossible port', web({ ports: [{ port: 70_000 }] })],
  ])('no rules for a Service: %s', (_, service) => {
    expect(computeServiceRules([service], [slice('1')], { localNodes }).rules).toEqual([]);
  });

  test('uses node ports only for the types NodePort and LoadBalancer', () => {
    const ports = [{ name: 'http', port: 80, nodePort: 30080, protocol: 'TCP' }];
    expect(ruleFor(web({ ports })).nodePort).toBeUndefined();
    expect(ruleFor(web({ ports, type: 'NodePort' })).nodePort).toBe(30080);
    expect(ruleFor(web({ ports, type: 'LoadBalancer' })).nodePort).toBe(30080);
  });

  test('uses external addresses of the spec and of the load balancer', () => {
    const ingress = [{ ip: '192.0.2.7' }, { ip: '192.0.2.8', ipMode: 'Proxy' }, { hostname: 'lb.example' }];
    const rule = ruleFor(
      web(
        {
          type: 'LoadBalancer',
          externalIPs: ['192.0.2.1', 'fd00::1'],
          loadBalancerSourceRanges: [' 198.51.100.0/24', 'x'],
        },
        {
          loadBalancer: { ingress },
        },
      ),
    );
    expect(rule.externalIps).toEqual(['192.0.2.1', '192.0.2.7']);
    expect(rule.firewall).toEqual({ addresses: ['192.0.2.7'], sources: ['198.51.100.0/24'] });
  });

  test('resolves conflicts in favour of the first Service by name', () => {
    const ports = [{ name: 'http', port: 80, nodePort: 30080, protocol: 'TCP' }];
    const a = web({ ports, type: 'NodePort', externalIPs: ['192.0.2.1'] });
    const b = { ...a, metadata: { namespace: 'default', name: 'a' }, spec: { ...a.spec, clusterIP: '10.96.0.51' } };
    const { rules } = computeServiceRules([a, b], [], { localNodes });
    expect(rules.map(({ name, nodePort, externalIps }) => [name, nodePort, externalIps])).toEqual([
      ['default/a/tcp/http', 30080, ['192.0.2.1']],
      ['default/web/tcp/http', undefined, []],
    ]);
  });

  test('session affinity lasts three hours by default', () => {
    expect(ruleFor(web({ sessionAffinity: 'ClientIP' })).affinitySeconds).toBe(10_800);
    const sessionAffinityConfig = { clientIP: { timeoutSeconds: 7 } };
    expect(ruleFor(web({ sessionAffinity: 'ClientIP', sessionAffinityConfig })).affinitySeconds).toBe(7);
    expect(ruleFor(web()).affinitySeconds).toBeUndefined();
  });
});

describe('the cache', () => {
  const other: Service = { ...web({ clusterIP: '10.96.0.51' }), metadata: { namespace: 'default', name: 'other' } };
  const cache: ServiceRulesCache = new WeakMap();

  test.each<[string, Service, EndpointSlice, Partial<ServiceRulesOptions>]>([
    ['nothing', web(), slice('1 2'), {}],
    ['the endpoints', web(), slice('1 3'), {}],
    ['the Service', web({ internalTrafficPolicy: 'Local' }), slice('1 2'), {}],
    ['the zone of this host', web(), slice('1 2'), { localZones: new Set(['a']) }],
    [
      'a pod that is about to be stopped',
      web(),
      slice('1 2'),
      { isWithdrawn: ({ addresses: [ip] }) => ip === '10.244.0.1' },
    ],
  ])('does not affect the result after a change of %s', (_, service, endpoints, change) => {
    const hints = { forZones: [{ name: 'a' }] };
    const before = slice('1 2');
    const hinted = {
      ...endpoints,
      endpoints: endpoints.endpoints?.map((one, i) =>
        i === 0 ? { ...one, hints } : { ...one, hints: { forZones: [{ name: 'b' }] } },
      ),
    };
    const first = web();
    for (const [current, slices, options] of [
      [first, before, { localNodes }],
      [service, hinted, { localNodes, ...change }],
      [service, hinted, { localNodes }],
      [first, before, { localNodes }],
    ] as const) {
      expect(computeServiceRules([current, other], [slices], options, cache)).toEqual(
        computeServiceRules([current, other], [slices], options),
      );
    }
  });

  test('returns the same rule for an unchanged Service', () => {
    const ruleOfOther = (endpoints: string): ServicePortRule | undefined =>
      computeServiceRules([web(), other], [slice(endpoints)], { localNodes }, cache).rules[0];
    expect(ruleOfOther('1')?.name).toBe('default/other/tcp/http');
    expect(ruleOfOther('1 2')).toBe(ruleOfOther('1'));
  });
});
