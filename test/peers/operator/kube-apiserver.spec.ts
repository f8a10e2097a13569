/** @needs kube-apiserver */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '#operator';
import { adminRequest, apiServerRequest, createCa, issueCertificate, kubeconfig as kubeconfigText } from '#pki';
import { eventually } from '../../tools/eventually';
import { freePorts } from '../../tools/free-ports';
import { describeOperators } from './scenario';

describe("operators on upstream's kube-apiserver and etcd", () => {
  const programs: ChildProcess[] = [];
  let directory: string;
  let kubeconfig: string;

  function start(program: string, flags: Record<string, string | number>): void {
    const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    programs.push(spawn(program, args, { cwd: directory, stdio: 'ignore' }));
  }

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'nestor-kube-apiserver-'));
    const [port = 0, etcdPort, peerPort] = await freePorts(3);
    const ca = await createCa('test', Date.now());
    const names = { serviceAddress: '10.96.0.1', clusterDomain: 'cluster.local' };
    const serving = await issueCertificate(ca, apiServerRequest(names), Date.now());
    const files = { 'ca.crt': ca.certificatePem, 'tls.crt': serving.certificatePem, 'tls.key': serving.keyPem };
    for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text);

    const etcd = `http://127.0.0.1:${etcdPort}`;
    const peer = `http://127.0.0.1:${peerPort}`;
    start('etcd', { 'listen-client-urls': etcd, 'advertise-client-urls': etcd, 'listen-peer-urls': peer });
    start('kube-apiserver', {
      'etcd-servers': etcd,
      'bind-address': '127.0.0.1',
      'secure-port': port,
      'client-ca-file': 'ca.crt',
      'tls-cert-file': 'tls.crt',
      'tls-private-key-file': 'tls.key',
      'service-account-issuer': 'https://kubernetes.default.svc',
      'service-account-key-file': 'tls.crt',
      'service-account-signing-key-file': 'tls.key',
      'service-cluster-ip-range': '10.96.0.0/16',
      'authorization-mode': 'RBAC',
      'enable-admission-plugins': 'OwnerReferencesPermissionEnforcement',
    });

    const credentials = await issueCertificate(ca, adminRequest(), Date.now());
    kubeconfig = kubeconfigText({ server: `https://127.0.0.1:${port}`, caPem: ca.certificatePem, credentials });
    const connection = await connect({ kubeconfig });
    const isReady = async () => expect((await connection.call({ method: 'GET', path: '/readyz' })).status).toBe(200);
    await eventually(isReady, 100_000).finally(() => connection.close());
  });

  describe('the scenario', () => {
    describeOperators(() => kubeconfig);
  });

  afterAll(async () => {
    for (const program of programs) if (program.kill('SIGKILL')) await once(program, 'exit');
    await rm(directory, { recursive: true, force: true });
  });
});
