import { type Secret } from '#api';
import { createCa } from '#pki';
import { compute, gateway, route } from '../../testing/gateway-cluster';
import { commonHosts } from './hostnames';
import { type Gateway, type ReferenceGrant } from './types';

describe('Gateways', () => {
  it('serve the routes that name them', () => {
    const result = compute(
      [gateway({ hostname: '*.example.com' })],
      [route({ hostnames: ['a.example.com', 'b.org'] })],
    );
    expect(result.hosts).toEqual(['a.example.com:80']);
    expect(result.gateway).toEqual({ Accepted: 'True Accepted', Programmed: 'True Programmed' });
    expect(result.listeners).toEqual([
      {
        kinds: ['HTTPRoute', 'GRPCRoute'],
        attached: 1,
        Accepted: 'True Accepted',
        Programmed: 'True Programmed',
        ResolvedRefs: 'True ResolvedRefs',
        Conflicted: 'False NoConflicts',
      },
    ]);
    expect(result.route).toEqual({ Accepted: 'True Accepted', ResolvedRefs: 'True ResolvedRefs' });
  });

  it.each([
    ['unsupported protocols', { protocol: 'SCTP' }, { kinds: [], Accepted: 'False UnsupportedProtocol' }],
    [
      'unsupported kinds',
      { allowedRoutes: { kinds: [{ kind: 'X' }, { kind: 'HTTPRoute' }] } },
      { kinds: ['HTTPRoute'], ResolvedRefs: 'False InvalidRouteKinds' },
    ],
    [
      'missing Secrets',
      { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'x' }] } },
      { attached: 1, ResolvedRefs: 'False InvalidCertificateRef', Programmed: 'False Invalid' },
    ],
    [
      'Secrets of other namespaces',
      { protocol: 'HTTPS', port: 443, tls: { certificateRefs: [{ name: 'x', namespace: 'y' }] } },
      { ResolvedRefs: 'False RefNotPermitted' },
    ],
    ['ports of another protocol', { port: 443 }, { Accepted: 'False PortUnavailable' }],
    ['ports in use', { port: 81 }, { Accepted: 'False PortUnavailable' }],
  ])('report %s', (_, listener, expected) => {
    const result = compute([gateway(listener)], [route({})], [], new Map([[81, 'EADDRINUSE']]));
    expect(result.listeners[0]).toMatchObject(expected);
  });

  it('are refused if they refer to parameters', () => {
    const own = gateway({});
    const spec = { ...own.spec, infrastructure: { parametersRef: { group: '', kind: 'ConfigMap', name: 'x' } } };
    expect(compute([{ ...own, spec }], [route({})])).toMatchObject({
      gateway: { Accepted: 'False InvalidParameters' },
      hosts: [],
    });
  });

  it('are accepted if one of their listeners is', () => {
    const invalid = { name: 'sctp', protocol: 'SCTP' };
    expect(compute([gateway({}, invalid)], []).gateway['Accepted']).toBe('True ListenersNotValid');
    expect(compute([gateway(invalid)], []).gateway['Accepted']).toBe('False ListenersNotValid');
  });
});

it('forwards TLS connections by the names of TLSRoutes', () => {
  const tls = { protocol: 'TLS', port: 8443, tls: { mode: 'Passthrough' } };
  const spec = { hostnames: ['a.com'], rules: [{ backendRefs: [{ name: 'web', port: 80 }] }] };
  const result = compute([gateway(tls)], [route(spec, { kind: 'TLSRoute' })]);
  expect(result.route['Accepted']).toBe('True Accepted');
  expect(result.listeners[0]).toMatchObject({ kinds: ['TLSRoute'], attached: 1, Programmed: 'True Programmed' });
  const [listener] = result.rules.table.listeners;
  expect(listener).toMatchObject({ port: 8443, hosts: [], streams: [{ name: 'a.com' }] });
  expect(listener?.certificates).toBeUndefined();
  expect(compute([gateway(tls)], [route(spec)]).route['Accepted']).toBe('False NotAllowedByListeners');
});

describe('Gateways that share a port', () => {
  const other = (one: Gateway): Gateway => ({ ...one, metadata: { namespace: 'infra', name: 'other' } });
  const toOther = { metadata: { namespace: 'infra', name: 'x' } };
  const https = (hostname: string) =>
    gateway({ hostname, port: 443, protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'own' }] } });
  /** Makes a Gateway demand certificates of clients. */
  const strict = (one: Gateway, name: string): Gateway => {
    const validation = { caCertificateRefs: [{ kind: 'ConfigMap', name }] };
    return { ...one, spec: { ...one.spec, tls: { frontend: { default: { validation } } } } };
  };
  let secret: Secret;
  beforeAll(async () => {
    const { certificatePem, keyPem } = await createCa('a.com', Date.now());
    const encode = (text: string): string => Buffer.from(text).toString('base64');
    secret = { data: { 'tls.crt': encode(certificatePem), 'tls.key': encode(keyPem) } };
  });

  it('do not take it away from each other with another protocol', () => {
    const tcp = route({ parentRefs: [{ name: 'other' }] }, { ...toOther, kind: 'TCPRoute' });
    const { hosts, rules } = compute([gateway({}), other(gateway({ protocol: 'TCP' }))], [route({}), tcp]);
    expect(hosts).toEqual(['*:80']);
    expect(rules.table.listeners[0]?.connections).toBeUndefined();
  });

  it('do not serve hosts whose CAs for clients are missing', () => {
    const gateways = [https('open.com'), strict(other(https('strict.com')), 'missing')];
    const routes = [route({}), route({ parentRefs: [{ name: 'other' }] }, toOther)];
    expect(compute(gateways, routes, [], new Map(), { secret }).hosts).toEqual(['open.com:443']);
  });

  it.each([
    ['x.a.com', '*.a.com', ['x.a.com true', '*.a.com true']],
    ['*.a.com', '*.a.com', ['*.a.com true']],
    ['*.a.com', 'x.a.com', ['*.a.com false', 'x.a.com true']],
  ])('cannot disable the authentication of clients: %s beside %s', (open, authenticated, expected) => {
    const gateways = [https(open), strict(other(https(authenticated)), 'authority')];
    const [listener] = compute(gateways, [], [], new Map(), { secret }).rules.table.listeners;
    const found = listener?.clientAuthentication?.map((one) => `${one.hosts.join()} ${one.caBundlePem !== undefined}`);
    expect(found).toEqual(expected);
  });
});

describe('listeners of a Gateway', () => {
  it('serve only the hosts that no more specific one has', () => {
    const listeners = ['', '*.a.com', 'x.a.com'].map((hostname, index) => ({ name: `l${index}`, hostname }));
    const routes = [
      ['l0', 'x.a.com'],
      ['l0', '*.a.com'],
      ['l0', 'b.com'],
      ['l1', '*.a.com'],
    ].map(([sectionName = '', host = '']) =>
      route({ parentRefs: [{ name: 'main', sectionName }], hostnames: [host] }, { metadata: { name: sectionName } }),
    );
    const owned = routes.map((one) => ({ ...one, metadata: { ...one.metadata, namespace: 'infra' } }));
    const [served] = compute([gateway(...listeners)], owned).rules.table.listeners;
    const owners = served?.hosts.map(({ name, routes: found }) => [name, found.map(({ owner }) => owner)]);
    expect(Object.fromEntries(owners ?? [])).toEqual({
      '*': [],
      '*.a.com': ['infra/l1'],
      'x.a.com': [],
      'b.com': ['infra/l0'],
    });
  });
});

describe('routes', () => {
  it.each([
    ['NoMatchingParent', {}, { parentRefs: [{ name: 'main', sectionName: 'x' }] }],
    ['NoMatchingParent', {}, { parentRefs: [{ name: 'main', port: 81 }] }],
    ['NoMatchingListenerHostname', { hostname: 'a.com' }, { hostnames: ['b.com'] }],
    ['NotAllowedByListeners', { allowedRoutes: { kinds: [{ kind: 'GRPCRoute' }] } }, {}],
    ['NotAllowedByListeners', { allowedRoutes: { namespaces: { from: 'Selector' } } }, {}],
    ['UnsupportedValue', {}, { rules: [{ filters: [{ type: 'ExtensionRef' }] }] }],
    [
      'UnsupportedValue',
      {},
      { rules: [{ backendRefs: [{ name: 'web', port: 80, filters: [{ type: 'CORS', cors: {} }] }] }] },
    ],
  ])('are refused with the reason %s', (reason, listener, spec) => {
    const result = compute([gateway(listener)], [route(spec)]);
    expect(result.route['Accepted']).toBe(`False ${reason}`);
    const refusing = reason === 'UnsupportedValue' ? ['*:80'] : [];
    expect([result.hosts, result.listeners[0]?.attached]).toEqual([refusing, 0]);
  });

  it.each([
    ['BackendNotFound', { name: 'missing', port: 80 }],
    ['BackendNotFound', { name: 'web', port: 81 }],
    ['InvalidKind', { name: 'web', kind: 'Bucket' }],
    ['RefNotPermitted', { name: 'web', port: 80, namespace: 'other' }],
  ])('return 500 for backends with the problem %s', (reason, reference) => {
    const { route: conditions, rules } = compute([gateway({})], [route({ rules: [{ backendRefs: [reference] }] })]);
    expect(conditions).toEqual({ Accepted: 'True Accepted', ResolvedRefs: `False ${reason}` });
    const [backend] = rules.table.listeners[0]?.hosts[0]?.routes[0]?.backends ?? [];
    expect(rules.table.backends[backend?.name ?? '']?.statusWithoutEndpoints).toBe(500);
  });

  it('may use a Service of another namespace with its ReferenceGrant', () => {
    const grant: ReferenceGrant = {
      metadata: { namespace: 'other' },
      spec: {
        from: [{ group: 'gateway.networking.k8s.io', kind: 'HTTPRoute', namespace: 'infra' }],
        to: [{ group: '', kind: 'Service', name: 'web' }],
      },
    };
    const use = (name: string) => route({ rules: [{ backendRefs: [{ name, port: 80, namespace: 'other' }] }] });
    expect(compute([gateway({})], [use('web')], [grant]).route['ResolvedRefs']).toBe('True ResolvedRefs');
    expect(compute([gateway({})], [use('db')], [grant]).route['ResolvedRefs']).toBe('False RefNotPermitted');
  });

  it('put the most specific conditions first', () => {
    const version = { headers: [{ name: 'Version', value: '2' }] };
    const rules = [{ matches: [{}] }, { matches: [version] }, { matches: [{ method: 'GET' }] }];
    const { table } = compute([gateway({})], [route({ rules })]).rules;
    const all = table.listeners[0]?.hosts[0]?.routes.map(({ conditions }) => conditions);
    expect(all).toEqual([{ method: 'GET' }, { fields: [{ name: 'version', value: '2' }] }, undefined]);
  });

  it('of gRPC match services and methods', () => {
    const matches = [{ method: { service: 'a.B', method: 'C' } }, { method: { service: 'a.B' } }, {}].map(
      (match) => match as object,
    );
    const { table } = compute([gateway({})], [route({ rules: [{ matches }] }, { kind: 'GRPCRoute' })]).rules;
    expect(table.listeners[0]?.hosts[0]?.routes.map(({ path }) => path.value)).toEqual(['/a.B/C', '/a.B', '/']);
  });
});

it('finds the host names that a listener and a route have in common', () => {
  expect(commonHosts(undefined, [])).toEqual(['*']);
  expect(commonHosts('*.a.com', ['a.com', 'x.y.a.com', '*.b.a.com', '*.com'])).toEqual([
    'x.y.a.com',
    '*.b.a.com',
    '*.a.com',
  ]);
  expect(commonHosts('x.a.com', ['*.a.com'])).toEqual(['x.a.com']);
});

it('names the fields of a Gateway and of a listener that have no effect', () => {
  const main = gateway({ protocol: 'HTTPS', tls: { options: { 'example.com/minimum-version': '1.3' } } });
  main.spec.infrastructure = { labels: { team: 'a' } };
  const ignored = { 'nestor.dev/IgnoredFields': 'True UnsupportedField' };
  expect(compute([main], [])).toMatchObject({ gateway: ignored, listeners: [ignored] });
});
