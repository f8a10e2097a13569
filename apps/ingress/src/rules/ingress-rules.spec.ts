import { type EndpointSlice, type Ingress, type IngressClass, type Secret, type Service } from '#api';
import { createCa } from '#pki';
import { type Limits } from '../table/routing-table';
import { type ClusterObjects } from './cluster-objects';
import { controllerName, defaultClassAnnotation, OwnClasses } from './ingress-classes';
import { ingressRules, wantedSecrets } from './ingress-rules';

const limits: Limits = { bodyBytes: 0, connectMs: 1, sendMs: 1, readMs: 1 };

const service = (name: string): Service => ({
  metadata: { namespace: 'default', name },
  spec: { ports: [{ name: 'web', port: 80, protocol: 'TCP' }] },
});
const slice = (name: string, endpoints: EndpointSlice['endpoints']): EndpointSlice => ({
  metadata: { namespace: 'default', name },
  addressType: 'IPv4',
  ports: [{ name: 'web', port: 8080 }],
  endpoints,
});
const ingress = (name: string, spec: Ingress['spec'], second = 0, namespace = 'default'): Ingress => ({
  metadata: { namespace, name, creationTimestamp: `2026-01-01T00:00:${String(second).padStart(2, '0')}Z` },
  spec,
});
const to = (name: string) => ({ service: { name, port: { name: 'web' } } });
const path = (value: string, name = 'web', pathType = 'Prefix') => ({ path: value, pathType, backend: to(name) });

function cluster(
  services: readonly Service[],
  slices: readonly EndpointSlice[],
  secrets: readonly Secret[] = [],
): ClusterObjects {
  return {
    service: (namespace, name) =>
      services.find(({ metadata }) => metadata?.namespace === namespace && metadata.name === name),
    slices: (_, name) => slices.filter(({ metadata }) => metadata?.name === name),
    configMap: () => undefined,
    secret: (namespace, name) =>
      secrets.find(({ metadata }) => metadata?.namespace === namespace && metadata.name === name),
  };
}

describe('the rules of Ingresses', () => {
  const ready = { addresses: ['10.0.0.2'], conditions: { ready: true } };
  const objects = cluster(
    [service('web')],
    [slice('web', [ready, { addresses: ['10.0.0.3'], conditions: { ready: false } }])],
  );

  it('lead to external names only if that is allowed', () => {
    const external = {
      metadata: { namespace: 'default', name: 'out' },
      spec: { type: 'ExternalName', externalName: 'a.org' },
    };
    const defaultBackend = { service: { name: 'out', port: { number: 81 } } };
    const rules = (isAllowed: boolean) =>
      ingressRules([ingress('a', { defaultBackend })], cluster([external], []), limits, isAllowed);
    expect(Object.values(rules(true).table.backends)).toEqual([
      { protocol: 'http', endpoints: [{ address: 'a.org', port: 81 }] },
    ]);
    expect(rules(false).table.backends).toEqual({});
    expect(rules(false).problems.get('default/a')).toMatchObject([{ reason: 'UnsupportedBackend' }]);
  });

  it('lead to the ready endpoints of a Service', () => {
    const rules = ingressRules(
      [ingress('a', { rules: [{ host: 'a.com', http: { paths: [path('/')] } }] })],
      objects,
      limits,
    );
    expect(rules.table.listeners.map(({ port, hosts }) => [port, hosts.map(({ name }) => name)])).toEqual([
      [80, ['a.com']],
      [443, ['a.com']],
    ]);
    expect(rules.table.backends).toEqual({
      'http://default/web:80': { protocol: 'http', endpoints: [{ address: '10.0.0.2', port: 8080 }] },
    });
    expect([...rules.services]).toEqual(['default/web']);
  });

  it('lead to terminating endpoints if no other is ready', () => {
    const conditions = { ready: false, serving: true, terminating: true };
    const last = cluster([service('web')], [slice('web', [{ addresses: ['10.0.0.4'], conditions }])]);
    const rules = ingressRules([ingress('a', { defaultBackend: to('web') })], last, limits);
    expect(Object.values(rules.table.backends)[0]?.endpoints).toEqual([{ address: '10.0.0.4', port: 8080 }]);
  });

  it('keep the oldest of two for the same host and path, and say so', () => {
    const rules = [{ host: 'a.com', http: { paths: [path('/x/'), path('/x', 'web', 'Exact')] } }];
    const late = ingress('late', { rules: [{ host: 'a.com', http: { paths: [path('/x'), path('/y')] } }] }, 2);
    const result = ingressRules([late, ingress('early', { rules }, 1)], objects, limits);
    const routes = result.table.listeners[0]?.hosts[0]?.routes.map(({ owner, path: { type, value } }) => [
      owner,
      type,
      value,
    ]);
    expect(routes).toEqual([
      ['default/early', 'prefix', '/x/'],
      ['default/early', 'exact', '/x'],
      ['default/late', 'prefix', '/y'],
    ]);
    expect([...result.problems.keys()]).toEqual(['default/late']);
    expect(result.problems.get('default/late')).toEqual([
      {
        reason: 'ConflictingRule',
        message: 'Ingress default/early already has a rule for host "a.com" and path "/x": this one has no effect',
      },
    ]);
  });

  it('use a default backend for everything without a rule', () => {
    const spec = { defaultBackend: to('web'), rules: [{ host: 'a.com', http: { paths: [path('/x', 'other')] } }] };
    const { hosts = [] } = ingressRules([ingress('a', spec)], objects, limits).table.listeners[0] ?? {};
    const all = hosts.flatMap(({ name, routes }) =>
      routes.map((route) => [name, route.path.value, route.backends.length]),
    );
    expect(all).toEqual([
      ['a.com', '/x', 0],
      ['a.com', '/', 1],
      ['*', '/', 1],
    ]);
  });

  it('use certificates from Secrets of their namespace, and report those that cannot be read', async () => {
    const pair = await createCa('a.com', Date.now());
    const other = await createCa('b.com', Date.now());
    const encode = (text: string): string => Buffer.from(text).toString('base64');
    const secret = (name: string, crt: string, key: string, namespace = 'default'): Secret => ({
      metadata: { namespace, name },
      data: { 'tls.crt': encode(crt), 'tls.key': encode(key) },
    });
    const secrets = [
      secret('good', pair.certificatePem, pair.keyPem),
      secret('mixed', pair.certificatePem, other.keyPem),
      secret('broken', 'x', 'y'),
      secret('chain', `${pair.certificatePem}${pair.certificatePem.replace('MII', 'MI')}`, pair.keyPem),
      secret('good', pair.certificatePem, pair.keyPem, 'evil'),
    ];
    const rules = [{ host: 'a.com', http: { paths: [path('/')] } }];
    const tls = [
      { hosts: ['a.com'], secretName: 'good' },
      ...['mixed', 'broken', 'chain', 'missing'].map((secretName) => ({ secretName })),
    ];
    const evil = ingress('evil', { tls: [{ hosts: ['a.com', 'c.com'], secretName: 'good' }] }, 0, 'evil');
    const own = ingress('a', { rules, tls }, 1);
    expect([...wantedSecrets([own, evil])]).toEqual([
      'default/good',
      'default/mixed',
      'default/broken',
      'default/chain',
      'default/missing',
      'evil/good',
    ]);
    const result = ingressRules([own, evil], cluster([service('web')], [], secrets), limits);
    expect(result.table.listeners[1]?.certificates?.map(({ hosts }) => hosts)).toEqual([['c.com'], ['a.com']]);
    const messages = [...result.problems].map(([key, problems]) => [key, problems.map(({ message }) => message)]);
    expect(messages).toEqual([
      ['evil/evil', ['host "a.com" belongs to Ingress default/a: this certificate is not used for it']],
      [
        'default/a',
        [
          'Secret "mixed" cannot be used for TLS: tls.key does not belong to tls.crt',
          'Secret "broken" cannot be used for TLS: tls.crt is not a certificate',
          'Secret "chain" cannot be used for TLS: tls.crt has a damaged chain or too weak a key',
          'Secret "missing" cannot be used for TLS: it does not exist',
        ],
      ],
    ]);
  });
});

describe('the classes served here', () => {
  const ingressClass = (name: string, controller: string, isDefault = false): IngressClass => ({
    metadata: { name, ...(isDefault ? { annotations: { [defaultClassAnnotation]: 'true' } } : {}) },
    spec: { controller },
  });

  it('are those that name this controller', () => {
    const own = new OwnClasses([ingressClass('nginx', controllerName), ingressClass('other', 'example.com/x', true)]);
    expect(own.include(ingress('a', { ingressClassName: 'nginx' }))).toBe(true);
    expect(own.include(ingress('a', { ingressClassName: 'other' }))).toBe(false);
    expect(own.include({ metadata: { annotations: { 'kubernetes.io/ingress.class': 'nginx' } } })).toBe(true);
    expect(own.include(ingress('a', {}))).toBe(false);
  });

  it('include Ingresses without a class if the default one is among them', () => {
    expect(new OwnClasses([ingressClass('nestor', controllerName, true)]).include(ingress('a', {}))).toBe(true);
  });
});
