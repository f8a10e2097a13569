import { Cluster, resources } from 'nestor/testing';
import { type ServerAccess, createHttpClient, loadKubeconfig } from '#client';
import { causesOf, diagnose, type Problem, type ProblemId, traceConnection, traceUrl } from '#diagnosis';
import { gather, type Gathered } from '#diagnosis/gather';
import { type KubernetesObject, systemClock } from '#machinery';
import { autoscaler, binding, claim, deployment, ingress, job, object, policy, service } from './manifests';

const settings = object('v1', 'ConfigMap', 'settings', { data: { color: 'red' } });
const password = object('v1', 'Secret', 'db', { stringData: { password: 'swordfish' } });
const quota = (hard: object) => object('v1', 'ResourceQuota', 'budget', { spec: { hard } });
const mounted = { volumeMounts: [{ name: 'v', mountPath: '/v' }] };
const usesClaim = { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] };
const listens = { ports: [{ name: 'http', containerPort: 8080 }] };
const calls = (value: string) => ({ env: [{ name: 'API_URL', value }] });
const crashes = (line: string) => ({ command: ['sh', '-c', `echo ${line}; exit 3`] });
const web = [deployment('web'), service('web')];
const apart = {
  requiredDuringSchedulingIgnoredDuringExecution: [
    { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'web' } } },
  ],
};

/** Each application is in a namespace with the name of the one cause that it must have. */
const broken: Partial<Record<ProblemId, object[]>> = {
  'container-crashes': [
    // Without the probe, a pod is ready for a moment after each restart.
    deployment('web', { ...crashes('boom'), readinessProbe: { exec: { command: ['false'] } } }, { replicas: 3 }),
    service('web'),
    ingress('crash.example', 'web'),
  ],
  'container-exits': [deployment('web', { command: ['true'] })],
  'configmap-missing': [settings, deployment('web', { envFrom: [{ configMapRef: { name: 'setings' } }] })],
  'secret-missing': [deployment('web', { envFrom: [{ secretRef: { name: 'db' } }] })],
  'secret-key-missing': [
    password,
    deployment('web', { env: [{ name: 'P', valueFrom: { secretKeyRef: { name: 'db', key: 'pasword' } } }] }),
  ],
  'service-account-missing': [deployment('web', {}, { serviceAccountName: 'robot' })],
  'priority-class-missing': [deployment('web', {}, { priorityClassName: 'high' })],
  'claim-missing': [deployment('web', mounted, usesClaim)],
  'storage-class-missing': [claim({ storageClassName: 'fast' }), deployment('web', mounted, usesClaim)],
  'no-matching-volume': [claim({ storageClassName: '' }), deployment('web', mounted, usesClaim)],
  'quota-exceeded': [quota({ pods: '1' }), deployment('web', {}, { replicas: 2 })],
  'quota-needs-resources': [quota({ 'limits.cpu': '1' }), deployment('web')],
  'limit-range-violated': [
    object('v1', 'LimitRange', 'small', { spec: { limits: [{ type: 'Container', max: { cpu: '10m' } }] } }),
    deployment('web', { resources: { limits: { cpu: '1' } } }),
  ],
  'request-too-large': [deployment('web', { resources: { requests: { cpu: '1000' } } })],
  'resource-not-offered': [deployment('web', { resources: { limits: { 'nvidia.com/gpu': '1' } } })],
  'node-selector-unmatched': [deployment('web', {}, { nodeSelector: { disk: 'ssd' } })],
  'anti-affinity-unsatisfied': [deployment('web', {}, { replicas: 2, affinity: { podAntiAffinity: apart } })],
  'host-port-taken': [deployment('web', { ports: [{ containerPort: 80, hostPort: 8099 }] }, { replicas: 2 })],
  'scheduler-absent': [deployment('web', {}, { schedulerName: 'other' })],
  'image-not-found': [
    deployment('db', { image: 'db:missing' }),
    service('db'),
    deployment('web', crashes('cannot connect to db:80')),
  ],
  'image-unauthorized': [deployment('web', { image: 'private/app:1' })],
  'pull-secret-missing': [deployment('web', { image: 'private/app:1' }, { imagePullSecrets: [{ name: 'login' }] })],
  'registry-unreachable': [deployment('web', { image: 'registry.invalid/app:1' })],
  'image-name-invalid': [deployment('web', { image: 'App:1' })],
  'out-of-memory': [
    deployment(
      'web',
      { resources: { limits: { memory: '16Mi' } } },
      {
        annotations: {
          'nestor.dev/fake-exit-after': '1s',
          'nestor.dev/fake-exit-code': '137',
          'nestor.dev/fake-exit-reason': 'OOMKilled',
        },
      },
    ),
  ],
  'memory-unit-wrong': [deployment('web', { resources: { limits: { memory: '512m' } } })],
  'probe-port-name-unknown': [deployment('web', { ...listens, readinessProbe: { httpGet: { port: 'htpp' } } })],
  'host-unknown': [...web, deployment('client', calls('http://wbe'))],
  'service-port-missing': [...web, ingress('port.example', 'web', 8080)],
  'backend-service-missing': [ingress('gone.example', 'gone')],
  'ingress-class-missing': [...web, ingress('class.example', 'web', 80, { ingressClassName: 'other' })],
  'tls-secret-missing': [...web, ingress('tls.example', 'web', 80, { tls: [{ secretName: 'tls' }] })],
  'selector-matches-nothing': [deployment('web'), service('web', { selector: { app: 'wbe' } })],
  'selector-of-other-workload': [
    deployment('web', { ports: [{ containerPort: 80 }] }),
    deployment('admin', listens),
    service('web', { selector: { app: 'admin' } }),
  ],
  'target-port-mismatch': [deployment('web', listens), service('web')],
  'target-port-name-unknown': [
    deployment('web', listens),
    service('web', { ports: [{ port: 80, targetPort: 'web' }] }),
  ],
  'dns-blocked': [...web, policy({ policyTypes: ['Egress'] })],
  'ingress-blocked': [
    ...web,
    deployment('client', calls('http://web')),
    policy({ ingress: [{ ports: [{ port: 81 }] }] }),
  ],
  'autoscaler-target-missing': [deployment('web'), autoscaler('wbe')],
  'autoscaler-without-requests': [deployment('web'), autoscaler('web')],
  'role-missing': [binding('veiw', { kind: 'User', name: 'ann' })],
  'job-deadline-exceeded': [job('sleep 999', { activeDeadlineSeconds: 2 })],
  'command-not-found': [job('exit 127', { backoffLimit: 0 })],
};

const healthy: Record<string, object[]> = {
  web: [
    password,
    deployment('web', listens),
    service('web', { ports: [{ port: 80, targetPort: 'http' }] }),
    ingress('shop.example', 'web'),
    deployment('client', calls('http://web')),
    binding('view', { kind: 'ServiceAccount', name: 'default' }),
  ],
  'scaled-to-zero': [
    deployment('web', { envFrom: [{ secretRef: { name: 'later' } }] }, { replicas: 0 }),
    service('web'),
  ],
  optional: [deployment('web', { envFrom: [{ secretRef: { name: 'extra', optional: true } }] })],
  'slow-start': [deployment('web', {}, { annotations: { 'nestor.dev/fake-start-delay': '20m' } })],
  'unused-claim': [claim()],
  'without-selector': [
    service('manual', { selector: undefined }),
    service('outside', { type: 'ExternalName', externalName: 'example.org' }),
  ],
  'completed-job': [job('exit 0', {})],
  'retrying-job': [job('exit 1', {})],
};

let cluster: Cluster;
let snapshot: Gathered;
let causes: Problem[];
const inNamespace = (name: string): Problem[] => causesOf(causes, { kind: 'Namespace', name });

function read(access: ServerAccess): Promise<Gathered> {
  const client = createHttpClient({ ...access, clock: systemClock, random: Math.random, userAgent: 'test' });
  return gather(client, { fallbackNamespaces: ['web'], now: cluster.clock.now() }).finally(() => client.close());
}

beforeAll(async () => {
  cluster = await Cluster.start();
  const annotations = { 'ingressclass.kubernetes.io/is-default-class': 'true' };
  await cluster.apply({
    ...object('networking.k8s.io/v1', 'IngressClass', 'main', { spec: { controller: 'example.org/ingress' } }),
    metadata: { name: 'main', annotations },
  });
  const applications = Object.entries({ ...broken, ...healthy }).map(([namespace, objects]) => [
    object('v1', 'Namespace', namespace),
    ...objects.map((each: KubernetesObject) => ({ ...each, metadata: { ...each.metadata, namespace } })),
  ]);
  // The last object of each application follows when the others, such as its quota, are in effect.
  await cluster.apply(applications.flatMap((objects) => objects.slice(0, -1)));
  await cluster.advance(0);
  await cluster.apply(applications.flatMap((objects) => objects.slice(-1)));
  await cluster.advance('20s');
  snapshot = await read(await loadKubeconfig({ kubeconfig: await cluster.writeKubeconfig() }));
  causes = diagnose(snapshot);
}, 300_000);
afterAll(() => cluster.stop());

it.each(Object.keys(broken))('finds %s and nothing else', (id) => {
  expect(inNamespace(id).map((cause) => cause.id)).toEqual([id]);
  expect(JSON.stringify(inNamespace(id).map(({ summary, nextStep }) => summary + nextStep))).not.toMatch(
    /undefined|\{\w+\}/,
  );
});

it.each(Object.keys(healthy))('finds nothing in the healthy application %s', (name) => {
  expect(inNamespace(name)).toEqual([]);
});

it('reports crashing replicas once, with their log and what is in front of them', () => {
  const [cause] = inNamespace('container-crashes');
  expect(cause?.object).toMatchObject({ kind: 'Deployment', name: 'web' });
  expect(cause?.affected.map(({ kind }) => kind)).toEqual(['Service', 'Ingress', 'Pod', 'Pod', 'Pod']);
  expect(cause?.evidence).toContainEqual({ source: 'log', text: 'boom' });
});

it('quotes the log of a crashing container when waitFor times out', async () => {
  const waiting = cluster.waitFor('deployment/web', 'deleted', { namespace: 'container-crashes', timeoutMs: 0 });
  await expect(waiting).rejects.toThrow(/log: +boom/);
});

it('suggests the name that was meant', () => {
  const ids = ['configmap-missing', 'secret-key-missing', 'selector-matches-nothing', 'role-missing'];
  expect(ids.map((id) => inNamespace(id)[0]?.suggestion)).toEqual(['settings', 'password', 'app=web', 'view']);
});

it('keeps no value of a Secret', () => {
  expect(JSON.stringify(snapshot)).not.toContain(btoa('swordfish'));
});

it.each([
  ['http://shop.example/cart/1', []],
  ['http://crash.example/cart', ['container-crashes']],
  ['http://shop.example/carts', ['path-not-routed']],
  ['http://shpo.example/cart', ['host-not-routed']],
  ['http://tls.example/cart', []],
  ['https://tls.example/cart', ['tls-secret-missing']],
])('follows %s', (url, ids) => {
  expect(traceUrl(snapshot, new URL(url)).causes.map(({ id }) => id)).toEqual(ids);
});

it.each([
  ['web', 'web', undefined, 'ingress ok'],
  ['web', 'web', 81, 'port failed'],
  ['web', 'nowhere', undefined, 'dns failed'],
  ['dns-blocked', 'web', undefined, 'dns failed'],
  ['web', 'container-crashes', undefined, 'endpoints failed'],
  ['web', 'target-port-mismatch', undefined, 'port failed'],
  ['web', 'ingress-blocked', undefined, 'ingress failed'],
])('walks from namespace %s to %s, port %s, up to: %s', (source, target, port, last) => {
  const from = { apiVersion: 'apps/v1', kind: 'Deployment', namespace: source, name: 'web' };
  const to = { apiVersion: 'v1', kind: 'Service', namespace: target, name: 'web' };
  const { steps } = traceConnection(snapshot, { from, to, port });
  expect(steps.map(({ name, result }) => `${name} ${result}`).at(-1)).toBe(last);
});

it('does not take what a user cannot read for missing', async () => {
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} };
  const { status } = await cluster.client.createSubresource<object, { status: { token: string } }>(
    resources.serviceAccounts,
    { namespace: 'web', name: 'default' },
    'token',
    request,
  );
  const { server, ca } = await loadKubeconfig({ kubeconfig: await cluster.writeKubeconfig() });
  const seen = await read({ server, ca, token: status.token });
  expect(diagnose(seen)).toEqual([]);
  expect(new Set(seen.objects.map(({ metadata }) => metadata?.namespace))).toEqual(new Set(['web']));
  expect(seen.unread).toContainEqual(
    expect.objectContaining({ resource: 'secrets', namespace: 'web', isForbidden: true }),
  );
});

it("finds a missing Secret from the kubelet's message if Secrets cannot be read", () => {
  const listed = snapshot.listed.filter(({ kind }) => kind !== 'Secret');
  const found = causesOf(diagnose({ ...snapshot, listed }), { kind: 'Namespace', name: 'secret-missing' });
  expect(found).toMatchObject([{ id: 'secret-missing', params: { name: 'db' } }]);
});
