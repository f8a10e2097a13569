import { checkValues, fieldOfPath, toObjects } from './forms';

it('makes a Deployment with a Service that selects its pods', () => {
  const values = { name: 'web', image: 'nginx', replicas: '2', port: '80', access: 'NodePort', environment: 'A=1' };
  const [deployment, service] = toObjects('deployment', { ...values, namespace: 'shop' });
  const labels = { 'app.kubernetes.io/name': 'web' };
  expect(deployment).toMatchObject({
    metadata: { name: 'web', namespace: 'shop' },
    spec: {
      replicas: 2,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers: [{ image: 'nginx', ports: [{ containerPort: 80 }], env: [{ name: 'A', value: '1' }] }] },
      },
    },
  });
  expect(service).toMatchObject({
    kind: 'Service',
    spec: { type: 'NodePort', selector: labels, ports: [{ port: 80 }] },
  });
});

it('makes no Service without a port', () => {
  expect(toObjects('deployment', { name: 'worker', image: 'worker' })).toHaveLength(1);
});

it('trims a name and an image, and keeps the lines of a command and the dollars of a password', () => {
  const values = { name: ' once', image: 'alpine ', command: 'cd /\nls', environment: 'A=pa$$word\nB=$(A)' };
  const env = [
    { name: 'A', value: 'pa$$$$word' },
    { name: 'B', value: '$(A)' },
  ];
  const containers = [{ image: 'alpine', command: ['sh', '-c', 'cd /\nls'], env }];
  expect(toObjects('job', values)).toMatchObject([
    { metadata: { name: 'once' }, spec: { template: { spec: { containers } } } },
  ]);
});

it.each([
  [{ port: '80a' }, { port: 'notWhole' }],
  [{ replicas: '1.5' }, { replicas: 'notWhole' }],
  [{ access: 'NodePort' }, { port: 'needsPort' }],
  [{ namespace: ' ' }, { namespace: 'missing' }],
  [{ environment: 'A=1\nB' }, { environment: expect.objectContaining({ line: 2 }) as object }],
  [{ port: ' 80 ', access: 'NodePort' }, {}],
])('checks a Deployment with %j', (change, mistakes) => {
  const values = { name: 'web', image: 'nginx', replicas: '1', namespace: 'shop', ...change };
  expect(Object.fromEntries(checkValues('deployment', values))).toEqual(mistakes);
});

it.each([
  ['deployment', 'metadata.name', 'name'],
  ['deployment', 'spec.template.spec.containers[0].image', 'image'],
  ['deployment', 'spec.ports[0].port', 'port'],
  ['deployment', 'spec.unknown', undefined],
  ['secret', 'data[..a]', 'secretEntries'],
] as const)('finds the field of a %s for %s', (form, path, field) => expect(fieldOfPath(form, path)).toBe(field));
