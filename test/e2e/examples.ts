import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../tools/eventually';
import { type NestorCluster } from '../tools/nestor';

const examples = ['two-tier', 'probes', 'init-containers', 'api-reader', 'log-shipper'].map((name) =>
  join(__dirname, '../../examples', name),
);

/** Tests all examples except `hello`, which `describeMainJob` covers. They run concurrently, because they mostly wait. */
export function describeExamples(cluster: NestorCluster): void {
  const files = examples.flatMap((example) => ['-f', example]);
  const phase = (pod: string): Promise<string> => cluster.kubectl('get', 'pod', pod, '-o', 'jsonpath={.status.phase}');

  it('can be applied', async () => {
    await cluster.kubectl('apply', ...files);
  });

  it('api-reader: a pod uses the API with the rights of its ServiceAccount', async () => {
    await eventually(async () => expect(await phase('api-reader')).toBe('Succeeded'), 60_000);
    const log = await cluster.kubectl('logs', 'api-reader');
    expect(log).toMatch(/^pods in default: .*api-reader/);
    expect(log).toContain('secrets: Forbidden');
  });

  it('probes: the pod becomes ready after a slow start, and is restarted when it hangs', async () => {
    await cluster.kubectl('wait', '--for=condition=Ready', 'pod/probes', '--timeout=60s');
    // The container may be restarted before the command returns.
    await cluster
      .kubectl('exec', 'probes', '--', 'node', '-e', "fetch('http://127.0.0.1:8080/hang')")
      .catch(() => undefined);
    await eventually(async () => {
      const restarts = await cluster.kubectl(
        'get',
        'pod',
        'probes',
        '-o',
        'jsonpath={.status.containerStatuses[0].restartCount}',
      );
      expect(restarts).toBe('1');
    }, 30_000);
    expect(await cluster.kubectl('describe', 'pod', 'probes')).toContain(
      'Liveness probe failed: HTTP probe failed with statuscode: 500',
    );
    await cluster.kubectl('wait', '--for=condition=Ready', 'pod/probes', '--timeout=60s');
  });

  it('init-containers: run in order, with a sidecar that stops last', async () => {
    await eventually(async () => expect(await phase('init-containers')).toBe('Succeeded'), 60_000);
    expect(await cluster.kubectl('logs', 'init-containers', '-c', 'main')).toBe('sidecar\nfirst\nsecond\n');
  });

  it('two-tier: the front end reaches all pods of the back end by the name of its Service', async () => {
    await cluster.kubectl('rollout', 'status', 'deployment/backend', '--timeout=60s');
    await cluster.kubectl('rollout', 'status', 'deployment/frontend', '--timeout=60s');
    const servers = new Set<string>();
    await eventually(async () => {
      const response = await fetch('http://127.0.0.1:30081', { headers: { connection: 'close' } });
      servers.add(((await response.json()) as { servedBy: string }).servedBy);
      expect(servers.size).toBe(2);
    });
  });

  it('log-shipper: the collector has the logs of other pods', async () => {
    await cluster.kubectl('rollout', 'status', 'daemonset/log-shipper', '--timeout=60s');
    await eventually(async () => {
      const logs = await (await fetch('http://127.0.0.1:30082/?pod=api-reader')).text();
      expect(logs).toMatch(/^\S+ \S+ api-reader: pods in default: .*\n\S+ \S+ api-reader: secrets: Forbidden\n$/);
    }, 30_000);
  });

  it('gives log shippers the logs of pods among the logs of the machine', async () => {
    const read = `
      const { readdirSync, readFileSync } = require('node:fs');
      const folder = '/var/log/containers';
      setInterval(() => {
        const name = readdirSync(folder).find((name) => /^api-reader_default_.*-[0-9a-f]{64}\\.log$/.test(name));
        if (name === undefined || !readFileSync(folder + '/' + name, 'utf8').includes('Forbidden')) return;
        console.log(readdirSync('/var/log').join());
        process.exit(0);
      }, 100);`;
    const logs = { name: 'logs', mountPath: '/var/log', readOnly: true };
    const container = { name: 'main', image: 'nestor.local/node', imagePullPolicy: 'IfNotPresent' };
    const spec = {
      restartPolicy: 'Never',
      containers: [{ ...container, command: ['node', '-e', read], volumeMounts: [logs] }],
      volumes: [{ name: 'logs', hostPath: { path: '/var/log' } }],
    };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'log-reader' }, spec };
    await cluster.kubectlWith(JSON.stringify(pod), 'apply', '-f', '-');
    await cluster.kubectl('wait', 'pod/log-reader', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=60s');
    const names = (await cluster.kubectl('logs', 'log-reader')).trim().split(',');
    expect(names).toEqual(readdirSync('/var/log'));
    await cluster.kubectl('delete', 'pod', 'log-reader');
  });

  it('can be deleted', async () => {
    await cluster.kubectl('delete', ...files, '--timeout=60s');
  });
}
