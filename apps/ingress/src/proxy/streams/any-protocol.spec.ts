import { createSocket, type Socket as DatagramSocket } from 'node:dgram';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { createCa } from '#pki';
import { FakeClock } from '#testing';
import { limits, loopback, ProxyLab, route } from '../../testing/proxy-lab';

describe('data of any protocol', () => {
  let lab: ProxyLab;
  let backend: Server;
  let endpoint: { address: string; port: number };

  beforeEach(async () => {
    lab = new ProxyLab();
    backend = createServer((socket) => socket.pipe(socket)).listen(0, loopback);
    await once(backend, 'listening');
    endpoint = { address: loopback, port: (backend.address() as AddressInfo).port };
  });
  afterEach(async () => {
    await lab.stop();
    await new Promise((resolve) => backend.close(resolve));
  });

  it('is forwarded from a TCP port', async () => {
    const connections = { owner: 'default/db', limits, backends: [{ name: 'main', weight: 1 }] };
    await lab.plane.apply({
      listeners: [{ port: 80, hosts: [], connections }],
      backends: { main: { protocol: 'http', endpoints: [endpoint] } },
    });
    const socket = connect({ host: loopback, port: lab.port });
    // Servers of some protocols send the first message, so the connection must not wait for the client.
    socket.write('hello');
    expect(String((await once(socket, 'data'))[0])).toBe('hello');
    socket.destroy();
  });

  it('may pause for ten minutes, as connections of database clients do', async () => {
    const clock = new FakeClock();
    const idle = new ProxyLab({}, clock);
    const connections = { owner: 'default/db', limits, backends: [{ name: 'main', weight: 1 }] };
    await idle.plane.apply({
      listeners: [{ port: 80, hosts: [], connections }],
      backends: { main: { protocol: 'http', endpoints: [endpoint] } },
    });
    const socket = connect({ host: loopback, port: idle.port });
    for (const text of ['first', 'second']) {
      socket.write(text);
      expect(String((await once(socket, 'data'))[0])).toBe(text);
      await clock.advance(599_000);
    }
    const closed = once(socket, 'close');
    await clock.advance(1_000);
    await closed;
    await idle.stop();
  });

  it('is decrypted for a TLSRoute whose port ends TLS', async () => {
    const streams = [{ name: 'db.example.com', terminatesTls: true, routes: [route('/')] }];
    const own = await createCa('ingress', Date.now());
    await lab.plane.apply({
      listeners: [{ port: 443, hosts: [], streams, certificates: [{ hosts: ['db.example.com'], ...own }] }],
      backends: { main: { protocol: 'http', endpoints: [endpoint] } },
    });
    const socket = connectTls({
      host: loopback,
      port: lab.plane.portOf(443),
      servername: 'db.example.com',
      rejectUnauthorized: false,
    });
    socket.write('hello');
    expect(String((await once(socket, 'data'))[0])).toBe('hello');
    expect(socket.getPeerCertificate().subject.CN).toBe('ingress');
    socket.destroy();
  });
});

describe('datagrams', () => {
  const sockets: DatagramSocket[] = [];
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.close();
  });

  async function open(): Promise<DatagramSocket> {
    const socket = createSocket('udp4');
    sockets.push(socket);
    socket.bind(0, loopback);
    await once(socket, 'listening');
    return socket;
  }

  it('reach one endpoint for each client, and its responses reach the client', async () => {
    const lab = new ProxyLab();
    const backends = await Promise.all(
      ['a', 'b'].map(async (name) => {
        const socket = await open();
        socket.on('message', (data, from) => socket.send(`${name} ${String(data)}`, from.port, from.address));
        return { address: loopback, port: socket.address().port };
      }),
    );
    // A free port: the listener needs a known one.
    const probe = await open();
    const { port } = probe.address();
    sockets.splice(sockets.indexOf(probe), 1);
    await new Promise<void>((resolve) => probe.close(resolve));
    const failed = await lab.plane.apply({
      listeners: [],
      datagramListeners: [{ port, route: { owner: 'default/dns', limits, backends: [{ name: 'dns', weight: 1 }] } }],
      backends: { dns: { protocol: 'http', endpoints: backends } },
    });
    expect([...failed]).toEqual([]);
    const responses: string[][] = [];
    for (const client of [await open(), await open()]) {
      const own: string[] = [];
      for (const text of ['1', '2']) {
        client.send(text, port, loopback);
        own.push(String((await once(client, 'message'))[0]));
      }
      responses.push(own);
    }
    expect(responses).toEqual([
      ['a 1', 'a 2'],
      ['b 1', 'b 2'],
    ]);
    await lab.stop();
  });

  it('leave the port to others when it is in use', async () => {
    const lab = new ProxyLab();
    const { port } = (await open()).address();
    const route = { owner: 'default/dns', limits, backends: [] };
    const failed = await lab.plane.apply({ listeners: [], datagramListeners: [{ port, route }], backends: {} });
    expect([...failed.keys()]).toEqual([`${port}/udp`]);
    await lab.stop();
  });
});
