import { created, defaulted, problemsOf, row, updated } from '../common/strategy.fixture';
import { limitRanges } from './limit-ranges';
import { namespaces } from './namespaces';
import { nodes } from './nodes';
import { resourceQuotas } from './resource-quotas';
import { secrets } from './secrets';
import { serviceAccounts } from './service-accounts';

describe('namespaces', () => {
  const namespace = created(namespaces, { metadata: { name: 'a' }, spec: { finalizers: ['example.com/hold'] } });

  it("get a name label and the controller's finalizer", () => {
    expect(namespace).toMatchObject({
      metadata: { labels: { 'kubernetes.io/metadata.name': 'a' } },
      spec: { finalizers: ['example.com/hold', 'kubernetes'] },
      status: { phase: 'Active' },
    });
  });

  it('keep their finalizers on update', () => {
    const next = updated(namespaces, namespace, (object) => (object.spec = {}));
    expect(next.spec?.finalizers).toEqual(['example.com/hold', 'kubernetes']);
  });

  it('terminate until their finalizers are removed', () => {
    const { heldDeletion } = namespaces;
    const going = structuredClone(namespace);
    heldDeletion?.begin(going);
    expect(going.status?.phase).toBe('Terminating');
    expect(heldDeletion?.isHeld(going)).toBe(true);
    expect(heldDeletion?.isHeld({ ...going, spec: {} })).toBe(false);
  });
});

describe('secrets', () => {
  it('merge stringData into data', () => {
    const secret = defaulted(secrets, { data: { a: 'b2xk', b: 'eA==' }, stringData: { a: 'new ü' } });
    expect(secret).toMatchObject({ type: 'Opaque', data: { a: Buffer.from('new ü').toString('base64'), b: 'eA==' } });
    expect(secret).not.toHaveProperty('stringData');
  });

  it('keep the key __proto__ of stringData', () => {
    const { data = {} } = defaulted(secrets, { stringData: { ['__proto__']: 'x' } });
    expect(Object.entries(data)).toEqual([['__proto__', 'eA==']]);
  });
});

describe('service accounts', () => {
  it('keep only the names of their Secrets', () => {
    const account = created(serviceAccounts, { secrets: [{ name: 's', namespace: 'other', uid: 'u' }] });
    expect(account.secrets).toEqual([{ name: 's' }]);
  });
});

describe('limit ranges', () => {
  it.each<[string, object, object]>([
    [
      'a maximum is a limit and a request',
      { max: { cpu: '2' } },
      { default: { cpu: '2' }, defaultRequest: { cpu: '2' } },
    ],
    ['a minimum is a request', { min: { cpu: '1' } }, { defaultRequest: { cpu: '1' } }],
    [
      'a limit is a request, whatever the minimum',
      { min: { cpu: '1' }, default: { cpu: '2' }, max: { cpu: '3' } },
      { default: { cpu: '2' }, defaultRequest: { cpu: '2' } },
    ],
  ])('of containers: %s', (_name, item, expected) => {
    const range = defaulted(limitRanges, { spec: { limits: [{ type: 'Container', ...item }] } });
    expect(range.spec?.limits[0]).toEqual({ type: 'Container', ...item, ...expected });
  });

  it('have no defaults for claims', () => {
    const item = { type: 'PersistentVolumeClaim', max: { storage: '1Gi' } };
    expect(defaulted(limitRanges, { spec: { limits: [item] } }).spec?.limits).toEqual([item]);
  });

  it('store an empty list as null', () => {
    expect(created(limitRanges, { spec: { limits: [] } }).spec?.limits).toBeNull();
  });
});

describe('nodes', () => {
  it('can be created with a status', () => {
    expect(nodes.keepsStatusOnCreate).toBe(true);
    expect(created(nodes, { status: { capacity: { cpu: '4' } } }).status).toMatchObject({
      capacity: { cpu: '4' },
      allocatable: { cpu: '4' },
    });
  });

  it.each([{ podCIDR: '10.0.0.0/24' }, { podCIDRs: ['10.0.0.0/24'] }])(
    'have their range in both fields: %j',
    (spec) => {
      expect(defaulted(nodes, { spec }).spec).toEqual({ podCIDR: '10.0.0.0/24', podCIDRs: ['10.0.0.0/24'] });
    },
  );

  it.each<[object, object]>([
    [{}, { Status: 'Unknown', Roles: '<none>', 'Internal-IP': '<none>', 'OS-Image': '<unknown>' }],
    [
      {
        metadata: { labels: { 'node-role.kubernetes.io/worker': '', 'node-role.kubernetes.io/control-plane': '' } },
        spec: { unschedulable: true },
        status: {
          conditions: [{ type: 'Ready', status: 'True' }],
          addresses: [{ type: 'InternalIP', address: '10.0.0.1' }],
          nodeInfo: { kubeletVersion: 'v1.36.0' },
        },
      },
      {
        Status: 'Ready,SchedulingDisabled',
        Roles: 'control-plane,worker',
        Version: 'v1.36.0',
        'Internal-IP': '10.0.0.1',
        'External-IP': '<none>',
      },
    ],
    [{ status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } }, { Status: 'NotReady' }],
  ])('%j', (node, expected) => {
    expect(row(nodes, node)).toMatchObject(expected);
  });
});

describe('resource quotas', () => {
  it('show requests and limits separately', () => {
    const status = { hard: { 'limits.cpu': '2', pods: '10', 'count/jobs.batch': '5' }, used: { pods: '3' } };
    expect(row(resourceQuotas, { metadata: {}, status })).toMatchObject({
      Request: 'count/jobs.batch: 0/5, pods: 3/10',
      Limit: 'limits.cpu: 0/2',
    });
  });
});

describe('scopes of resource quotas', () => {
  const selecting = (expression: object): object => ({
    hard: { pods: '1' },
    scopeSelector: { matchExpressions: [expression] },
  });
  it.each<[object, string]>([
    [{ scopeName: 'Odd', operator: 'Exists' }, '.scopeName: Invalid value: "Odd": unsupported scope'],
    [{ scopeName: 'PriorityClass', operator: 'Is' }, '.operator: Invalid value: "Is": not a valid selector operator'],
    [{ scopeName: 'BestEffort', operator: 'In', values: ['a'] }, `.operator: Invalid value: "In": must be 'Exists'`],
  ])('reject %j', (expression, expected) => {
    expect(problemsOf(resourceQuotas, { spec: selecting(expression) })).toEqual([
      expect.stringContaining(`spec.scopeSelector.matchExpressions${expected}`),
    ]);
  });
});

describe('invalid nodes', () => {
  it.each<[object, string]>([
    [{ spec: { taints: [{ key: 'a' }] } }, 'metadata.taints[0].effect: Required value'],
    [
      { status: { capacity: { 'example.com/gpu': '1500m' } } },
      'status.capacity.example.com/gpu: Invalid value: "1500m": must be an integer',
    ],
  ])('%j', (node, expected) => {
    // The capacity is also the default of allocatable.
    expect(problemsOf(nodes, node)[0]).toBe(expected);
  });
});
