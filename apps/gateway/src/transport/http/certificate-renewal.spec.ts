import { once } from 'node:events';
import { connect, type TLSSocket } from 'node:tls';
import { apiServerRequest, createCa, issueCertificate, type KeyPair, KeyPairHolder } from '#pki';
import { type Harness, startHarness } from '../../testing/harness';

describe('renewal of the serving certificate', () => {
  let harness: Harness;
  let holder: KeyPairHolder;
  let next: KeyPair;
  const sockets: TLSSocket[] = [];

  beforeAll(async () => {
    const now = Date.now();
    const ca = await createCa('test', now);
    const request = apiServerRequest({ serviceAddress: '10.96.0.1', clusterDomain: 'cluster.local' });
    holder = new KeyPairHolder(await issueCertificate(ca, request, now));
    next = await issueCertificate(ca, request, now);
    harness = await startHarness(undefined, { tls: { ...holder.pair, clientCaPem: ca.certificatePem } });
  });
  afterAll(async () => {
    for (const socket of sockets) socket.destroy();
    await harness.stop();
  });

  const open = async (): Promise<TLSSocket> => {
    const socket = connect({ host: '127.0.0.1', port: harness.gateway.port, rejectUnauthorized: false });
    sockets.push(socket);
    await once(socket, 'secureConnect');
    return socket;
  };
  const ask = async (socket: TLSSocket): Promise<string> => {
    socket.write('GET /livez HTTP/1.1\r\nhost: x\r\n\r\n');
    return String((await once(socket, 'data'))[0]);
  };

  it('shows new connections the new certificate and keeps open ones', async () => {
    const before = await open();
    expect(await ask(before)).toContain('200 OK');
    holder.replace(next);
    const after = await open();
    expect(after.getPeerX509Certificate()?.toString()).toBe(next.certificatePem);
    expect(before.getPeerX509Certificate()?.toString()).not.toBe(next.certificatePem);
    expect(await ask(before)).toContain('200 OK');
  });
});
