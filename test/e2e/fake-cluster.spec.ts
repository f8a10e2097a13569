import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { loadKubeconfig } from '#client';
import { type EndpointSlice } from '#api';
import { type DeepReadonly } from '#machinery';
import { eventually } from '../tools/eventually';
import { helmPath, kubectlPath } from '../tools/kubernetes-clients';
import { NestorCluster } from '../tools/nestor';

const run = promisify(execFile);

/** Uses kubectl and Helm with simulated pods. */
describe('a cluster of simulated nodes', () => {
  const cluster = new NestorCluster({ runtime: 'fake', nodes: 2 });
  /** @param command words separated by spaces @param more arguments that may contain spaces */
  const kubectl = (command: string, ...more: string[]): Promise<string> =>
    cluster.kubectl(...command.split(' '), ...more);
  const kubectlWith = (object: object, command: string): Promise<string> =>
    cluster.kubectlWith(JSON.stringify(object), ...command.split(' '));
  const jsonpath = (command: string, path: string): Promise<string> => kubectl(`${command} -o`, `jsonpath=${path}`);
  /** Addresses of a Service's ready endpoints, from its EndpointSlices. */
  const readyAddresses = async (service: string): Promise<string[]> => {
    const text = await kubectl(`get endpointslices -o json -l kubernetes.io/service-name=${service}`);
    const { items } = JSON.parse(text) as { items: DeepReadonly<EndpointSlice>[] };
    // Like upstream, an EndpointSlice without endpoints has null.
    const endpoints = items.flatMap((slice) => slice.endpoints ?? []);
    return endpoints.flatMap(({ addresses, conditions }) => (conditions?.ready === true ? addresses.slice(0, 1) : []));
  };
  const podAddresses = async (selector: string): Promise<string[]> =>
    (await jsonpath(`get pods -l ${selector}`, '{.items[*].status.podIP}')).split(' ');

  beforeAll(async () => {
    await cluster.up();
  });
  afterAll(async () => {
    await cluster.purge();
    rmSync(cluster.home, { recursive: true, force: true });
  });

  it('has ready nodes, and reports its version', async () => {
    const waited = await kubectl('wait --for=condition=Ready node --all --timeout=20s');
    expect(waited.match(/condition met/g)).toHaveLength(2);
    expect(await kubectl('get nodes -o wide')).toMatch(/ Ready +<none> .* v1\.36\.\d .* fake:/);
    expect(await kubectl('version')).toContain('Server Version: v1.36');
  });

  it('runs a Deployment with a Service', async () => {
    expect(await kubectl('create deployment web --image=web:1 --replicas=3 --port=8080')).toBe(
      'deployment.apps/web created\n',
    );
    expect(await kubectl('expose deployment web --port=80 --target-port=8080 --type=NodePort')).toBe(
      'service/web exposed\n',
    );
    expect(await kubectl('rollout status deployment/web --timeout=20s')).toContain('successfully rolled out');
    expect(await kubectl('get deployment web')).toMatch(/web +3\/3 +3 +3/);
    expect(await kubectl('get service web')).toMatch(/web +NodePort +10\.\S+ +<none> +80:3\d{4}\/TCP/);
    const pods = (await podAddresses('app=web')).sort();
    expect(pods).toHaveLength(3);
    await eventually(async () => expect((await readyAddresses('web')).sort()).toEqual(pods));
    expect(await kubectl('describe service web')).toMatch(/Endpoints: +(10\.[\d.]+:8080,?){3}\n/);
    expect(await jsonpath('get endpoints web', '{.subsets[0].ports[0].port}')).toBe('8080');
  });

  it('scales a Deployment and updates the endpoints', async () => {
    await kubectl('scale deployment/web --replicas=5');
    await eventually(async () => expect(await readyAddresses('web')).toHaveLength(5));
    await kubectl('scale deployment/web --replicas=2');
    await eventually(async () =>
      expect((await readyAddresses('web')).sort()).toEqual((await podAddresses('app=web')).sort()),
    );
    expect(await readyAddresses('web')).toHaveLength(2);
  });

  it('rolls out a new version, keeps the history, and rolls back', async () => {
    await kubectl('set image deployment/web web=web:2');
    await kubectl('rollout status deployment/web --timeout=20s');
    expect(await kubectl('rollout history deployment/web')).toMatch(/\n1 .*\n2 /);
    await kubectl('rollout undo deployment/web');
    await kubectl('rollout status deployment/web --timeout=20s');
    expect(await jsonpath('get pods -l app=web', '{.items[0].spec.containers[0].image}')).toBe('web:1');
    expect(await kubectl('get replicasets -l app=web -o wide')).toMatch(/web-\w+ +0 +0 +0 .* web:2/);
  });

  it('updates a StatefulSet from the last pod to the first, and rolls back', async () => {
    const template = { metadata: { labels: { app: 'db' } }, spec: { containers: [{ name: 'db', image: 'db:1' }] } };
    const spec = { replicas: 3, serviceName: 'db', selector: { matchLabels: { app: 'db' } }, template };
    await kubectlWith({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' }, spec }, 'create -f -');
    const rolledOut = (): Promise<string> => kubectl('rollout status statefulset/db --timeout=20s');
    const images = (): Promise<string> => jsonpath('get pods -l app=db', '{.items[*].spec.containers[0].image}');
    await rolledOut();
    await kubectl('patch statefulset db -p', '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":2}}}}');
    await kubectl('set image statefulset/db db=db:2');
    await rolledOut();
    expect(await images()).toBe('db:1 db:1 db:2');
    await kubectl('patch statefulset db -p', '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":0}}}}');
    await rolledOut();
    expect(await images()).toBe('db:2 db:2 db:2');
    expect(await kubectl('rollout history statefulset/db')).toMatch(/\n1 .*\n2 /);
    await kubectl('rollout undo statefulset/db');
    await rolledOut();
    expect(await images()).toBe('db:1 db:1 db:1');
    await kubectl('scale statefulset/db --replicas=1');
    await eventually(async () => expect(await kubectl('get pods -l app=db -o name')).toBe('pod/db-0\n'));
    await kubectl('delete statefulset db');
  });

  it('records events', async () => {
    const pod = await jsonpath('get pods -l app=web', '{.items[0].metadata.name}');
    const described = await kubectl(`describe pod ${pod}`);
    for (const event of ['Scheduled', 'Pulled', 'Created', 'Started'])
      expect(described).toMatch(new RegExp(`Normal +${event} `));
    const node = await jsonpath(`get pod ${pod}`, '{.spec.nodeName}');
    const started = `get events --field-selector reason=Started,involvedObject.name=${pod}`;
    expect(await jsonpath(started, '{.items[0].source.host},{.items[0].reportingInstance}')).toBe(`${node},${node}`);
    expect(described).toMatch(/Controlled By: +ReplicaSet\/web-/);
    await eventually(async () =>
      expect(await kubectl('describe deployment web')).toMatch(/Normal +ScalingReplicaSet /),
    );
    expect(await kubectl('get events --field-selector reason=SuccessfulCreate')).toContain('Created pod: web-');
  });

  it('creates a pod, changes it with each type of patch, and deletes it', async () => {
    await kubectl('run one --image=busybox --restart=Never --labels=a=b -- sleep 1000');
    await kubectl('wait --for=condition=Ready pod/one --timeout=20s');
    await kubectl('label pod one tier=front');
    await kubectl('annotate pod one note=hello');
    await kubectl('patch pod one -p', '{"metadata":{"labels":{"strategic":"1"}}}');
    await kubectl('patch pod one --type=merge -p', '{"metadata":{"labels":{"merge":"1","a":null}}}');
    await kubectl('patch pod one --type=json -p', '[{"op":"add","path":"/metadata/labels/json","value":"1"}]');
    expect(JSON.parse(await jsonpath('get pod one', '{.metadata.labels}'))).toEqual({
      tier: 'front',
      strategic: '1',
      merge: '1',
      json: '1',
    });
    expect(await kubectl('get pod one -o custom-columns=NOTE:.metadata.annotations.note')).toBe('NOTE\nhello\n');
    const long = 'x'.repeat(100_000);
    expect(await kubectl('exec one -- echo', long)).toBe(`${long}\n`);
    expect(await kubectl('delete pod one --timeout=20s')).toContain('pod "one" deleted');
    await expect(kubectl('get pod one')).rejects.toThrow('(NotFound): pods "one" not found');
  });

  it('kubectl apply creates an object, updates it, and removes fields that are no longer in the manifest', async () => {
    const settings = (data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data });
    expect(await kubectlWith(settings({ a: '1', b: '1' }), 'apply -f -')).toBe('configmap/settings created\n');
    expect(await kubectlWith(settings({ a: '2' }), 'apply -f -')).toBe('configmap/settings configured\n');
    expect(await kubectlWith(settings({ a: '2' }), 'apply -f -')).toBe('configmap/settings unchanged\n');
    expect(await jsonpath('get configmap settings', '{.data}')).toBe('{"a":"2"}');
    expect(await kubectlWith(settings({ a: '3' }), 'apply --server-side -f -')).toBe(
      'configmap/settings serverside-applied\n',
    );
    await expect(kubectlWith({ ...settings({}), data: 'text' }, 'apply -f -')).rejects.toThrow(/BadRequest|cannot/);
  });

  it('supports api-resources, api-versions and explain', async () => {
    expect(await kubectl('api-resources')).toMatch(/deployments +deploy +apps\/v1 +true +Deployment/);
    expect(await kubectl('api-versions')).toContain('discovery.k8s.io/v1\n');
    const explained = await kubectl('explain deployment.spec.strategy.type');
    expect(explained).toMatch(/KIND: +Deployment/);
    expect(explained).toContain('Recreate');
  });

  it('enforces RBAC for a ServiceAccount', async () => {
    expect(await kubectl('auth can-i create pods')).toBe('yes\n');
    await kubectl('create serviceaccount bob');
    await kubectl('create role readers --verb=get --resource=pods');
    await kubectl('create rolebinding bob --role=readers --serviceaccount=default:bob');
    const bob = '--as=system:serviceaccount:default:bob';
    expect(await kubectl(`auth can-i get pods ${bob}`)).toBe('yes\n');
    await expect(kubectl(`get pods ${bob}`)).rejects.toThrow('cannot list resource "pods"');
    const token = (await kubectl('create token bob')).trim();
    const server = await jsonpath('config view', '{.clusters[0].cluster.server}');
    const asBob = `--kubeconfig=/dev/null --server=${server} --insecure-skip-tls-verify --token=${token}`;
    expect(await kubectl(`auth whoami ${asBob} -o jsonpath={.status.userInfo.username}`)).toBe(
      'system:serviceaccount:default:bob',
    );
  });

  it('returns the same to an old and a new kubectl', async () => {
    const env = { ...process.env, KUBECONFIG: cluster.kubeconfig, HOME: cluster.home };
    const newest = await kubectlPath('v36');
    for (const command of [
      'get pods -o wide',
      'get services',
      'describe service web',
      'get nodes',
      'auth can-i --list',
    ]) {
      // Run both at the same time, because the output has ages.
      const [ours, theirs] = await Promise.all([kubectl(command), run(newest, command.split(' '), { env })]);
      expect(theirs.stdout.replace(/\b\d+m?\d*s\b/g, '')).toBe(ours.replace(/\b\d+m?\d*s\b/g, ''));
    }
  });

  it('drains a node if a disruption budget allows it, and its pods are replaced on other nodes', async () => {
    const [node = ''] = (await jsonpath('get pods -l app=web', '{.items[*].spec.nodeName}')).split(' ');
    await kubectl('create pdb web --selector=app=web --min-available=2');
    await eventually(async () => expect(await jsonpath('get pdb web', '{.status.currentHealthy}')).toBe('2'));
    await expect(kubectl(`drain ${node} --ignore-daemonsets --timeout=1s`)).rejects.toThrow(
      "Cannot evict pod as it would violate the pod's disruption budget.",
    );
    await kubectl('delete pdb web');
    expect(await kubectl(`drain ${node} --ignore-daemonsets --timeout=20s`)).toContain(`node/${node} drained`);
    expect(await kubectl(`get node ${node}`)).toContain('Ready,SchedulingDisabled');
    await kubectl('wait --for=condition=Available deployment/web --timeout=20s');
    await eventually(async () => {
      expect(await jsonpath('get pods -l app=web', '{.items[*].spec.nodeName}')).not.toContain(`${node} `);
      expect(await readyAddresses('web')).toHaveLength(2);
    });
    await kubectl(`uncordon ${node}`);
  });

  it('runs a DaemonSet on every node, with updates and rollbacks', async () => {
    const labels = { app: 'agent' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'agent:1' }] } };
    const spec = { selector: { matchLabels: labels }, template };
    const agent = { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata: { name: 'agent' }, spec };
    const rolledOut = async (image: string): Promise<void> => {
      const status = await kubectl('rollout status daemonset/agent --timeout=20s');
      expect(status).toContain('daemon set "agent" successfully rolled out');
      const images = await jsonpath('get pods -l app=agent', '{.items[*].spec.containers[0].image}');
      expect(images).toBe(`${image} ${image}`);
    };
    await kubectlWith(agent, 'apply -f -');
    await rolledOut('agent:1');
    expect(await kubectl('get daemonset agent')).toMatch(/agent +2 +2 +2 +2 +2 +<none>/);
    await kubectl('set image daemonset/agent main=agent:2');
    await rolledOut('agent:2');
    expect(await kubectl('rollout history daemonset/agent --revision=1')).toContain('agent:1');
    expect(await kubectl('rollout undo daemonset/agent')).toBe('daemonset.apps/agent rolled back\n');
    await rolledOut('agent:1');
    expect(await kubectl('rollout history daemonset/agent')).toMatch(/^2 .*\n3 /m);
  });

  it('keeps the pods of DaemonSets when it drains a node', async () => {
    const node = await jsonpath('get nodes', '{.items[0].metadata.name}');
    const onNode = `get pods -l app=agent --field-selector=spec.nodeName=${node}`;
    const name = await jsonpath(onNode, '{.items[*].metadata.name}');
    await expect(kubectl(`drain ${node} --timeout=20s`)).rejects.toThrow(
      `cannot delete DaemonSet-managed Pods (use --ignore-daemonsets to ignore): default/${name}`,
    );
    expect(await kubectl(`drain ${node} --ignore-daemonsets --timeout=20s`)).toContain(`node/${node} drained`);
    expect(await jsonpath(onNode, '{.items[*].metadata.name}')).toBe(name);
    // The node is still cordoned, which the pods of DaemonSets tolerate.
    await kubectl(`delete pod ${name}`);
    await kubectl('rollout status daemonset/agent --timeout=20s');
    expect(await jsonpath(onNode, '{.items[*].metadata.name}')).not.toBe(name);
    await kubectl(`uncordon ${node}`);
    await kubectl('delete daemonset agent');
  });

  it('mirrors Endpoints of a Service without a selector to EndpointSlices', async () => {
    await kubectlWith(
      { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec: { ports: [{ port: 5432 }] } },
      'apply -f -',
    );
    const endpoints = {
      apiVersion: 'v1',
      kind: 'Endpoints',
      metadata: { name: 'db' },
      subsets: [{ addresses: [{ ip: '192.0.2.10' }], ports: [{ port: 5432 }] }],
    };
    await kubectlWith(endpoints, 'apply -f -');
    await eventually(async () => expect(await readyAddresses('db')).toEqual(['192.0.2.10']));
    await kubectl('delete service db');
    await eventually(async () => {
      await expect(kubectl('get endpoints db')).rejects.toThrow('NotFound');
      expect(await readyAddresses('db')).toEqual([]);
    });
  });

  it('installs, upgrades, rolls back and uninstalls a Helm chart', async () => {
    const chart = mkdtempSync(join(tmpdir(), 'nestor-chart-'));
    mkdirSync(join(chart, 'templates'));
    writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: tiny\nversion: 0.1.0\n');
    writeFileSync(join(chart, 'values.yaml'), 'replicas: 1\n');
    writeFileSync(
      join(chart, 'templates/all.yaml'),
      [
        'apiVersion: apps/v1',
        'kind: Deployment',
        'metadata: {name: "{{ .Release.Name }}"}',
        'spec:',
        '  replicas: {{ .Values.replicas }}',
        '  selector: {matchLabels: {app: "{{ .Release.Name }}"}}',
        '  template:',
        '    metadata: {labels: {app: "{{ .Release.Name }}"}}',
        '    spec: {containers: [{name: main, image: main}]}',
      ].join('\n'),
    );
    const env = { ...process.env, KUBECONFIG: cluster.kubeconfig, HOME: cluster.home };
    const helm = async (command: string): Promise<string> =>
      (await run(await helmPath(), command.split(' '), { env })).stdout;
    try {
      expect(await helm(`install tiny ${chart} --wait --timeout 20s`)).toContain('STATUS: deployed');
      await helm(`upgrade tiny ${chart} --set replicas=2 --wait --timeout 20s`);
      expect(await jsonpath('get deployment tiny', '{.status.readyReplicas}')).toBe('2');
      await helm('rollback tiny 1 --wait --timeout 20s');
      expect(await helm('history tiny')).toMatch(/3\s.*deployed\s.*Rollback to 1/);
      await helm('uninstall tiny --wait --timeout 20s');
      expect(await helm('list -q')).toBe('');
      await expect(kubectl('get deployment tiny')).rejects.toThrow('NotFound');
    } finally {
      rmSync(chart, { recursive: true, force: true });
    }
  });

  it('runs an operator written with @kubernetes/client-node', async () => {
    const schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const version = { name: 'v1', served: true, storage: true, subresources: { status: {} } };
    const crd = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'sites.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { plural: 'sites', kind: 'Site' },
        versions: [{ ...version, schema: { openAPIV3Schema: schema } }],
      },
    };
    await kubectlWith(crd, 'apply -f -');
    await kubectl('wait --for=condition=Established crd/sites.example.com');
    const env = { ...process.env, KUBECONFIG: cluster.kubeconfig };
    const operator = spawn(process.execPath, [join(__dirname, 'site-operator.mjs')], { env, stdio: 'inherit' });
    const exited = once(operator, 'exit');
    const apply = (replicas: number): Promise<string> =>
      kubectlWith(
        { apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'blog' }, spec: { replicas } },
        'apply -f -',
      );
    const ready = (): Promise<string> => jsonpath('get site blog', '{.status.ready}');
    try {
      for (const replicas of [2, 3]) {
        await apply(replicas);
        await eventually(async () => expect(await ready()).toBe(String(replicas)));
      }
    } finally {
      operator.kill();
    }
    // It would have ended by itself after an error.
    expect(await exited).toEqual([null, 'SIGTERM']);
    await kubectl('delete site blog');
    await eventually(async () => expect(await kubectl('get deployments -l site=blog -o name')).toBe(''));
  });

  it('gives a user a role in one namespace, and ends that access for good', async () => {
    const add = (...flags: string[]): Promise<{ stdout: string }> => cluster.nestor('user', 'add', 'ann', ...flags);
    const as = async (config: string, path: string): Promise<number | undefined> => {
      const { server, ca, token } = await loadKubeconfig({ content: config });
      const headers = { authorization: `Bearer ${token}` };
      return new Promise((resolve, reject) => {
        get(server + path, { ca, headers, agent: false }, (response) => resolve(response.resume().statusCode)).on(
          'error',
          reject,
        );
      });
    };
    const pods = '/api/v1/namespaces/default/pods';
    await expect(add('--role', 'edti')).rejects.toThrow('there is no ClusterRole "edti"');
    await expect(add('--role', 'edit', '-n', 'shpo')).rejects.toThrow('there is no namespace "shpo"');
    const bindings = async (): Promise<string[]> => (await kubectl('get rolebindings -o name')).split('\n').sort();
    const others = await bindings();
    const { stdout: first } = await add('--role', 'edit', '--namespace', 'default');
    await eventually(async () => expect(await as(first, pods)).toBe(200));
    expect(await as(first, '/api/v1/namespaces/kube-system/pods')).toBe(403);
    expect((await cluster.nestor('user', 'list')).stdout).toMatch(/^ann +edit +default /m);

    await kubectl('create rolebinding mine --clusterrole=view --serviceaccount=nestor-users:ann');
    await cluster.nestor('user', 'remove', 'ann');
    expect(await as(first, pods)).toBe(401);
    expect(await bindings()).toEqual([...others, 'rolebinding.rbac.authorization.k8s.io/mine'].sort());
    await expect(add('--role', 'view')).rejects.toThrow('--accept inherit-role:default/mine');
    const { stdout: second } = await add('--role', 'view', '--accept', 'inherit-role:default/mine');
    await eventually(async () => expect(await as(second, '/api/v1/pods')).toBe(200));
    expect(await as(first, pods)).toBe(401);
  });

  it('writes a support bundle without secrets', async () => {
    const metadata = { name: 'leaky', annotations: { note: 'planted-annotation' } };
    const env = [{ name: 'KEY', value: 'planted-variable' }];
    const containers = [{ name: 'app', image: 'app', env, args: ['--password', 'planted-argument'] }];
    const items = [
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { key: 'planted-secret' } },
      { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers } },
      {
        apiVersion: 'v1',
        kind: 'Event',
        metadata,
        involvedObject: { namespace: 'default' },
        message: 'saw planted-secret and planted-variable in planted-argument; Readiness probe failed: planted-output',
      },
    ];
    await kubectlWith({ apiVersion: 'v1', kind: 'List', items }, 'apply -f -');
    const key = readFileSync(join(cluster.home, 'pki/ca.key'), 'utf8');
    appendFileSync(
      join(cluster.home, 'nestor.log'),
      `postgres://me:planted-password@db planted-secret ${key}command 'planted-hook' timed out\n`,
    );
    const file = join(cluster.home, 'bundle.tar.gz');
    await cluster.nestor('support-bundle', '--output', file);
    const { stdout } = await run('tar', ['-xzOf', file], { maxBuffer: 64 << 20 });
    rmSync(file);
    for (const text of [
      'Kubernetes v1.36',
      '"name": "leaky"',
      'saw *** and ***',
      'postgres://***@db',
      'kubeletVersion',
    ])
      expect(stdout).toContain(text);
    expect(stdout).not.toMatch(/planted|PRIVATE KEY|last-applied/);
    expect(stdout).not.toContain(key.split('\n')[1]);
  });

  it('deletes a namespace with all its objects', async () => {
    await kubectl('create namespace shop');
    for (const what of [
      'deployment d --image=x --replicas=3',
      'configmap prices --from-literal=tea=3',
      'secret generic s --from-literal=k=v',
      'service clusterip d --tcp=80',
      'quota q --hard=pods=10',
    ])
      await kubectl(`-n shop create ${what}`);
    await kubectl('-n shop rollout status deployment/d --timeout=20s');
    await kubectl('delete namespace shop --timeout=20s');
    await expect(kubectl('get namespace shop')).rejects.toThrow('NotFound');
    expect(await kubectl('get pods,services,endpointslices -A')).not.toContain('shop');
  });

  it('garbage collects objects whose owner is deleted', async () => {
    await kubectl('delete deployment web --cascade=foreground --timeout=20s');
    expect(await kubectl('get replicasets,pods -l app=web')).toBe('');
    await eventually(async () => expect(await readyAddresses('web')).toEqual([]));
    await kubectl('delete service web');
    await eventually(async () => expect(await kubectl('get endpointslices,endpoints -l app=web')).toBe(''));
  });
});
