import * as fc from 'fast-check';
import { isDns1035Label, parseYamlDocuments } from '#machinery';
import { objectName } from '../labels';
import { anyCluster, convert, web } from '../project.fixture';
import { formatManifests, manifestsOf, objectId, type Plan } from './convert-project';

const podOf = ({ services }: Plan) => services[0]?.workload.spec?.template.spec;
const containerOf = (plan: Plan) => podOf(plan)?.containers[0];
const find = ({ objects }: Plan, id: string) => objects.find((object) => objectId(object) === id);

it.each([
  [['restart: always'], { kind: 'Deployment', spec: { strategy: { type: 'Recreate' } } }],
  [['ports: [80]'], { kind: 'Deployment' }],
  [[], { kind: 'Job', spec: { backoffLimit: 0, template: { spec: { restartPolicy: 'Never' } } } }],
  [['restart: no', 'ports: [80]'], { kind: 'Job' }],
  [['restart: on-failure'], { kind: 'Job', spec: { template: { spec: { restartPolicy: 'OnFailure' } } } }],
  [['restart: on-failure:3'], { kind: 'Job', spec: { backoffLimit: 3 } }],
  [['deploy: { mode: global }'], { kind: 'DaemonSet' }],
  [['stop_grace_period: 0s'], { spec: { template: { spec: { terminationGracePeriodSeconds: 1 } } } }],
  [
    ['deploy: { replicas: 4, update_config: { parallelism: 2, order: start-first, delay: 5s } }'],
    { spec: { replicas: 4, minReadySeconds: 5, strategy: { rollingUpdate: { maxSurge: 2, maxUnavailable: 0 } } } },
  ],
])('chooses the workload for %j', (lines, workload) => {
  expect(convert(web(...lines)).services[0]?.workload).toMatchObject(workload);
});

it.each([
  [['command: a b'], [undefined, ['a', 'b']]],
  [
    ['entrypoint: a', 'command: b'],
    [['a'], ['b']],
  ],
  [
    ['entrypoint: ""', 'command: b'],
    [['b'], undefined],
  ],
  [['command: [ "$$(A) $$$$ $$B" ]'], [undefined, ['$$(A) $$$$ $B']]],
])('converts the command of %j', (lines, expected) => {
  const container = containerOf(convert(web(...lines)));
  expect([container?.command, container?.args]).toEqual(expected);
});

it('never ends a container because of its health check', () => {
  const container = containerOf(convert(web('healthcheck: { test: check, retries: 2 }')));
  expect(container?.livenessProbe).toBeUndefined();
  expect(container?.startupProbe).toMatchObject({ periodSeconds: 5, failureThreshold: 2 ** 31 - 1 });
  expect(container?.readinessProbe).toMatchObject({
    exec: { command: ['/bin/sh', '-c', 'check'] },
    failureThreshold: 2,
  });
});

it('does not reserve what is only a limit', () => {
  expect(containerOf(convert(web('mem_limit: 2g')))?.resources).toEqual({
    limits: { memory: '2Gi' },
    requests: { memory: '0' },
  });
});

it('gives different services different names that every object can have', async () => {
  const names = fc.uniqueArray(fc.stringMatching(/^[aA1._-]{1,70}$/), { minLength: 2 });
  await fc.assert(
    fc.property(names, (all) => {
      const converted = all.map((name) => objectName(name, all));
      expect(converted.flatMap(isDns1035Label)).toEqual([]);
      expect(new Set(converted).size).toBe(all.length);
    }),
  );
});

it('makes Services for aliases, and has a note for those that only Nestor resolves', () => {
  const plan = convert(web('restart: always', 'hostname: Front', 'container_name: my_web'), anyCluster);
  expect(find(plan, 'Service/front')).toMatchObject({ spec: { clusterIP: 'None', publishNotReadyAddresses: true } });
  expect(find(plan, 'Service/web')?.metadata.annotations).toEqual({ 'nestor.dev/dns-aliases': 'my_web' });
  expect(plan.warnings).toContain(
    'compose.yaml:6: services.web.container_name: only Nestor resolves my_web; on other clusters, use web',
  );
});

it('opens a published port to everybody but pods', () => {
  expect(find(convert(web('ports: ["8080:80"]')), 'NetworkPolicy/published-web')).toMatchObject({
    spec: { ingress: [{ from: [{ ipBlock: { except: ['10.244.0.0/24'] } }, {}], ports: [{ port: 80 }] }] },
  });
});

it('does not publish a port on more addresses than the file names', () => {
  const plan = convert(web('scale: 2', 'ports: ["127.0.0.1:8080:80"]'), anyCluster);
  expect(find(plan, 'Service/web-published')).toBeUndefined();
  expect(plan.warnings).toEqual([]);
});

it('lets a service without a network connect to nothing', () => {
  const { spec } = find(convert(web('network_mode: none')), 'NetworkPolicy/internal-web') as { spec?: object };
  expect(spec).toEqual({ podSelector: expect.anything() as unknown, policyTypes: ['Ingress', 'Egress'] });
});

it('copies bound files for other clusters, and has a note for directories that stay paths', () => {
  const file = web('restart: always', 'volumes: [./a.conf:/a.conf, ./site:/site:ro, ./data:/data]');
  const plan = convert({ 'compose.yaml': file, 'a.conf': 'a', 'site/css/b.css': 'b', 'data/c': 'c' }, anyCluster);
  expect(podOf(plan)?.volumes).toMatchObject([
    { configMap: {} },
    { configMap: { items: [{ path: 'css/b.css' }] } },
    { hostPath: {} },
  ]);
  expect(find(plan, 'ConfigMap/web-a-conf')).toMatchObject({ data: { content: 'a' } });
  expect(plan.warnings).toEqual([
    expect.stringContaining('add :ro'),
    expect.stringContaining("a path on the pod's node"),
  ]);
});

it.each([
  [web('network_mode: container:vpn'), 'compose.yaml:4: services.web.network_mode: container:vpn is not supported'],
  [web('deploy:', '  placement:', '    constraints: [node.id == 1]'), 'compose.yaml:6: services.web.deploy.placement'],
  [
    web('volumes: [{ type: bind, source: absent, target: /a, bind: { create_host_path: false } }]'),
    'absent does not exist',
  ],
  [
    `${web('ports: ["80:80"]')}  b: { image: b, ports: ["80:81"] }`,
    'compose.yaml:5: services.b.ports: web already publishes',
  ],
])('rejects %j', (file, message) => expect(() => convert(file)).toThrow(message));

it('prints YAML that kubectl reads as the same objects', () => {
  const environment = 'environment: { A: "no", B: "0o17", C: "1:20", D: "1e3", E: "a\\n b\\n", F: "", "Y": "~" }';
  const manifests = manifestsOf(
    convert(`${web(environment, 'configs: [c]')}configs: { c: { content: x } }`, anyCluster),
  );
  expect(parseYamlDocuments(formatManifests(manifests))).toEqual(manifests);
});

it('gives overlapping versions one address with endpoint_mode: vip, and has a note without it', () => {
  const planWith = (mode: string) =>
    convert(
      `${web('expose: [80, 80]', `deploy: { ${mode} update_config: { order: start-first } }`)}  proxy: { image: a, depends_on: [web] }`,
    );
  expect(planWith('').warnings).toEqual([expect.stringContaining('each update changes the address')]);
  const plan = planWith('endpoint_mode: vip,');
  expect(plan.warnings).toEqual([]);
  expect(find(plan, 'Service/web')).toMatchObject({ spec: { ports: [{ port: 80 }] } });
  expect(find(plan, 'Service/web')).not.toHaveProperty('spec.clusterIP');
  expect(containerOf(plan)).toMatchObject({ readinessProbe: { tcpSocket: { port: 80 } }, lifecycle: { preStop: {} } });
});
