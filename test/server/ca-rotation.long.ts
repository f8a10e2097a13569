/** @needs root nats */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readClusterInfo } from '#pki';
import { eventually } from '../tools/eventually';
import { type HostCommand, ServersLab, START_MS } from './servers-lab';

jest.setTimeout(6 * START_MS);

// The tests are the steps of one rotation.
describe('nestor pki rotate-ca under load', () => {
  let lab: ServersLab;
  let worker: HostCommand;
  let workerCommand: string;
  let requests: HostCommand;
  let writes: HostCommand;
  const file = (name: string): string => join(lab.directory, name);
  const currentCa = (): string => readFileSync(lab.path('host1', 'server/pki/authority/ca.crt'), 'utf8');
  const kubectl = (command: string): Promise<string> => lab.sh('host1', `kubectl ${command}`);
  const startWorker = async (): Promise<void> => {
    worker = lab.start('host4', `exec ${workerCommand} --data-dir /var/lib/nestor`);
    await worker.printed(/has joined/);
  };

  beforeAll(async () => {
    lab = await ServersLab.create(4);
    await lab.formCluster('', ['host1', 'host2', 'host3']);
    workerCommand = await lab.workerCommand();
    await startWorker();
    await eventually(() => kubectl('wait --for=condition=Ready node/host4'), START_MS);
    await kubectl(`apply -f ${join(__dirname, '../../examples/hello')}`);
    await kubectl('scale deployment/hello --replicas 4');
    await kubectl('rollout status deployment/hello --timeout 180s');
    writeFileSync(file('old-admin'), readFileSync(lab.path('host1', 'kubeconfig')));
    const user = await lab.sh('host1', 'nestor user add ann --role edit --namespace default');
    writeFileSync(file('ann'), user);
    writeFileSync(file('old-ca'), currentCa());

    const curl = 'curl --silent --fail --max-time 10 --output /dev/null';
    const each = (command: string): string => `for last in 11 12 13; do ${command}; sleep 0.2; done`;
    await eventually(() => lab.sh('host4', each(`${curl} http://10.0.0.$last:30080`)));
    const repeat = (command: string): HostCommand =>
      lab.start('host4', `n=0; until [ -e ${file('stop')} ]; do ${each(command)}; done`);
    requests = repeat(
      `if ${curl} http://10.0.0.$last:30080; then echo ok; else echo "$(date +%T) $last failed: $?"; fi`,
    );
    writes = repeat(
      `n=$((n + 1)); if ${curl} --cacert ${file('old-ca')} -H 'Authorization: Bearer ${/token: (\S+)/.exec(user)![1]}' \
        -H 'Content-Type: application/json' -d '{"metadata":{"name":"write-'$n'"}}' \
        https://10.0.0.$last:6443/api/v1/namespaces/default/configmaps; then echo configmap/write-$n; fi`,
    );
  });
  afterAll(() => lab?.destroy());

  it('resumes after an interruption, and stops after a phase', async () => {
    const interrupted = lab.start('host1', 'exec nestor pki rotate-ca');
    await interrupted.printed(/trust: server host2/);
    await interrupted.stop('SIGKILL');
    expect(await lab.sh('host3', 'nestor pki rotate-ca --until trust')).toContain('completed the phase trust');
    expect(await lab.sh('host1', 'nestor status')).toContain('CA rotation: in the phase trust');
  });

  it('keeps the old CA while a node does not follow, and names it', async () => {
    writeFileSync(file('node'), JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'absent' } }));
    await kubectl(`create -f ${file('node')}`);
    await expect(lab.sh('host1', 'nestor pki rotate-ca --timeout 10')).rejects.toThrow(/not followed .*absent/);
    await kubectl(`--kubeconfig ${file('old-admin')} delete node absent`);
  });

  it('completes without a failed request to a Service, and without losing a write', async () => {
    expect(await lab.sh('host2', 'nestor pki rotate-ca')).toContain('The CA is replaced');
    writeFileSync(file('stop'), '');
    await Promise.all([requests.exitCode, writes.exitCode]);
    const [responses = [], acknowledged = []] = [requests, writes].map(({ stdout }) => stdout.trim().split('\n'));
    expect(responses.filter((line) => line !== 'ok')).toEqual([]);
    expect(acknowledged.length).toBeGreaterThan(50);
    expect((await kubectl('get configmaps -o name')).split('\n')).toEqual(expect.arrayContaining(acknowledged));
  });

  it('leaves only the new CA everywhere', async () => {
    const ca = currentCa();
    expect(ca).not.toBe(readFileSync(file('old-ca'), 'utf8'));
    const value = (object: string, key: string): Promise<string> => kubectl(`get ${object} -o 'jsonpath={${key}}'`);
    await eventually(async () => {
      expect([
        readClusterInfo(await value('-n kube-public configmap/cluster-info', '.data.kubeconfig'))?.caPem,
        await value('-n kube-system configmap/extension-apiserver-authentication', '.data.client-ca-file'),
        atob(await value('apiservice/v1beta1.metrics.k8s.io', '.spec.caBundle')),
        readClusterInfo(readFileSync(lab.path('host4', 'identity/kubelet.conf'), 'utf8'))?.caPem,
      ]).toEqual(Array(4).fill(ca));
      // Also shows that the gateway and each node with a pod accept each other.
      const script = `process.stdout.write(fs.readFileSync('/var/run/secrets/kubernetes.io/serviceaccount/ca.crt'))`;
      for (const pod of (await kubectl('get pods -o name')).trim().split('\n'))
        expect(await kubectl(`exec ${pod} -- node -e "${script}"`)).toBe(ca);
      await kubectl('top nodes');
    }, START_MS);
    // kubectl withholds a certificate whose CA the server does not name.
    await expect(kubectl(`--kubeconfig ${file('old-admin')} get nodes`)).rejects.toThrow('User "system:anonymous"');
    await kubectl(`--kubeconfig ${file('ann')} get pods`);
    await lab.waitUntilHealthy('host3');
  });

  it("starts a worker again with its old command, and writes a server's support bundle", async () => {
    await worker.stop();
    await startWorker();
    await eventually(() => kubectl('get --raw /api/v1/nodes/host4/proxy/healthz'), START_MS);
    await lab.sh('host1', `nestor support-bundle --output ${file('bundle.tar.gz')}`);
    const text = execFileSync('tar', ['-xzOf', file('bundle.tar.gz')], { encoding: 'utf8', maxBuffer: 64 << 20 });
    for (const part of ['CERTIFICATES EXPIRE', 'LEADER', 'Server is ready', '"name": "host4"'])
      expect(text).toContain(part);
    expect(text).not.toMatch(/PRIVATE KEY|eyJ\w+\.|nestor1:\S+\.\w{16}/);
  });
});
