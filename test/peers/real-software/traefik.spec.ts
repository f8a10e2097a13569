/** @needs root traefik */
import { execFile, execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cp, mkdtemp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { promisify } from 'node:util';
import { type ConfigMap, type Ingress, type Secret } from '#api';
import { eventually } from '../../tools/eventually';
import { KubernetesApi } from '../../tools/kubernetes-api';
import { helmPath } from '../../tools/kubernetes-clients';
import { NestorCluster } from '../../tools/nestor';
import { Traffic } from '../../tools/traffic';
import { importImage } from './local-image';

const run = promisify(execFile);
const MIB = 1 << 20;
const CORE = '/api/v1/namespaces/default';
const INGRESSES = '/apis/networking.k8s.io/v1/namespaces/default/ingresses';
const url = 'http://127.0.0.1:30180';
/** Helm encodes the files of a chart with base64, compresses them, and encodes them again. This many random bytes nearly fill a Secret. */
const BALLAST_BYTES = 720_000;
/** From empty to the limit, and around each power of two, where buffers grow. */
const sizes = [0, MIB - 100, ...[7, 12, 14, 16, 18, 19].flatMap((power) => [2 ** power - 1, 2 ** power + 1])];

describe('Traefik from a Helm chart whose release is nearly 1 MiB', () => {
  const cluster = new NestorCluster({ runtime: 'native' }, 'v36');
  let scratch: string;
  let api: KubernetesApi;

  const helm = async (command: string): Promise<string> => {
    const env = { ...process.env, KUBECONFIG: cluster.kubeconfig, HOME: scratch };
    return (await run(await helmPath(), command.split(' '), { env, cwd: scratch })).stdout;
  };
  const traefikArguments = (): Promise<string> =>
    cluster.kubectl('get', 'deployment/traefik', '-o', 'jsonpath={.spec.template.spec.containers[0].args}');
  const servesHello = (): Promise<void> =>
    eventually(async () => expect(await (await fetch(url)).text()).toContain('Hello from Nestor'), 60_000);

  /** Stores a new certificate for shop.example, and waits until Traefik serves it. This shows that its watch of Secrets works. */
  const rotateCertificate = async (commonName: string): Promise<void> => {
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt -subj /CN=${commonName}`;
    await run('openssl', [...request.split(' '), '-addext', 'subjectAltName=DNS:shop.example'], { cwd: scratch });
    const [crt, key] = await Promise.all(['tls.crt', 'tls.key'].map((name) => readFile(join(scratch, name), 'base64')));
    await api.must('PATCH', `${CORE}/secrets/shop`, { data: { 'tls.crt': crt, 'tls.key': key } });
    await eventually(async () => {
      const socket = connect({
        host: '127.0.0.1',
        port: 30_443,
        servername: 'shop.example',
        rejectUnauthorized: false,
      });
      await once(socket, 'secureConnect');
      const { subject } = socket.getPeerCertificate();
      socket.destroy();
      expect(subject.CN).toBe(commonName);
    });
  };

  beforeAll(async () => {
    scratch = await mkdtemp(join(tmpdir(), 'nestor-traefik-'));
    await cp(join(__dirname, 'traefik-chart'), join(scratch, 'chart'), { recursive: true });
    await writeFile(join(scratch, 'chart/ballast.bin'), randomBytes(BALLAST_BYTES));
    await cluster.up();
    api = await KubernetesApi.connect(cluster);
    const program = await realpath(execFileSync('which', ['traefik'], { encoding: 'utf8' }).trim());
    await importImage(cluster, { name: 'local.test/traefik:1', program });
    await cluster.kubectl('apply', '-f', join(__dirname, '../../../examples/hello'));
  });
  afterAll(async () => {
    api?.close();
    await cluster.purge();
    await rm(scratch, { recursive: true });
  });

  it('is installed', async () => {
    expect(await helm('install edge ./chart --wait --timeout 180s')).toContain('STATUS: deployed');
    const { data } = await api.must<Secret>('GET', `${CORE}/secrets/sh.helm.release.v1.edge.v1`);
    expect(Buffer.from(data?.['release'] ?? '', 'base64').length).toBeGreaterThan(0.9 * MIB);
  });

  it('serves an Ingress, and writes its status', async () => {
    await api.must('POST', `${CORE}/secrets`, { metadata: { name: 'shop' } });
    const backend = { service: { name: 'hello', port: { number: 80 } } };
    const spec = {
      ingressClassName: 'traefik',
      tls: [{ hosts: ['shop.example'], secretName: 'shop' }],
      rules: [{ http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } }],
    };
    await api.must('POST', INGRESSES, { metadata: { name: 'shop' }, spec });
    await cluster.kubectl('rollout', 'status', 'deployment/hello', '--timeout=120s');
    await servesHello();
    await rotateCertificate('first');
    await eventually(async () => {
      const { status } = await api.must<Ingress>('GET', `${INGRESSES}/shop`);
      expect(status?.loadBalancer?.ingress).toEqual([{ hostname: 'traefik.example' }]);
    });
  });

  it('keeps serving and watching while Secrets and ConfigMaps of all sizes change', async () => {
    const traffic = new Traffic(url);
    try {
      for (const plural of ['secrets', 'configmaps']) {
        await api.must('POST', `${CORE}/${plural}`, { metadata: { name: 'changing' } });
        for (const size of sizes) {
          const value = randomBytes(size).toString('base64');
          const patch: Secret | ConfigMap = plural === 'secrets' ? { data: { value } } : { binaryData: { value } };
          await api.must('PATCH', `${CORE}/${plural}/changing`, patch);
        }
      }
      await rotateCertificate('second');
    } finally {
      expect((await traffic.stop()).failures).toEqual([]);
    }
    // client-go would hide a broken watch by listing again, but logs it.
    expect(await cluster.kubectl('logs', 'deployment/traefik')).not.toMatch(/reflector\.go|streamwatcher\.go/);
    expect(await cluster.kubectl('get', '--raw', '/readyz')).toBe('ok');
  });

  it('is upgraded and rolled back', async () => {
    await helm('upgrade edge ./chart --set accessLog=true --wait --timeout 180s');
    expect(await traefikArguments()).toContain('--accessLog=true');
    await helm('rollback edge 1 --wait --timeout 180s');
    expect(await traefikArguments()).toContain('--accessLog=false');
    expect(await helm('history edge')).toMatch(/3\s.*deployed\s.*Rollback to 1/);
    await servesHello();
  });

  it('is removed', async () => {
    await helm('uninstall edge --wait --timeout 180s');
    expect(await helm('list --all-namespaces --short')).toBe('');
    expect(await cluster.kubectl('get', 'secrets', '-l', 'owner=helm', '-o', 'name')).toBe('');
    await eventually(async () =>
      expect(await cluster.kubectl('get', 'pods', '-l', 'app=traefik', '-o', 'name')).toBe(''),
    );
  });
});
