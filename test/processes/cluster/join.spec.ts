/** @needs nats */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type IncomingMessage } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { eventually } from '../../tools/eventually';
import { ManagedProcess } from '../../tools/managed-process';
import { ProcessCluster } from './process-cluster';

const run = promisify(execFile);
const nestor = join(__dirname, '../../../bin/nestor');

describe('a machine that joins a cluster of processes', () => {
  let cluster: ProcessCluster;
  let machine: ManagedProcess;
  let words: string[];

  const phaseOf = (pod: string): Promise<string> =>
    cluster.kubectl('get', 'pod', pod, '-o', 'jsonpath={.status.phase} {.spec.nodeName}');
  const isReady = (node: string): Promise<string> =>
    cluster.kubectl('get', 'node', node, '-o', 'jsonpath={.status.conditions[?(@.type=="Ready")].status}');

  beforeAll(async () => {
    const one = { gateway: 1, scheduler: 1, 'deployment-controller': 1, 'replicaset-controller': 1, dns: 0 };
    const rest = { 'resource-controller': 1, 'node-controller': 1, 'service-controller': 1 };
    cluster = await ProcessCluster.start({ agents: 0, replicas: { ...one, ...rest } });
    const kubeconfig = join(cluster.directory, 'kubeconfig-0');
    const { stdout } = await run(process.execPath, [nestor, 'token', 'create', '--kubeconfig', kubeconfig]);
    words = stdout.trim().split(' ').slice(1);
    machine = new ManagedProcess({
      name: 'machine',
      command: [
        process.execPath,
        nestor,
        ...words,
        '--node-name',
        'joined',
        '--data-dir',
        join(cluster.directory, 'joined'),
      ],
      // The only additional settings: the gateway reports the address of NATS.
      env: { RUNTIME: 'fake', LISTEN_ADDRESS: '0.0.0.0:0', NODE_LEASE_DURATION_SECONDS: '10', HOME: cluster.directory },
      logFile: join(cluster.directory, 'machine.log'),
    });
    machine.start();
  });
  afterAll(async () => {
    await machine?.stop();
    await cluster?.stop();
  });

  it('becomes a node by the command that `token create` printed, and runs pods', async () => {
    await eventually(async () => expect(await isReady('joined')).toBe('True'), 60_000);
    await cluster.kubectl('run', 'web', '--image=web:1');
    await eventually(async () => expect(await phaseOf('web')).toBe('Running joined'), 30_000);
  });

  it('has a client and a serving certificate that the cluster has signed', async () => {
    const columns = '{range .items[*]}{.spec.signerName} {.status.conditions[0].type} {.spec.username}{"\\n"}{end}';
    await eventually(async () => {
      const requests = await cluster.kubectl('get', 'csr', '-o', `jsonpath=${columns}`);
      expect(requests).toMatch(/^kubernetes.io\/kube-apiserver-client-kubelet Approved system:bootstrap:/m);
      expect(requests).toMatch(/^kubernetes.io\/kubelet-serving Approved system:node:joined$/m);
    }, 30_000);
  });

  it('lets the API decide who may read its metrics', async () => {
    await cluster.kubectl('create', 'serviceaccount', 'reader');
    await cluster.kubectl('create', 'clusterrole', 'reader', '--verb=get', '--resource=nodes/metrics');
    const binding = ['--clusterrole=reader', '--serviceaccount=default:reader'];
    await cluster.kubectl('create', 'clusterrolebinding', 'reader', ...binding);
    const token = (await cluster.kubectl('create', 'token', 'reader')).trim();
    const field = (path: string): Promise<string> =>
      cluster.kubectl('get', 'node', 'joined', '-o', `jsonpath={.status.${path}}`);
    const host = await field('addresses[?(@.type=="InternalIP")].address');
    const port = await field('daemonEndpoints.kubeletEndpoint.Port');
    const ca = readFileSync(cluster.pki('authority', 'ca.crt'));
    const codeOf = async (path: string, authorization: string): Promise<number | undefined> => {
      const request = get({ host, port, path, ca, agent: false, headers: { authorization } });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      response.resume();
      return response.statusCode;
    };
    expect(await codeOf('/metrics/resource', `Bearer ${token}`)).toBe(200);
    expect(await codeOf('/stats/summary', `Bearer ${token}`)).toBe(403);
    expect(await codeOf('/metrics/resource', 'Bearer invalid')).toBe(401);
  });

  it('keeps its identity after kill -9, without a token', async () => {
    await cluster.kubectl(
      'delete',
      'secret',
      '-n',
      'kube-system',
      '--field-selector=type=bootstrap.kubernetes.io/token',
    );
    await machine.kill();
    // The agent ends with its command. Until then it holds the lock on the data directory.
    await eventually(() => expect(machine.log).toContain('"stopped"'), 20_000);
    machine.start();
    await cluster.kubectl('run', 'again', '--image=web:1');
    await eventually(async () => expect(await phaseOf('again')).toBe('Running joined'), 60_000);
  });

  it('cannot join with a deleted token', async () => {
    const other = ['--node-name', 'late', '--data-dir', join(cluster.directory, 'late'), '--identity-only'];
    await expect(run(process.execPath, [nestor, ...words, ...other])).rejects.toMatchObject({ code: 1 });
    await expect(cluster.kubectl('get', 'node', 'late')).rejects.toThrow('NotFound');
  });

  it('sends its heartbeats on the bus, and is unreachable after a clean stop', async () => {
    const readLease = () => cluster.kubectl('get', 'lease', '-n', 'kube-node-lease', 'joined', '-o', 'yaml');
    await eventually(async () => expect(await readLease()).toContain('leaseDurationSeconds: 150'), 60_000);
    expect(await isReady('joined')).toBe('True');
    expect(machine.log).not.toContain('refused by NATS');
    expect(await machine.stop()).toBe(0);
    await eventually(async () => expect(await isReady('joined')).toBe('Unknown'), 40_000);
  });
});
