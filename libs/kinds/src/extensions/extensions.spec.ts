import { context, created, defaulted, row, updated } from '../common/strategy.fixture';
import { apiServices } from './api-services';
import { customResourceDefinitions } from './custom-resource-definitions';

describe('CRDs', () => {
  const definition = {
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions: [
        { name: 'v1', served: true, storage: true },
        { name: 'v2', served: true, storage: false },
      ],
    },
  };

  it('default their names and the conversion strategy', () => {
    expect(defaulted(customResourceDefinitions, definition).spec).toMatchObject({
      names: { singular: 'widget', listKind: 'WidgetList' },
      conversion: { strategy: 'None' },
    });
  });

  it('record all stored versions', () => {
    const first = created(customResourceDefinitions, definition);
    const second = updated(customResourceDefinitions, first, ({ spec }) =>
      spec.versions.forEach((version) => (version.storage = version.name === 'v2')),
    );
    expect(first.status?.storedVersions).toEqual(['v1']);
    expect(second.status?.storedVersions).toEqual(['v1', 'v2']);
  });
});

describe('API services', () => {
  it('served locally are available immediately', () => {
    const service = created(apiServices, { metadata: { name: 'v1.apps' }, spec: { group: 'apps', version: 'v1' } });
    expect(service.status?.conditions).toMatchObject([
      { type: 'Available', status: 'True', reason: 'Local', lastTransitionTime: context.now },
    ]);
    expect(row(apiServices, service)).toMatchObject({ Service: 'Local', Available: 'True' });
  });

  it('of other servers start with an unknown availability', () => {
    const spec = { group: 'x.io', version: 'v1', service: { namespace: 'n', name: 's' } };
    const service = created(apiServices, { metadata: { name: 'v1.x.io' }, spec });
    expect(service.spec?.service?.port).toBe(443);
    expect(row(apiServices, service)).toMatchObject({ Service: 'n/s', Available: 'Unknown' });
  });

  it('become available when they no longer name a Service', () => {
    const spec = { group: 'x.io', version: 'v1', service: { namespace: 'n', name: 's' } };
    const remote = created(apiServices, { metadata: { name: 'v1.x.io' }, spec });
    const local = updated(apiServices, remote, (service) => delete service.spec?.service);
    expect(row(apiServices, local)).toMatchObject({ Service: 'Local', Available: 'True' });
  });

  const valid = { group: 'x.io', version: 'v1', groupPriorityMinimum: 1, versionPriority: 1 };
  const service = { namespace: 'n', name: 's', port: 443 };
  it.each<[string, object, string[]]>([
    ['a remote API', { ...valid, service, caBundle: 'aGk=' }, []],
    [
      'priorities',
      { ...valid, groupPriorityMinimum: 20_001, versionPriority: 0 },
      ['must be positive and less than 20000', 'must be positive and less than 1000'],
    ],
    [
      'local APIs',
      { ...valid, caBundle: 'aGk=', insecureSkipTLSVerify: true },
      [
        'Invalid value: "2 bytes": local APIServices may not have a caBundle',
        'Invalid value: true: local APIServices may not have insecureSkipTLSVerify',
      ],
    ],
    [
      'the port',
      { ...valid, service: { ...service, port: 70_000 } },
      ['spec.service.port: Invalid value: 70000: port is not valid: must be between 1 and 65535, inclusive'],
    ],
    [
      'TLS options that exclude each other',
      { ...valid, service, caBundle: 'aGk=', insecureSkipTLSVerify: true },
      ['may not be true if caBundle is present'],
    ],
    [
      'references',
      { ...valid, service: { port: 443 } },
      ['spec.service.namespace: Required value', 'spec.service.name: Required value'],
    ],
    [
      'the name',
      { ...valid, version: 'v2' },
      ['metadata.name: Invalid value: "v1.x.io": must be `spec.version+"."+spec.group`: "v2.x.io"'],
    ],
  ])('validate %s', (_what, spec, expected) => {
    const errors = apiServices.validateCreate?.({ metadata: { name: 'v1.x.io' }, spec } as never, context) ?? [];
    expect(errors.map(({ field, message }) => `${field}: ${message}`)).toEqual(
      expected.map((text) => expect.stringContaining(text) as string),
    );
  });
});
