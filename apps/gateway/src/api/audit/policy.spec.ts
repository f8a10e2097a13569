import { SettingsError } from '#process';
import { type Attributes } from '../../auth/authz/attributes';
import { includes, parseAuditPolicy } from './policy';

const policyOf = (rules: string): string => `apiVersion: audit.k8s.io/v1\nkind: Policy\nrules:\n${rules}`;

const request = (more: Partial<Attributes> = {}): Attributes => ({
  user: { name: 'anna', groups: ['dev', 'system:authenticated'] },
  verb: 'get',
  isResourceRequest: true,
  group: '',
  resource: 'pods',
  subresource: '',
  namespace: 'default',
  name: 'web',
  path: '',
  ...more,
});

describe('an audit policy', () => {
  it.each([
    ['users: [anna]', {}, true],
    ['users: [bob]', {}, false],
    ['userGroups: [ops, dev]', {}, true],
    ['userGroups: [ops]', {}, false],
    ['verbs: [list, get]', {}, true],
    ['verbs: [list]', {}, false],
    ['namespaces: [default]', {}, true],
    ['namespaces: [kube-system]', {}, false],
    ['namespaces: [""]', { namespace: '' }, true],
    ['resources: [{}]', {}, true],
    ['resources: [{group: apps}]', {}, false],
    ['resources: [{group: "*"}]', { group: 'apps' }, true],
    ['resources: [{resources: [pods]}]', {}, true],
    ['resources: [{resources: [pods]}]', { subresource: 'log' }, false],
    ['resources: [{resources: [pods/log]}]', { subresource: 'log' }, true],
    ['resources: [{resources: [pods/*]}]', { subresource: 'log' }, true],
    ['resources: [{resources: ["*/log"]}]', { subresource: 'log' }, true],
    ['resources: [{resources: ["*"]}]', { subresource: 'log' }, true],
    ['resources: [{resources: [pods], resourceNames: [api]}]', {}, false],
    ['resources: [{resources: [pods], resourceNames: [web]}]', {}, true],
    ['nonResourceURLs: ["/healthz*"]', {}, false],
    ['nonResourceURLs: ["/healthz*"]', { isResourceRequest: false, path: '/healthz/etcd' }, true],
    ['nonResourceURLs: ["/healthz"]', { isResourceRequest: false, path: '/healthz/etcd' }, false],
    ['nonResourceURLs: ["*"]', { isResourceRequest: false, path: '/version' }, true],
    ['namespaces: [default]', { isResourceRequest: false, path: '/version' }, false],
  ])('with the rule {%s} for the request %j matches: %s', (rule, more, matches) => {
    const { decide } = parseAuditPolicy(policyOf(`- {level: Metadata, ${rule}}`));
    expect(decide(request(more)).level).toBe(matches ? 'Metadata' : 'None');
  });

  it('decides by its first matching rule', () => {
    const { decide } = parseAuditPolicy(
      `${policyOf('- {level: None, verbs: [get], omitStages: [Panic]}\n- {level: Request, omitManagedFields: false}')}
omitStages: [RequestReceived]
omitManagedFields: true`,
    );
    expect(decide(request())).toEqual({
      level: 'None',
      omitStages: ['RequestReceived', 'Panic'],
      omitManagedFields: true,
    });
    expect(decide(request({ verb: 'list' }))).toEqual({
      level: 'Request',
      omitStages: ['RequestReceived'],
      omitManagedFields: false,
    });
  });

  it('does not match rules for users if the request is not authenticated', () => {
    const { decide } = parseAuditPolicy(policyOf('- {level: Metadata, userGroups: [dev]}\n- {level: Request}'));
    expect(decide({ ...request(), user: undefined }).level).toBe('Request');
  });

  it.each([
    ['rules: [', /the audit policy is invalid: /],
    ['apiVersion: v1\nkind: Pod', /it must be a Policy of audit.k8s.io\/v1, not v1, Pod/],
    [policyOf('  []'), /it has no rules/],
    [policyOf('- {}'), /rules\[0\].level: Required value/],
    [policyOf('- {level: All}'), /rules\[0\].level: Unsupported value: "All": supported values: "None", "Metadata"/],
    [policyOf('- {level: None, nonResourceURLs: [x]}'), /must begin with a '\/' character/],
    [policyOf('- {level: None, nonResourceURLs: ["/a*b"]}'), /must be the final character of the rule/],
    [policyOf('- {level: None, nonResourceURLs: ["/"], namespaces: [a]}'), /cannot apply to both/],
    [policyOf('- {level: None, omitStages: [Never]}'), /allowed stages are RequestReceived,ResponseStarted/],
    [
      policyOf('- {level: None, resources: [{group: apps/v1}]}'),
      /rules\[0\].resources.group: Invalid value: "apps\/v1"/,
    ],
    [policyOf('- {level: None, resources: [{resourceNames: [a]}]}'), /requires at least one resource/],
  ])('%j is refused', (text, message) => {
    expect(() => parseAuditPolicy(text)).toThrow(SettingsError);
    expect(() => parseAuditPolicy(text)).toThrow(message);
  });

  it('reports unknown fields, which have no effect', () => {
    expect(parseAuditPolicy(policyOf('- {level: None, verb: [get]}')).unknownFields).toEqual([
      expect.stringContaining('verb'),
    ]);
  });
});

it('orders the levels', () => {
  expect(includes('Request', 'Metadata')).toBe(true);
  expect(includes('Metadata', 'Request')).toBe(false);
});
