// What a team without ill will might deploy. Names, ports and domains collide with those of the team shop and of the machine.
import * as fc from 'fast-check';

export const command = ['/bin/busybox', 'httpd', '-f', '-p', '8080', '-h', '/www'];
const image = 'local.test/web';
const name = fc.constantFrom('web', 'db', 'data');
const port = fc.constantFrom(22, 80, 443, 2379, 6443, 9345, 10250, 7000, 7001, 7002);
const host = fc.constantFrom(
  'shop.example.com',
  'www.shop.example.com',
  '*.example.com',
  'blog.example.com',
  'a.blog.example.com',
);

const workload = fc
  .record({
    name,
    hostPort: fc.option(port, { nil: undefined, freq: 2 }),
    spec: fc.constantFrom(
      {},
      {},
      { hostNetwork: true },
      { priorityClassName: 'system-cluster-critical' },
      { volumes: [{ name: 'data', hostPath: { path: '/var/lib/nestor' } }] },
    ),
    memory: fc.constantFrom('10Mi', '10Mi', '4Ti'),
  })
  .map(({ name: app, hostPort, spec, memory }) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { generateName: `${app}-`, labels: { app } },
    spec: {
      ...spec,
      containers: [
        {
          name: app,
          image,
          command,
          ports: [{ containerPort: hostPort ?? 8080, hostPort }],
          resources: { requests: { memory } },
        },
      ],
    },
  }));

const service = fc
  .tuple(
    name,
    port,
    fc.constantFrom(
      { type: 'LoadBalancer' },
      { type: 'LoadBalancer' },
      { type: 'NodePort' },
      { externalIPs: ['10.0.0.11'] },
    ),
  )
  .map(([app, number, spec]) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: `${app}-public` },
    spec: { ...spec, selector: { app }, ports: [{ port: number, targetPort: 8080 }] },
  }));

const ingress = fc
  .tuple(name, fc.option(host, { nil: undefined }), host, fc.constantFrom('/', '/index.html'))
  .map(([app, routed, certified, path]) => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name: app },
    spec: {
      tls: [{ hosts: [certified], secretName: `${app}-tls` }],
      rules: [
        {
          host: routed,
          http: {
            paths: [{ path, pathType: 'Prefix', backend: { service: { name: 'web-domain', port: { number: 8080 } } } }],
          },
        },
      ],
    },
  }));

const claim = fc.tuple(name, fc.constantFrom('100Mi', '1Gi', '500Gi')).map(([app, storage]) => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { generateName: `${app}-` },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
}));

export function composeScript(services: Record<string, object>): string {
  const entries = Object.entries(services).map(
    ([key, keys]) => [key, { image, command, restart: 'always', stop_grace_period: '0s', ...keys }] as const,
  );
  const file = { name: 'site', services: Object.fromEntries(entries), volumes: { data: {} } };
  return `echo '${JSON.stringify(file)}' >compose.yaml; nestor compose up --context $TEAM --namespace $TEAM`;
}

const project = fc
  .oneof(
    port.map((number) => ({ ports: [`${number}:8080`], 'x-nestor': { public: true } })),
    fc.constantFrom('shop.example.com', 'example.org').map((domain) => ({ 'x-nestor': { domain, port: 8080 } })),
    fc.constantFrom(
      { volumes: ['data:/data'] },
      { volumes: ['/var/lib/nestor:/host'] },
      { network_mode: 'host' },
      { privileged: true },
    ),
  )
  .map((db) => composeScript({ db }));

const kubectlScript = (object: { metadata: object }): string =>
  `echo '${JSON.stringify(object)}' | kubectl ${'name' in object.metadata ? 'apply' : 'create'} -f -`;

/** Shell scripts, with each kind of object in every round. */
export async function carelessActions(seed: number, rounds: number): Promise<string[]> {
  const objects = [workload, service, ingress, claim, service, ingress].map((kind) => kind.map(kubectlScript));
  const parameters = { seed, numRuns: rounds, plugins: [fc.unbiased()] };
  return (await fc.sample<string[]>(fc.tuple(...objects, project), parameters)).flat();
}
