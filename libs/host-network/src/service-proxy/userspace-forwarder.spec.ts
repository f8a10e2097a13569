import dgram from 'node:dgram';
import { once } from 'node:events';
import net from 'node:net';
import { type Backend, type RuleSet, type ServicePortRule } from '#network';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { UserspaceForwarder } from './userspace-forwarder';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0).reverse()) cleanup();
});

function port(of: net.Server | dgram.Socket): number {
  const address = of.address();
  if (address === null || typeof address === 'string') throw new Error('not listening');
  return address.port;
}

/** A server that responds with its name and the received data. */
async function backend(name: string): Promise<Backend> {
  const server = net.createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (data: Buffer) => socket.write(`${name}:${data.toString()}`));
    socket.on('end', () => socket.end(`${name}:end`));
    cleanups.push(() => socket.destroy());
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(() => server.close());
  return { ip: '127.0.0.1', port: port(server) };
}

/** A port without a listener. */
async function freePort(): Promise<number> {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const number = port(server);
  server.close();
  await once(server, 'close');
  return number;
}

function rules(nodePort: number, backends: Backend[], change: Partial<ServicePortRule> = {}): RuleSet {
  const all = backends.length === 0 ? ({ kind: 'reject' } as const) : ({ kind: 'balance', backends } as const);
  const name = 'default/web/tcp/';
  const flowEndpoints = backends;
  const rule: ServicePortRule = {
    ...{ name, protocol: 'tcp', port: 80, clusterIp: '10.96.0.50', externalIps: [], nodePort, internal: all },
    ...{ external: all, cluster: all, flowEndpoints, keepsExternalSource: false },
    ...change,
  };
  return { rules: [rule] };
}

function start(random: () => number = () => 0.5): UserspaceForwarder {
  const options = { addresses: ['127.0.0.1'], clock: new FakeClock(), random, logger: silentLogger() };
  const forwarder = new UserspaceForwarder(options);
  cleanups.push(() => forwarder.stop());
  return forwarder;
}

async function connect(to: number): Promise<net.Socket> {
  const socket = net.connect({ host: '127.0.0.1', port: to, allowHalfOpen: true });
  cleanups.push(() => socket.destroy());
  await once(socket, 'connect');
  return socket;
}

async function ask(socket: net.Socket, question: string): Promise<string> {
  socket.write(question);
  const [response] = (await once(socket, 'data')) as [Buffer];
  return response.toString();
}

test('forwards data and half-closes in both directions', async () => {
  const nodePort = await freePort();
  expect(await start().update(rules(nodePort, [await backend('a')]))).toEqual([]);
  const socket = await connect(nodePort);
  expect(await ask(socket, 'hello')).toBe('a:hello');
  socket.end();
  const [last] = (await once(socket, 'data')) as [Buffer];
  expect(last.toString()).toBe('a:end');
  await once(socket, 'end');
});

test('balances connections over the endpoints', async () => {
  const nodePort = await freePort();
  let n = 0;
  await start(() => (n++ % 2) / 2).update(rules(nodePort, [await backend('a'), await backend('b')]));
  const responses = [];
  for (let i = 0; i < 4; i++) responses.push(await ask(await connect(nodePort), '?'));
  expect(new Set(responses)).toEqual(new Set(['a:?', 'b:?']));
});

test('tries the next endpoint when one refuses', async () => {
  const nodePort = await freePort();
  const dead = { ip: '127.0.0.1', port: await freePort() };
  const alive = await backend('alive');
  await start(() => 0).update(rules(nodePort, [alive, dead]));
  for (let i = 0; i < 4; i++) expect(await ask(await connect(nodePort), '?')).toBe('alive:?');
});

test('resets a client when all endpoints refuse', async () => {
  const nodePort = await freePort();
  await start().update(rules(nodePort, [{ ip: '127.0.0.1', port: await freePort() }]));
  const socket = await connect(nodePort);
  const [error] = (await once(socket, 'error')) as [NodeJS.ErrnoException];
  expect(error.code).toBe('ECONNRESET');
});

test('keeps connections open when their endpoint or port is removed', async () => {
  const nodePort = await freePort();
  const forwarder = start();
  await forwarder.update(rules(nodePort, [await backend('a')]));
  const socket = await connect(nodePort);
  expect(await ask(socket, '1')).toBe('a:1');
  await forwarder.update(rules(nodePort, [await backend('b')]));
  expect(await ask(socket, '2')).toBe('a:2');
  expect(await ask(await connect(nodePort), '3')).toBe('b:3');
  await forwarder.update(rules(nodePort, []));
  expect(await ask(socket, '4')).toBe('a:4');
  await expect(connect(nodePort)).rejects.toThrow('ECONNREFUSED');
});

test('session affinity keeps a client on its endpoint', async () => {
  const nodePort = await freePort();
  let n = 0;
  const forwarder = start(() => (n++ % 2) / 2);
  await forwarder.update(rules(nodePort, [await backend('a'), await backend('b')], { affinitySeconds: 60 }));
  const first = await ask(await connect(nodePort), '?');
  for (let i = 0; i < 4; i++) expect(await ask(await connect(nodePort), '?')).toBe(first);
});

test('returns ports in use by others, and opens them when they are free', async () => {
  const squatter = net.createServer().listen(0, '127.0.0.1');
  await once(squatter, 'listening');
  const nodePort = port(squatter);
  const forwarder = start();
  const wanted = rules(nodePort, [await backend('a')]);
  expect(await forwarder.update(wanted)).toEqual([`tcp/${nodePort}`]);
  squatter.close();
  await once(squatter, 'close');
  expect(await forwarder.update(wanted)).toEqual([]);
  expect(await ask(await connect(nodePort), '?')).toBe('a:?');
});

test('stop closes listeners and connections', async () => {
  const nodePort = await freePort();
  const forwarder = start();
  await forwarder.update(rules(nodePort, [await backend('a')]));
  const socket = await connect(nodePort);
  await ask(socket, '?');
  const closed = once(socket, 'close');
  socket.on('error', () => undefined);
  socket.on('end', () => socket.destroy());
  forwarder.stop();
  await closed;
  await expect(connect(nodePort)).rejects.toThrow('ECONNREFUSED');
});

test('forwards datagrams and returns the responses', async () => {
  const server = dgram.createSocket('udp4');
  server.on('message', (message, from) => server.send(`echo:${message.toString()}`, from.port, from.address));
  server.bind(0, '127.0.0.1');
  await once(server, 'listening');
  cleanups.push(() => server.close());
  const nodePort = await freePort();
  const forwarder = start();
  await forwarder.update(rules(nodePort, [{ ip: '127.0.0.1', port: port(server) }], { protocol: 'udp' }));
  const client = dgram.createSocket('udp4');
  cleanups.push(() => client.close());
  for (const text of ['one', 'two']) {
    client.send(text, nodePort, '127.0.0.1');
    const [response] = (await once(client, 'message')) as [Buffer];
    expect(response.toString()).toBe(`echo:${text}`);
  }
  await forwarder.update(rules(nodePort, []));
});

test('moves a UDP client when its endpoint is removed', async () => {
  const servers: Backend[] = [];
  for (const address of ['127.0.0.1', '127.0.0.2']) {
    const server = dgram.createSocket('udp4');
    server.on('message', (_, from) => server.send(address, from.port, from.address));
    server.bind(0, address);
    await once(server, 'listening');
    cleanups.push(() => server.close());
    servers.push({ ip: address, port: port(server) });
  }
  const nodePort = await freePort();
  const forwarder = start();
  const client = dgram.createSocket('udp4');
  cleanups.push(() => client.close());
  for (const server of servers) {
    await forwarder.update(rules(nodePort, [server], { protocol: 'udp' }));
    client.send('?', nodePort, '127.0.0.1');
    const [response] = (await once(client, 'message')) as [Buffer];
    expect(response.toString()).toBe(server.ip);
  }
  await forwarder.update(rules(nodePort, []));
});

test('serves cluster IPs on the port of the Service, with session affinity', async () => {
  const [one, other] = [await backend('a'), await backend('b')];
  let last = 0;
  const forwarder = new UserspaceForwarder({
    addresses: ['127.0.0.1'],
    forwardsClusterIps: true,
    clock: new FakeClock(),
    random: () => (last = (last + 0.37) % 1),
    logger: silentLogger(),
  });
  cleanups.push(() => forwarder.stop());
  const [servicePort, nodePort] = [await freePort(), await freePort()];
  const change = { clusterIp: '127.0.5.9', port: servicePort, affinitySeconds: 60 };
  expect(await forwarder.update(rules(nodePort, [one, other], change))).toEqual([]);
  const responseTo = async (client: string): Promise<string> => {
    const socket = net.connect({ host: '127.0.5.9', port: servicePort, localAddress: client });
    socket.write('x');
    const [response] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();
    return response.toString();
  };
  for (const client of ['127.0.0.2', '127.0.0.3', '127.0.0.4', '127.0.0.5']) {
    const first = await responseTo(client);
    expect([await responseTo(client), await responseTo(client)]).toEqual([first, first]);
  }
  await forwarder.update({ rules: [] });
  await expect(responseTo('127.0.0.2')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});
