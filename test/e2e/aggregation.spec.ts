/** @needs root */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createCa, issueCertificate, type KeyPair } from '#pki';
import { NestorCluster } from '../tools/nestor';

/** The extension API server, in a namespace where it can read whose certificates identify the API server. */
function manifests(ca: KeyPair, serving: KeyPair): object {
  const metadata = { name: 'widgets', namespace: 'kube-system' };
  const labels = { app: 'widgets' };
  const group = 'widgets.example.com';
  const sources = [
    { secret: { name: 'widgets' } },
    { configMap: { name: 'widgets' } },
    { configMap: { name: 'extension-apiserver-authentication' } },
  ];
  const container = {
    name: 'main',
    image: 'nestor.local/node',
    imagePullPolicy: 'IfNotPresent',
    command: ['node', '/run/widgets/server.js'],
    readinessProbe: { tcpSocket: { port: 8443 }, periodSeconds: 1 },
    volumeMounts: [{ name: 'files', mountPath: '/run/widgets' }],
  };
  const spec = {
    terminationGracePeriodSeconds: 0,
    containers: [container],
    volumes: [{ name: 'files', projected: { sources } }],
  };
  const items = [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      stringData: { 'tls.crt': serving.certificatePem, 'tls.key': serving.keyPem },
    },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata,
      data: { 'server.js': readFileSync(join(__dirname, '../tools/widgets-server.js'), 'utf8') },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { selector: labels, ports: [{ port: 443, targetPort: 8443 }] },
    },
    {
      apiVersion: 'apiregistration.k8s.io/v1',
      kind: 'APIService',
      metadata: { name: `v1.${group}` },
      spec: {
        group,
        version: 'v1',
        groupPriorityMinimum: 1000,
        versionPriority: 15,
        caBundle: Buffer.from(ca.certificatePem).toString('base64'),
        service: metadata,
      },
    },
  ];
  return { apiVersion: 'v1', kind: 'List', items };
}

describe('an extension API server in a pod', () => {
  const cluster = new NestorCluster({ runtime: 'native' });
  const kubectl = (command: string): Promise<string> => cluster.kubectl(...command.split(' '));

  beforeAll(async () => {
    await cluster.up();
    const now = Date.now();
    const ca = await createCa('widgets', now);
    const request = { commonName: 'widgets', dnsNames: ['widgets.kube-system.svc'], usages: ['server'] } as const;
    const serving = await issueCertificate(ca, request, now);
    await cluster.kubectlWith(JSON.stringify(manifests(ca, serving)), 'apply', '-f', '-');
  });
  afterAll(() => cluster.purge());

  it('becomes available', async () => {
    await kubectl('wait --for=condition=Available apiservice/v1.widgets.example.com --timeout=60s');
    expect(await kubectl('get apiservice v1.widgets.example.com')).toMatch(/ kube-system\/widgets +True /);
  });

  it('is part of discovery, and responds to the user of the request', async () => {
    expect(await kubectl('api-resources --api-group=widgets.example.com')).toMatch(
      /widgets +wi +widgets\.example\.com\/v1 +true +Widget/,
    );
    expect(await kubectl('get wi -o name')).toBe('widget.widgets.example.com/kubernetes-admin\n');
    await expect(kubectl('get widgets --as eve')).rejects.toThrow('User "eve" cannot list resource "widgets"');
  });

  it('serves watches', async () => {
    const watch = await cluster.kubectlStream('get', 'widgets', '--watch', '--output', 'name');
    let text = '';
    while (!text.includes('/watched')) text += String((await once(watch.stdout!, 'data')) as unknown[]);
    watch.kill();
  });

  it('is reported as unavailable when its pods are gone', async () => {
    await kubectl('scale deployment/widgets -n kube-system --replicas=0');
    await kubectl('wait --for=condition=Available=False apiservice/v1.widgets.example.com --timeout=30s');
    expect(await kubectl('get apiservice v1.widgets.example.com')).toContain('False (MissingEndpoints)');
    await expect(kubectl('get widgets')).rejects.toThrow('the server is currently unable to handle the request');
    expect(await kubectl('get namespaces -o name')).toContain('namespace/default');
  });
});
