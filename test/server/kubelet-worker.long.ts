/** @needs root nats busybox cni kubelet wireguard */
import { eventually } from '../tools/eventually';
import { KubeletWorker } from './kubelet-worker';
import { ServersLab, START_MS } from './servers-lab';

jest.setTimeout(2 * START_MS);

describe('a kubelet on WireGuard', () => {
  let lab: ServersLab;
  let worker: KubeletWorker;
  const visitHostPort = (): Promise<string> => lab.sh('host2', 'curl -sS -m 2 http://10.0.0.13:8098');

  beforeAll(async () => {
    lab = await ServersLab.create(3);
    worker = new KubeletWorker(lab);
    await lab.init('host1', '--runtime native --overlay wireguard');
    await worker.join();
    await worker.expectWorkingPods();
  });
  afterAll(async () => {
    await worker?.destroy();
    await lab?.destroy();
  });

  it('serves exec and port-forward to the JavaScript client, which has no SPDY', async () => {
    const script = `import { Exec, KubeConfig, PortForward } from '@kubernetes/client-node';
      import { PassThrough } from 'node:stream';
      const config = new KubeConfig();
      config.loadFromDefault();
      await new Promise((done) =>
        new Exec(config).exec('mixed', 'on-kubelet', 'main', ['echo', 'hi'], process.stdout, null, null, false, done));
      const input = new PassThrough();
      await new PortForward(config).portForward('mixed', 'on-kubelet', [80], process.stdout, null, input);
      input.write('GET / HTTP/1.0\\r\\n\\r\\n');`;
    expect(await lab.sh('host1', `timeout 30 node --input-type=module <<'END'\n${script}\nEND`)).toMatch(
      /^hi\nHTTP[^]*kubelet\n$/,
    );
  });

  it('opens host ports, and applies NetworkPolicies', async () => {
    expect(await visitHostPort()).toBe('kubelet\n');
    await worker.kubectl(`create -f - <<END
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: closed }
spec: { podSelector: {} }
END`);
    await eventually(() => expect(visitHostPort()).rejects.toThrow('curl: (28)'));
    await worker.kubectl('delete networkpolicy closed');
    await eventually(visitHostPort);
  });

  it('leaves the cluster healthy, and its backups complete', async () => {
    await lab.sh('host1', 'nestor server backup');
    await lab.sh('host1', 'nestor status');
  });

  it('refuses to run a node agent for the pods of the kubelet', async () => {
    const join = 'nestor node join --server https://10.0.0.11:6443 --data-dir /var/lib/nestor --systemd';
    await expect(lab.sh('host3', join)).rejects.toThrow('a kubelet runs the pods of this worker; add --kubelet');
  });

  it('works after a rotation of the CA', async () => {
    await lab.sh('host1', 'nestor pki rotate-ca');
    await worker.follow('Rotate the CA');
    await worker.expectWorkingPods();
  });

  it('reaches a later server when the first one does not respond, after a restart of the worker', async () => {
    const token = /nestor1:\S+/.exec(await lab.sh('host1', 'nestor server token'))![0];
    await lab.join('host2', token);
    await eventually(() => lab.sh('host3', 'grep 10.0.0.12 /var/lib/nestor/identity/gateways'), START_MS);
    const chain = 'chain out { type filter hook output priority 0; ip daddr 10.0.0.11 tcp dport 6443 drop; }';
    await lab.must('host3', `nft 'table inet cut { ${chain}; }'`);
    await lab.sh('host3', 'systemctl restart nestor-worker');
    await worker.kubectl('delete pod on-kubelet --timeout 100s');
  });
});
