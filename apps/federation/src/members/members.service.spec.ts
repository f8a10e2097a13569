import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import { type AddressInfo } from 'node:net';
import { resources } from '#api';
import { type Cluster } from '#api/federation';
import { createCa, issueCertificate } from '#pki';
import { FakeCluster } from '#testing';
import { MembersService } from './members.service';

const host = '127.0.0.1';
const encoded = (text: string): string => Buffer.from(text).toString('base64');

describe('a connection to a member cluster', () => {
  let server: Server;
  let members: MembersService;
  afterEach(async () => {
    await members.onApplicationShutdown();
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  it('continues its watches with new credentials', async () => {
    const ca = await createCa('member', Date.now());
    const request = { commonName: 'member', ipAddresses: [host], usages: ['server' as const] };
    const { certificatePem: cert, keyPem: key } = await issueCertificate(ca, request, Date.now());
    // Reports the token of the watch as the name of a changed object.
    server = createServer({ cert, key }, ({ headers }, response) => {
      const name = headers.authorization?.replace('Bearer ', '');
      response.write(`${JSON.stringify({ type: 'ADDED', object: { metadata: { name } } })}\n`);
    }).listen(0, host);
    await once(server, 'listening');

    const control = new FakeCluster();
    const secretRef = { namespace: 'nestor-federation', name: 'east' };
    const data = { caBundle: encoded(ca.certificatePem), token: encoded('old') };
    await control.client.create(resources.secrets, { metadata: secretRef, data });
    const apiEndpoint = `https://${host}:${(server.address() as AddressInfo).port}`;
    const cluster: Cluster = { metadata: { name: 'east' }, spec: { syncMode: 'Push', apiEndpoint, secretRef } };
    members = new MembersService(control.dependencies());

    let onName: (name: string) => void = () => undefined;
    const nextName = () => new Promise<string>((resolve) => (onName = resolve));
    const first = nextName();
    (await members.connect(cluster)).follow(resources.pods, ({ name }) => onName(name));
    expect(await first).toBe('old');
    await control.client.patch(resources.secrets, secretRef, 'merge', { data: { token: encoded('new') } });
    const second = nextName();
    await members.reconnect(cluster);
    expect(await second).toBe('new');
  });
});
