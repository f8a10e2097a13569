import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, HttpConnection, inClusterAccess } from '#client';
import { kubeconfig } from '#pki';
import { renewCertificates } from '../webhooks/certificates';
import { optionsFrom } from './run-operator';

const directory = mkdtempSync(join(tmpdir(), 'nestor-connect-'));
const write = (name: string, text: string): void => writeFileSync(join(directory, name), text);
const call = { method: 'GET', path: '/version' } as const;
const server = createServer((request, response) => {
  response.writeHead(request.headers.authorization === 'Bearer new' ? 200 : 401).end();
});
let caPem: string;
let port: number;

beforeAll(async () => {
  const { ca, serving } = await renewCertificates({}, { ipAddresses: ['127.0.0.1'] }, Date.now());
  server.setSecureContext({ cert: serving.certificatePem, key: serving.keyPem });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  caPem = ca.certificatePem;
  ({ port } = server.address() as AddressInfo);
});

afterAll(() => {
  server.close();
  rmSync(directory, { recursive: true });
});

test("uses a pod's token as soon as it is replaced", async () => {
  for (const [name, text] of Object.entries({ 'ca.crt': caPem, namespace: 'shop', token: 'old' })) write(name, text);
  const env = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(port) };
  const connection = new HttpConnection({ ...inClusterAccess(env, directory), userAgent: 'test' });
  expect((await connection.call(call)).status).toBe(401);
  write('token', 'new');
  expect((await connection.call(call)).status).toBe(200);
  await connection.close();
});

test('loads the kubeconfig again when its token is refused', async () => {
  const withToken = (token: string) =>
    kubeconfig({ server: `https://127.0.0.1:${port}`, caPem, credentials: { token } });
  write('config', withToken('old'));
  const connection = await connect({ kubeconfig: join(directory, 'config') });
  write('config', withToken('new'));
  expect((await connection.call(call)).status).toBe(200);
  await connection.close();
});

test('names an invalid variable', () => {
  expect(() => optionsFrom({ HEALTH_PORT: '80a' }, [])).toThrow('HEALTH_PORT must be a port');
  expect(() => optionsFrom({ LEADER_ELECTION: 'no' }, [])).toThrow('LEADER_ELECTION must be one of true, false');
});
