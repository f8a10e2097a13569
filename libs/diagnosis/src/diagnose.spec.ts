import { type Container, type ContainerStatus, type CoreEvent, type Pod } from '#api';
import { type KubernetesObject } from '#machinery';
import { type Problem } from './problem';
import { diagnose } from './diagnose';
import { formatProblems } from './format';
import { lineBreakMark, neededResources } from './snapshot';
import { wantedLogs } from './wanted-logs';

// The messages in this file have the forms that upstream's kubelet, scheduler and runtimes write.

const now = Date.parse('2026-01-01T12:00:00Z');
const ago = (seconds: number): string => new Date(now - seconds * 1000).toISOString();

function pod(status: Partial<ContainerStatus>, container: Partial<Container> = {}): Pod {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'web', creationTimestamp: ago(100) },
    spec: { nodeName: 'node', containers: [{ name: 'main', image: 'app:1', ...container }] },
    status: {
      phase: 'Running',
      containerStatuses: [{ name: 'main', image: '', imageID: '', ready: false, restartCount: 0, ...status }],
    },
  };
}

function event(reason: string, message: string): CoreEvent {
  const involvedObject = { kind: 'Pod', namespace: 'shop', name: 'web' };
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { name: reason },
    involvedObject,
    type: 'Warning',
    reason,
    message,
    lastTimestamp: ago(1),
  };
}

function node(status: string, spec: object = {}): KubernetesObject {
  const fields = { spec, status: { conditions: [{ type: 'Ready', status }] } };
  return { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node', creationTimestamp: ago(999) }, ...fields };
}

function causesIn(objects: KubernetesObject[], lines: string[] = []): Problem[] {
  const logs = [{ namespace: 'shop', pod: 'web', container: 'main', previous: true, lines }];
  const nodes = objects.some(({ kind }) => kind === 'Node') ? [] : [node('True')];
  return diagnose({ objects: [...objects, ...nodes], listed: neededResources, logs, now });
}

const idsIn = (objects: KubernetesObject[], lines?: string[]): string[] => causesIn(objects, lines).map(({ id }) => id);
const crashing = {
  restartCount: 3,
  state: { waiting: { reason: 'CrashLoopBackOff' } },
  lastState: { terminated: { exitCode: 1 } },
};
const runningFor = (seconds: number) => ({ state: { running: { startedAt: ago(seconds) } } });

it.each([
  ['exec /app: exec format error', 'image-wrong-platform'],
  ["READONLY You can't write against a read only replica.", 'writes-to-replica'],
  ['mkdir() "/var/cache/nginx" failed (30: Read-only file system)', 'read-only-filesystem'],
  ["touch: cannot touch '/data/x': Permission denied", 'volume-permission-denied'],
  ['open /database/x: permission denied', 'file-permission-denied'],
  ['bind() to 0.0.0.0:80 failed (13: Permission denied)', 'privileged-port'],
  ['Error: listen EADDRINUSE: address already in use :::8080', 'port-in-use'],
  ["KeyError: 'DATABASE_URL'", 'variable-missing'],
  ['dial tcp: lookup db on 10.96.0.10:53: no such host', 'host-unknown'],
  ['dial tcp: lookup api.example.org on 10.96.0.10:53: no such host', 'host-unresolved'],
  ['Error: connect ECONNREFUSED 127.0.0.1:6379', 'connects-to-localhost'],
  [
    'pods is forbidden: User "system:serviceaccount:shop:default" cannot list resource "pods" in API group ""',
    'api-access-denied',
  ],
  ['Exception in thread "main" java.lang.OutOfMemoryError: Java heap space', 'heap-exhausted'],
  ['panic: index out of range at main.go:42', 'container-crashes'],
])('explains a crash after the line: %s', (line, id) => {
  expect(idsIn([pod(crashing, { volumeMounts: [{ name: 'data', mountPath: '/data' }] })], [line])).toEqual([id]);
});

it.each([
  [
    'ErrImagePull',
    'failed to resolve reference "docker.io/library/app:1": docker.io/library/app:1: not found',
    'image-not-found',
  ],
  ['ErrImagePull', '429 Too Many Requests - Server message: toomanyrequests', 'image-rate-limited'],
  [
    'ErrImagePull',
    'failed to do request: tls: failed to verify certificate: x509: unknown authority',
    'registry-untrusted',
  ],
  ['ErrImagePull', 'cannot fetch the uploaded image: no match for platform linux/arm64', 'image-wrong-platform'],
  ['ErrImagePull', 'no match for platform in manifest: not found', 'image-wrong-platform'],
  ['CreateContainerConfigError', 'container has runAsNonRoot and image will run as root', 'runs-as-root'],
  ['RunContainerError', 'exec: "serve": executable file not found in $PATH: unknown', 'command-not-found'],
  ['RunContainerError', 'exec: "/app": stat /app: no such file or directory', 'command-not-found'],
  ['RunContainerError', 'exec /app: no such file or directory', 'interpreter-missing'],
  ['RunContainerError', 'exec: "/start.sh": permission denied: unknown', 'command-not-executable'],
])('explains the waiting reason %s: %s', (reason, message, id) => {
  expect(idsIn([pod({ state: { waiting: { reason, message } } })])).toEqual([id]);
});

it.each([
  ['sh: serve: not found', 'command-not-found'],
  ['serve: error while loading shared libraries: libm.so.6: Permission denied', 'container-crashes'],
])('explains the exit code 127 after "%s"', (line, id) => {
  expect(idsIn([pod({ ...crashing, lastState: { terminated: { exitCode: 127 } } })], [line])).toEqual([id]);
});

describe('probes', () => {
  const probed = { ports: [{ containerPort: 8080 }], readinessProbe: { httpGet: { port: 8080 } } };

  it.each([
    ['HTTP probe failed with statuscode: 404', 'probe-wrong-path'],
    ['HTTP probe failed with statuscode: 503', 'readiness-probe-fails'],
    ['http: server gave HTTP response to HTTPS client', 'probe-wrong-scheme'],
    ['context deadline exceeded (Client.Timeout exceeded while awaiting headers)', 'probe-times-out'],
  ])('explains the failure: %s', (message, id) => {
    expect(idsIn([pod(runningFor(60), probed), event('Unhealthy', `Readiness probe failed: ${message}`)])).toEqual([
      id,
    ]);
  });

  it('gives a container the time that its probes allow', () => {
    const refused = event('Unhealthy', 'Readiness probe failed: connect: connection refused');
    expect(idsIn([pod(runningFor(20), probed), refused])).toEqual([]);
    expect(idsIn([pod({ ...runningFor(200), started: false }, probed), refused])).toEqual([]);
  });

  it('blames the liveness probe for the restarts that it causes', () => {
    const killing = event('Killing', 'Container main failed liveness probe, will be restarted');
    expect(idsIn([pod(crashing, { livenessProbe: { tcpSocket: { port: 80 } } }), killing])).toEqual([
      'liveness-probe-fails',
    ]);
  });

  it.each([
    [137, 'liveness-probe-fails'],
    [1, 'container-crashes'],
  ])('explains exit code %d when only an earlier run has an event of the probe', (exitCode, id) => {
    const killing = { ...event('Killing', 'Container main failed liveness probe'), lastTimestamp: ago(90) };
    const status = { ...crashing, lastState: { terminated: { exitCode, startedAt: ago(30) } } };
    expect(idsIn([pod(status, { livenessProbe: { tcpSocket: { port: 80 } } }), killing])).toEqual([id]);
  });
});

it('quotes the error above a long stack trace', () => {
  const lines = ['TypeError: x is not a function', ...Array<string>(20).fill('    at main (/app/index.js:1:1)')];
  expect(causesIn([pod(crashing)], lines)[0]?.evidence).toContainEqual({ source: 'log', text: lines[0] });
});

it('finds the name that nslookup was asked for among its search domains', () => {
  const domains = ['shop.svc.cluster.local', 'svc.cluster.local', 'cluster.local', 'ec2.internal'];
  const lines = domains.map((domain) => `** server can't find db.${domain}: NXDOMAIN`);
  expect(causesIn([pod(crashing)], lines)).toMatchObject([{ id: 'host-unknown', params: { host: 'db' } }]);
});

describe('mounts and variables', () => {
  const named = (kind: string, name: string, fields: object): KubernetesObject => ({
    apiVersion: 'v1',
    kind,
    metadata: { namespace: 'shop', name },
    ...fields,
  });
  const neighbours = [
    named('ConfigMap', 'files', { data: { 'app.conf': '', 'dos.sh': '#!/bin/sh\r\n', 'unix.sh': '#!/bin/sh\n' } }),
    named('Secret', 'db', { data: { echoed: lineBreakMark, clean: '' } }),
    named('Service', 'redis', { spec: { clusterIP: '10.96.0.5' } }),
  ];
  const mounting = (mountPath: string, subPath?: string) => ({ volumeMounts: [{ name: 'v', mountPath, subPath }] });
  const reading = (key: string) => ({ env: [{ name: 'P', valueFrom: { secretKeyRef: { name: 'db', key } } }] });

  function idsOf(status: Partial<ContainerStatus>, container: Partial<Container>, lines: string[] = []): string[] {
    const { spec, ...rest } = pod(status, container);
    const volumes = [{ name: 'v', configMap: { name: 'files' } }];
    const withVolume: Pod = { ...rest, spec: { containers: [], ...spec, volumes } };
    return idsIn([withVolume, ...neighbours], lines);
  }

  it.each([
    ['sub-path-missing', 'read error: Is a directory', mounting('/etc/app.conf', 'app.cnf')],
    ['container-crashes', 'read error: Is a directory', mounting('/etc/app.conf', 'app.conf')],
    ['mounted-as-directory', 'read error: Is a directory', mounting('/etc/app.conf')],
    ['file-not-in-volume', "Error: Cannot find module '/app/server.js'", mounting('/app')],
    ['file-missing', "Error: Cannot find module '/app/server.js'", mounting('/app/config')],
    ['script-line-endings', 'no such file or directory', { ...mounting('/s'), command: ['/s/dos.sh'] }],
    ['container-crashes', 'no such file or directory', { ...mounting('/s'), command: ['/s/unix.sh'] }],
    ['secret-line-break', 'password authentication failed', reading('echoed')],
    ['login-refused', 'password authentication failed', reading('clean')],
    ['service-link-conflict', "invalid literal for int(): 'tcp://10.96.0.5:6379'", {}],
    ['container-crashes', 'using the cache at tcp://10.96.0.5:6379', {}],
  ])('finds %s after the line: %s', (id, line, container) => {
    expect(idsOf(crashing, container, [line])).toEqual([id]);
  });

  it('reports the subPath of a running container only if it looks misspelled', () => {
    const running = { ...runningFor(60), ready: true };
    expect(idsOf(running, mounting('/etc/app.conf', 'app.cnf'))).toEqual(['sub-path-missing']);
    expect(idsOf(running, mounting('/etc/extra.conf', 'extra.conf'))).toEqual([]);
  });
});

it('forgets the crashes of a container that has recovered', () => {
  const lastState = { terminated: { exitCode: 1, startedAt: ago(62), finishedAt: ago(61) } };
  expect(idsIn([pod({ ...runningFor(60), ready: true, restartCount: 4, lastState })])).toEqual([]);
});

it.each([
  [
    '1 node(s) had untolerated taint {gpu: true}',
    node('True', { taints: [{ key: 'gpu', effect: 'NoSchedule' }] }),
    'taint-not-tolerated',
  ],
  [
    '1 node(s) had untolerated taint(s)',
    node('True', { taints: [{ key: 'node.kubernetes.io/disk-pressure', effect: 'NoSchedule' }] }),
    'nodes-refuse-pods',
  ],
  ['1 node(s) were unschedulable', node('True', { unschedulable: true }), 'nodes-cordoned'],
  [
    '1 node(s) had untolerated taint(s)',
    node('Unknown', { taints: [{ key: 'node.kubernetes.io/unreachable', effect: 'NoSchedule' }] }),
    'node-not-ready',
  ],
  [
    '1 node(s) had untolerated taint(s), 2 node(s) had volume node affinity conflict',
    node('True'),
    'volume-node-conflict',
  ],
  [
    '1 node(s) did not have enough free storage, 1 node(s) had untolerated taint(s)',
    node('True'),
    'storage-capacity-lacking',
  ],
])('explains the scheduler: %s', (reasons, only, id) => {
  const { spec, ...rest } = pod({});
  const conditions = [
    { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: `0/1 nodes are available: ${reasons}.` },
  ];
  const pending: Pod = {
    ...rest,
    spec: { containers: spec?.containers ?? [] },
    status: { phase: 'Pending', conditions },
  };
  expect(idsIn([pending, only])).toEqual([id]);
});

it.each([
  ['HostFailure', 'True', ['node-host-failing']],
  ['HostFailure', 'False', []],
  ['WireGuardReady', 'False', ['node-host-failing']],
  ['WireGuardReady', 'True', []],
])('judges a ready node with the condition %s=%s', (type, status, ids) => {
  const conditions = [
    { type: 'Ready', status: 'True' },
    { type, status },
  ];
  const ready = { ...node('True'), status: { conditions } };
  expect(idsIn([ready])).toEqual(ids);
});

it.each([
  ['False', undefined, ['pod-range-used-up']],
  ['False', '10.244.1.0/24', ['node-not-ready']],
  ['Unknown', undefined, ['node-not-ready']],
  ['True', undefined, []],
])('judges a node that was refused a pod CIDR, with Ready=%s and the pod CIDR %s', (status, podCIDR, ids) => {
  const refused = { ...node(status), spec: { podCIDR } };
  const involvedObject = { kind: 'Node', name: refused.metadata?.name };
  const refusal = { ...event('CIDRNotAvailable', 'no block is left'), type: 'Normal', involvedObject };
  expect(idsIn([refused, refusal])).toEqual(ids);
});

describe('a pod that is still there after its grace period', () => {
  const claim = { name: 'data', persistentVolumeClaim: { claimName: 'data' } };

  it.each([
    ['StatefulSet', 'Unknown', [], ['node-not-ready', 'statefulset-pod-stranded']],
    ['StatefulSet', 'Unknown', [claim], ['node-not-ready']],
    ['StatefulSet', 'True', [], ['pod-not-deleted']],
    ['ReplicaSet', 'Unknown', [], ['node-not-ready']],
  ])('of a %s, on a node with Ready=%s, with the volumes %j', (kind, status, volumes, ids) => {
    const { metadata, spec, ...rest } = pod(runningFor(90));
    const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'web', uid: '1', controller: true }];
    const evicted = {
      ...rest,
      metadata: { ...metadata, ownerReferences, deletionTimestamp: ago(70) },
      spec: { ...spec, volumes },
    };
    expect(idsIn([evicted, node(status)])).toEqual(ids);
  });
});

describe('an add-on with webhooks and an aggregated API', () => {
  const service = { namespace: 'shop', name: 'web' };
  const metadata = { name: 'add-on', creationTimestamp: ago(999) };
  const webhooks = ['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration'].map((kind) => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata,
    webhooks: [{ name: 'check.example.com', clientConfig: { service } }],
  }));

  it('has the lost node of its pod as the only cause', () => {
    const labels = { app: 'web' };
    const conditions = [{ type: 'Available', status: 'False', lastTransitionTime: ago(90) }];
    const objects = [
      ...webhooks,
      {
        apiVersion: 'apiregistration.k8s.io/v1',
        kind: 'APIService',
        metadata,
        spec: { service },
        status: { conditions },
      },
      { apiVersion: 'v1', kind: 'Service', metadata: service, spec: { selector: labels } },
      { ...pod(runningFor(90)), metadata: { ...service, labels } },
      node('Unknown'),
    ];
    const causes = causesIn(objects);
    expect(causes.map(({ id }) => id)).toEqual(['node-not-ready']);
    expect(causes[0]?.affected.filter(({ name }) => name === 'add-on')).toHaveLength(3);
  });

  it('has a cause in each webhook configuration that it left behind, although their names are equal', () => {
    expect(idsIn(webhooks)).toEqual(['webhook-unavailable', 'webhook-unavailable']);
  });
});

it.each([
  [[{ type: 'Ready', status: 'False', message: 'no issuer' }], ['resource-not-ready']],
  [[null, { type: 'Ready', status: 'False', message: 7, lastTransitionTime: {} }], ['resource-not-ready']],
  [
    [
      { type: 'Ready', status: 'True' },
      { type: 'Paused', status: 'False' },
    ],
    [],
  ],
  [{ Ready: 'False' }, []],
])('judges a custom resource with the conditions %j', (conditions, ids) => {
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'one' }, status: { conditions } };
  expect(idsIn([widget])).toEqual(ids);
});

it.each([
  ['Unknown', 0],
  ['False', 1],
])('asks a node with Ready=%s for %d logs', (status, count) => {
  expect(wantedLogs({ objects: [pod(crashing), node(status)], listed: neededResources, now })).toHaveLength(count);
});

it.each([
  ['db', 'operator-service-empty'],
  ['other', 'selector-matches-nothing'],
])('explains the Service of Database db that selects no pod, beside a pod of Database %s', (owner, id) => {
  const ownedBy = (name: string) => ({
    namespace: 'shop',
    name: 'web',
    ownerReferences: [{ apiVersion: 'example.com/v1', kind: 'Database', name, uid: name, controller: true }],
  });
  const replica = {
    ...pod({ ...runningFor(90), ready: true }),
    metadata: { ...ownedBy(owner), labels: { role: 'replica' } },
  };
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: ownedBy('db'),
    spec: { selector: { role: 'primary' } },
  };
  expect(idsIn([replica, service])).toEqual([id]);
});

it('reports only the node when the pods on it fail', () => {
  expect(causesIn([pod(crashing), node('Unknown')])).toMatchObject([
    { id: 'node-not-ready', affected: [{ name: 'web' }] },
  ]);
});

it.each<[string, Partial<ContainerStatus>, object, string[]]>([
  ['was ready', { ...runningFor(90), ready: true }, { status: 'False' }, ['node-not-ready']],
  ['was crashing', crashing, { status: 'False', reason: 'NodeStatusUnknown' }, ['node-not-ready']],
  ['is ready', { ...runningFor(90), ready: true }, { status: 'True' }, []],
  ['is crashing', crashing, { status: 'False', reason: 'ContainersNotReady' }, ['container-crashes']],
])('judges the node by a pod that %s, without Nodes and events', (_, container, ready, ids) => {
  const last = pod(container);
  const objects = [{ ...last, status: { ...last.status, conditions: [{ type: 'Ready', ...ready }] } }];
  const listed = neededResources.filter(({ kind }) => kind !== 'Node');
  expect(diagnose({ objects, listed, logs: [], now }).map(({ id }) => id)).toEqual(ids);
});

it.each([
  ['9Gi', ['claim-expansion-fails']],
  ['1024Mi', []],
])('reports a failed expansion only while the claim of 1Gi asks for more: %s', (storage, ids) => {
  const involvedObject = { kind: 'PersistentVolumeClaim', namespace: 'shop', name: 'data' };
  const claim = {
    apiVersion: 'v1',
    kind: involvedObject.kind,
    metadata: { namespace: 'shop', name: 'data' },
    spec: { resources: { requests: { storage } } },
    status: { phase: 'Bound', capacity: { storage: '1Gi' } },
  };
  const failure: CoreEvent = { ...event('VolumeResizeFailed', 'the pool on a is full'), involvedObject };
  expect(idsIn([claim, failure])).toEqual(ids);
});

it.each([
  ['Failed', ['post-start-failed']],
  ['Running', []],
])('judges a container that outlives its postStart hook by the reason %s', (reason, ids) => {
  const running = pod({ ...runningFor(90), ready: true });
  const conditions = [{ type: 'nestor.dev/PostStartIncomplete', status: 'True', reason }];
  const withHook: Pod = { ...running, status: { ...running.status, conditions } };
  expect(idsIn([withHook])).toEqual(ids);
});

it('reports the finalizer that keeps a namespace from being deleted, and not the namespace', () => {
  const deletionTimestamp = ago(120);
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop', deletionTimestamp } };
  const metadata = { namespace: 'shop', name: 'x', deletionTimestamp, finalizers: ['example.org/cleanup'] };
  expect(idsIn([namespace, { apiVersion: 'example.org/v1', kind: 'Widget', metadata }])).toEqual(['finalizer-stuck']);
});

it.each([
  [{ notAfter: now - 1, hosts: ['shop.example'] }, ['certificate-expired']],
  [{ notAfter: now + 1, hosts: ['*.shop.example'] }, ['certificate-wrong-host']],
  [{ notAfter: now + 1, hosts: ['*.example'] }, []],
  [{ hosts: [] }, ['certificate-invalid']],
])('judges the certificate %j', (certificate, ids) => {
  const spec = { tls: [{ secretName: 'tls', hosts: ['shop.example'] }] };
  const ingress = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { namespace: 'shop', name: 'front' },
    spec,
  };
  const certificates = [{ namespace: 'shop', secret: 'tls', ...certificate }];
  expect(diagnose({ objects: [ingress], listed: [], certificates, now }).map(({ id }) => id)).toEqual(ids);
});

it('keeps the escape sequences of a log from the terminal', () => {
  expect(formatProblems(causesIn([pod(crashing)], ['\x1b[31mred\x1b[0m\x1b]0;title\x07']))).toContain(
    'log:     red ]0;title ',
  );
});

const inShop = (apiVersion: string, kind: string, name: string, fields: object = {}): KubernetesObject => ({
  apiVersion,
  kind,
  metadata: { namespace: 'shop', name },
  ...fields,
});

describe('a ready server behind a Service', () => {
  function served(container: Partial<Container> = {}): KubernetesObject[] {
    const server = pod({ ...runningFor(60), ready: true }, container);
    const status = { ...server.status, podIP: '10.244.0.7', conditions: [{ type: 'Ready', status: 'True' }] };
    const ready: Pod = { ...server, metadata: { ...server.metadata, labels: { app: 'web' } }, status };
    const spec = { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 8080 }] };
    return [ready, inShop('v1', 'Service', 'web', { spec })];
  }

  it.each([
    [['Uvicorn running on http://127.0.0.1:8080'], ['listens-on-localhost']],
    [['listening on port 3000'], ['listens-on-other-port']],
    [['Listening at: http://0.0.0.0:8000 (1)'], ['listens-on-other-port']],
    [['Server running at http://localhost:8080'], []],
    [['Running on all addresses (0.0.0.0)', 'Running on http://127.0.0.1:8080'], []],
    [['Server listening at http://127.0.0.1:8080', 'Server listening at http://10.244.0.7:8080'], []],
    [['Debugger listening on ws://127.0.0.1:9229'], []],
    [['metrics listening on :8000'], []],
    [['listening on :8080', 'listening on :3000'], []],
  ])('that logs %j has the causes %j', (lines, ids) => {
    expect(idsIn(served(), lines)).toEqual(ids);
  });

  it('has its log read', () => {
    expect(wantedLogs({ objects: served(), listed: neededResources, now })).toMatchObject([
      { pod: 'web', container: 'main' },
    ]);
  });
});

it.each([
  ['web', 'default', 'reader', ['subject-missing']],
  ['wbe', 'shop', 'reader', ['subject-missing']],
  ['web', 'shop', 'raeder', ['role-missing']],
  ['web', 'shop', 'reader', ['api-access-denied']],
  ['other', 'shop', 'raeder', ['api-access-denied', 'role-missing']],
])('explains a denied request with the binding of %s in %s to %s', (name, namespace, role, ids) => {
  const rbac = 'rbac.authorization.k8s.io/v1';
  const binding = { roleRef: { kind: 'Role', name: role }, subjects: [{ kind: 'ServiceAccount', name, namespace }] };
  const objects = [
    pod(crashing),
    inShop('v1', 'ServiceAccount', 'web'),
    inShop(rbac, 'Role', 'reader'),
    inShop(rbac, 'RoleBinding', 'reader', binding),
  ];
  expect(idsIn(objects, ['User "system:serviceaccount:shop:web" cannot list resource "pods"'])).toEqual(ids);
});

it.each([
  ['list', 'default', 'service-account-unused'],
  ['get', 'default', 'api-access-denied'],
  ['list', 'watcher', 'api-access-denied'],
])('explains a denied list when another account may %s, and a second pod runs as %s', (verb, account, id) => {
  const rbac = 'rbac.authorization.k8s.io/v1';
  const subjects = [{ kind: 'ServiceAccount', name: 'watcher' }];
  const objects = [
    pod(crashing),
    inShop('v1', 'Pod', 'second', { spec: { containers: [], serviceAccountName: account } }),
    inShop('v1', 'ServiceAccount', 'default'),
    inShop('v1', 'ServiceAccount', 'watcher'),
    inShop(rbac, 'Role', 'reader', { rules: [{ verbs: [verb], resources: ['pods'] }] }),
    inShop(rbac, 'RoleBinding', 'reader', { roleRef: { kind: 'Role', name: 'reader' }, subjects }),
  ];
  expect(idsIn(objects, ['User "system:serviceaccount:shop:default" cannot list resource "pods"'])).toEqual([id]);
});

it.each([
  ['registry.example/shop/web:1', 'kubernetes.io/dockerconfigjson', 'pull-secret-unused'],
  ['registry.example/shop/web:1', 'Opaque', 'image-unauthorized'],
  ['ngnix:1.27', 'kubernetes.io/dockerconfigjson', 'image-unauthorized'],
])('explains the denied pull of %s beside a Secret of type %s', (image, type, id) => {
  const waiting = { reason: 'ErrImagePull', message: 'pull access denied' };
  expect(idsIn([pod({ state: { waiting } }, { image }), inShop('v1', 'Secret', 'regcred', { type })])).toEqual([id]);
});

it('does not blame a registry for an uploaded image', () => {
  const waiting = { reason: 'ErrImagePull', message: 'cannot fetch the uploaded image: connecting timed out' };
  expect(idsIn([pod({ state: { waiting } }, { image: 'shop' })])).toEqual(['image-upload-unavailable']);
});

it.each([
  [['ALL'], 'capability-dropped'],
  [[], 'file-permission-denied'],
])('explains a failed chown with the dropped capabilities %j', (drop, id) => {
  const line = 'nginx: [emerg] chown("/var/cache/nginx/client_temp", 101) failed (1: Operation not permitted)';
  expect(idsIn([pod(crashing, { securityContext: { capabilities: { drop } } })], [line])).toEqual([id]);
});

it.each([
  ['two skipped runs', 'Forbid', { count: 2 }, ['cronjob-blocked']],
  ['one skipped run', 'Forbid', { count: 1 }, []],
  ['runs that were skipped for an earlier Job', 'Forbid', { count: 2, lastTimestamp: ago(400) }, []],
  ['a policy that has been changed since', 'Allow', { count: 2 }, []],
])('judges a CronJob with an active Job and %s', (_name, concurrencyPolicy, fields, ids) => {
  const status = { active: [{ name: 'report-1' }] };
  const cronJob = inShop('batch/v1', 'CronJob', 'report', { spec: { concurrencyPolicy }, status });
  const metadata = { namespace: 'shop', name: 'report-1', creationTimestamp: ago(300) };
  const involvedObject = { kind: 'CronJob', namespace: 'shop', name: 'report' };
  const skipped: CoreEvent = { ...event('JobAlreadyActive', 'Not starting job'), involvedObject, ...fields };
  expect(idsIn([cronJob, { apiVersion: 'batch/v1', kind: 'Job', metadata }, skipped])).toEqual(ids);
});

it('blames the policy that blocks DNS for a pod that has already failed', () => {
  const { status, ...rest } = pod({ state: { terminated: { exitCode: 1 } } });
  const failed: Pod = { ...rest, status: { ...status, phase: 'Failed' } };
  const spec = { podSelector: {}, policyTypes: ['Egress'], egress: [{ ports: [{ port: 53, protocol: 'TCP' }] }] };
  const objects = [failed, inShop('networking.k8s.io/v1', 'NetworkPolicy', 'egress', { spec })];
  expect(idsIn(objects, ['getaddrinfo EAI_AGAIN api.example.org'])).toEqual(['dns-blocked']);
  expect(idsIn(objects, ['assertion failed'])).toEqual(['container-crashes']);
  const dnsOnNodes = { apiVersion: 'v1', kind: 'Service', metadata: { namespace: 'kube-system', name: 'kube-dns' } };
  expect(idsIn([...objects, dnsOnNodes], ['getaddrinfo EAI_AGAIN api.example.org'])).not.toContain('dns-blocked');
});

it('names the default limit that is below a request', () => {
  const message =
    'Pod "web-x" is invalid: spec.containers[0].resources.requests: Invalid value: "300m": must be less than or equal to cpu limit of 200m';
  const status = { conditions: [{ type: 'ReplicaFailure', status: 'True', message }] };
  expect(causesIn([inShop('apps/v1', 'ReplicaSet', 'web', { spec: { replicas: 1 }, status })])).toMatchObject([
    { id: 'default-limit-too-low', params: { resource: 'cpu', limit: '200m' } },
  ]);
});

it('reports every unmatched selector, and searches only 300 workloads for its misspelling', () => {
  const pods = Array.from({ length: 301 }, (_, index) => {
    const app = { 299: 'checkout', 300: 'payments' }[index] ?? `other-${index}`;
    return { ...pod({ ready: true }), metadata: { namespace: 'shop', name: `pod-${index}`, labels: { app } } };
  });
  const services = ['chekout', 'paymnts'].map((app) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { namespace: 'shop', name: app },
    spec: { selector: { app } },
  }));
  const causes = diagnose({ objects: [...pods, ...services], listed: neededResources, now });
  const unmatched = causes.filter(({ id }) => id === 'selector-matches-nothing');
  expect(unmatched.map(({ object, suggestion }) => [object.name, suggestion])).toEqual([
    ['chekout', 'app=checkout'],
    ['paymnts', undefined],
  ]);
});

it.each([
  ['gone', ['volume-node-missing']],
  ['node', []],
])('checks that the machine %s of a local volume is in the cluster', (machine, expected) => {
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [machine] }];
  const metadata = { name: 'pv', annotations: { 'pv.kubernetes.io/provisioned-by': 'nestor.dev/local-path' } };
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata,
    spec: {
      claimRef: { namespace: 'shop', name: 'data', uid: 'claim' },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  };
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { namespace: 'shop', name: 'data', uid: 'claim' },
    spec: { volumeName: 'pv' },
    status: { phase: 'Bound' },
  };
  expect(idsIn([volume, claim])).toEqual(expected);
});

it.each(['Pending', 'Lost'])('says that the volume of a claim in the phase %s belongs to another claim', (phase) => {
  const claimRef = { namespace: 'blog', name: 'data', uid: 'other' };
  const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv' }, spec: { claimRef } };
  const claim = { metadata: { namespace: 'shop', name: 'data' }, spec: { volumeName: 'pv' }, status: { phase } };
  expect(idsIn([volume, { apiVersion: 'v1', kind: 'PersistentVolumeClaim', ...claim }])).toEqual(['volume-taken']);
});

it.each([
  [{ readyToUse: false, error: { message: 'the claim data does not exist' } }, ['volume-snapshot-fails']],
  [{ readyToUse: false }, []],
  [{ readyToUse: true }, []],
])('reports a VolumeSnapshot only if it has an error: %j', (status, expected) => {
  const metadata = { namespace: 'shop', name: 'monday' };
  const snapshot = { apiVersion: 'snapshot.storage.k8s.io/v1', kind: 'VolumeSnapshot', metadata, status };
  expect(idsIn([snapshot])).toEqual(expected);
});

describe('what a node lacks', () => {
  const nodeWith = (runtime: string) => ({
    ...node('True'),
    status: {
      conditions: [{ type: 'Ready', status: 'True' }],
      nodeInfo: { containerRuntimeVersion: `${runtime}://1` },
    },
  });
  const ready = { ...runningFor(90), ready: true };

  it.each([
    ['/run/containerd/containerd.sock', 'native', ['critical needs-kubelet', 'critical container-crashes'], crashing],
    ['/var/lib/kubelet/device-plugins', 'docker', ['warning needs-kubelet'], ready],
    ['/run/containerd/containerd.sock', 'containerd', ['critical container-crashes'], crashing],
    ['/var/lib/kubelet/plugins_registry', 'native', [], ready],
    ['/var/run/docker.sock', 'native', ['critical needs-docker', 'critical container-crashes'], crashing],
    ['/var/run/docker.sock', 'native', [], ready],
  ])('judges a mount of %s on the runtime %s as %j', (path, runtime, expected, status) => {
    const mounting = pod(status, { volumeMounts: [{ name: 'host', mountPath: '/host' }] });
    mounting.spec!.volumes = [{ name: 'host', hostPath: { path } }];
    expect(causesIn([mounting, nodeWith(runtime)]).map(({ severity, id }) => `${severity} ${id}`)).toEqual(expected);
  });

  it('replaces a failure that names the socket', () => {
    const path = '/run/containerd/containerd.sock';
    const pending: Pod = {
      ...pod({}, { volumeMounts: [{ name: 'host', mountPath: '/host' }] }),
      status: { phase: 'Pending' },
    };
    pending.spec!.volumes = [{ name: 'host', hostPath: { path } }];
    const failure = event('FailedMount', `hostPath type check failed: ${path} is not a socket file`);
    expect(causesIn([pending, failure, nodeWith('native')])).toMatchObject([
      { id: 'needs-kubelet', severity: 'critical' },
    ]);
  });

  it.each([
    ['FailedMount', 'driver name nfs.csi.k8s.io not found in the list of registered CSI drivers', 'csi-plugin-missing'],
    ['FailedCreatePodSandBox', 'runtime does not support user namespaces', 'user-namespaces-unsupported'],
  ])('explains the event %s: %s', (reason, message, id) => {
    const pending: Pod = { ...pod({}), status: { phase: 'Pending' } };
    expect(idsIn([pending, event(reason, message)])).toEqual([id]);
  });
});

it('names the claim that has stopped a pod to a user who cannot read nodes', () => {
  const conditions = [{ type: 'nestor.dev/DiskUsage', status: 'True', reason: 'StoppedBeyondSize' }];
  const metadata = { namespace: 'shop', name: 'data' };
  const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, status: { phase: 'Bound', conditions } };
  const evicted = { ...pod({}), status: { phase: 'Failed', reason: 'Evicted' } };
  evicted.spec!.volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
  const listed = neededResources.filter(({ kind }) => kind !== 'Node' && kind !== 'PersistentVolume');
  expect(diagnose({ objects: [claim, evicted], listed, logs: [], now })).toMatchObject([
    { id: 'claim-beyond-size', severity: 'critical', affected: [{ name: 'web' }] },
  ]);
});

it.each([
  [60, 'web', []],
  [60, 'edited', ['selector-matches-nothing']],
  [700, 'web', ['selector-matches-nothing']],
])("judges a Compose project's Service without a workload after %d s, which selects %s", (seconds, name, expected) => {
  const labels = { 'compose.nestor.dev/project': 'shop', 'compose.nestor.dev/service': 'web' };
  const creationTimestamp = new Date(now - seconds * 1000).toISOString();
  const metadata = { namespace: 'shop', name: 'web', labels, creationTimestamp };
  const selector = { ...labels, 'compose.nestor.dev/service': name };
  const service = { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector } };
  expect(diagnose({ objects: [service], listed: neededResources, now }).map(({ id }) => id)).toEqual(expected);
});
