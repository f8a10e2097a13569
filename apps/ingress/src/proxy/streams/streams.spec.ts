import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { connect as connectTls, createServer as createTlsServer, type Server, type TLSSocket } from 'node:tls';
import { createCa } from '#pki';
import { type Endpoint, type Listener } from '../../table/routing-table';
import { loopback, ProxyLab, route } from '../../testing/proxy-lab';
import { readServerName } from './client-hello';

/** The first bytes of a TLS connection, with the server name if there is one. */
async function clientHello(servername?: string): Promise<Buffer> {
  const server = createServer().listen(0, loopback);
  await once(server, 'listening');
  const accepted = once(server, 'connection');
  const client = connectTls({
    host: loopback,
    port: (server.address() as AddressInfo).port,
    ...(servername === undefined ? {} : { servername }),
  });
  client.on('error', () => client.destroy());
  const [socket] = (await accepted) as [TLSSocket];
  const [hello] = (await once(socket, 'data')) as [Buffer];
  socket.destroy();
  client.destroy();
  server.close();
  return hello;
}

describe('the name in a ClientHello', () => {
  it('is found as soon as all of it has arrived, also from several records', async () => {
    const hello = await clientHello('Shop.example.com');
    expect(readServerName(hello)).toEqual({ name: 'shop.example.com' });
    for (const length of [0, 1, 5, 8, 43, hello.length - 1])
      expect(readServerName(hello.subarray(0, length))).toBe('incomplete');
    const record = (data: Buffer): Buffer => {
      const head = Buffer.from([22, 3, 1, 0, 0]);
      head.writeUInt16BE(data.length, 3);
      return Buffer.concat([head, data]);
    };
    const [message, middle] = [hello.subarray(5), 60];
    const split = Buffer.concat([record(message.subarray(0, middle)), record(message.subarray(middle))]);
    expect(readServerName(split)).toEqual({ name: 'shop.example.com' });
    expect(readServerName(await clientHello())).toEqual({ name: undefined });
  });

  it('is not looked for in anything else', async () => {
    expect(readServerName(Buffer.from('GET / HTTP/1.1\r\n\r\n'))).toBe('invalid');
    const hello = Buffer.from(await clientHello('a.com'));
    hello[43] = 255;
    expect(readServerName(hello)).toBe('invalid');
    const emptyRecord = Buffer.from([22, 3, 1, 0, 0]);
    expect(readServerName(emptyRecord)).toBe('invalid');
    const tinyRecords = [...(await clientHello('a.com'))].map((byte) => Buffer.from([22, 3, 1, 0, 1, byte]));
    expect(readServerName(Buffer.concat(tinyRecords.slice(5, 105)))).toBe('invalid');
  });
});

describe('TLS connections for a backend', () => {
  let lab: ProxyLab;
  let backend: Server;
  let endpoint: Endpoint;

  beforeEach(async () => {
    lab = new ProxyLab();
    const { certificatePem: cert, keyPem: key } = await createCa('backend', Date.now());
    backend = createTlsServer({ cert, key }, (socket) => socket.pipe(socket)).listen(0, loopback);
    await once(backend, 'listening');
    endpoint = { address: loopback, port: (backend.address() as AddressInfo).port };
  });
  afterEach(async () => {
    await lab.stop();
    await new Promise((resolve) => backend.close(resolve));
  });

  async function serve(listener: Partial<Listener>): Promise<void> {
    const streams = [{ name: '*.a.com', matchesSubdomains: true, routes: [route('/')] }];
    await lab.plane.apply({
      listeners: [{ port: 443, hosts: [], streams, ...listener }],
      backends: { main: { protocol: 'http', endpoints: [endpoint] } },
    });
  }
  async function dial(servername: string): Promise<TLSSocket> {
    const socket = connectTls({ host: loopback, port: lab.plane.portOf(443), servername, rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    return socket;
  }

  it('are forwarded as they are, beside hosts that the ingress serves itself', async () => {
    const own = await createCa('ingress', Date.now());
    const hosts = [{ name: 'own.a.com', routes: [route('/', { redirect: { status: 302, url: 'http://b.com' } })] }];
    await serve({ hosts, certificates: [{ hosts: ['*'], ...own }] });
    const socket = await dial('x.y.a.com');
    expect(socket.getPeerCertificate().subject.CN).toBe('backend');
    socket.write('hello');
    expect(String((await once(socket, 'data'))[0])).toBe('hello');
    socket.end();
    await once(socket, 'close');
    const other = await dial('own.a.com');
    expect(other.getPeerCertificate().subject.CN).toBe('ingress');
    other.write('GET / HTTP/1.1\r\nHost: own.a.com\r\nConnection: close\r\n\r\n');
    expect(String((await once(other, 'data'))[0])).toContain('HTTP/1.1 302');
    other.destroy();
  });

  it('are refused for other names if the port serves nothing else', async () => {
    await serve({});
    await expect(dial('b.com')).rejects.toThrow(/socket disconnected before secure TLS|ECONNRESET/);
    const plain = connect({ host: loopback, port: lab.plane.portOf(443) ?? 0 }).on('error', () => undefined);
    plain.write('GET / HTTP/1.1\r\n\r\n');
    await once(plain, 'close');
  });
});
