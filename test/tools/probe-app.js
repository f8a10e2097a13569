// Runs in the pods of the Service tests: a server that responds with its name, and a client that the test controls.
'use strict';
const dgram = require('node:dgram');
const dns = require('node:dns');
const http = require('node:http');
const net = require('node:net');

const port = Number(process.env.PORT ?? 8080);
const name = process.env.POD_NAME;
let isReady = process.env.READY !== 'no';
let isDraining = false;
let load;

const get = (url, agent = false) =>
  new Promise((resolve) => {
    const request = http.get(url, { agent, timeout: 3000 }, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part) => (text += part));
      response.on('error', (error) => resolve(error.code));
      response.on('end', () => resolve(text));
    });
    request.on('timeout', () => {
      resolve('no response');
      request.destroy();
    });
    request.on('error', (error) => resolve(error.code ?? String(error)));
  });

const udp = ({ host, port: to }) =>
  new Promise((resolve) => {
    const socket = dgram.createSocket('udp4');
    const end = (response) => {
      clearTimeout(timer);
      socket.removeAllListeners();
      socket.on('error', () => {});
      socket.close();
      resolve(response);
    };
    const timer = setTimeout(() => end('no response'), 2000);
    socket.on('message', (message) => end(String(message)));
    socket.on('error', (error) => end(error.code));
    socket.connect(to, host, (error) => (error ? end(error.code) : socket.send('?')));
  });

/** Queries A records over TCP. `last` is the last four bytes of the response: the address, if there is one record. */
const dnsOverTcp = ({ name: question, server }) =>
  new Promise((resolve) => {
    const labels = question.split('.').map((label) => `${String.fromCharCode(label.length)}${label}`);
    const query = Buffer.concat([
      Buffer.from([0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0]),
      Buffer.from(`${labels.join('')}\0`, 'latin1'),
      Buffer.from([0, 1, 0, 1]),
    ]);
    const socket = net.connect(53, server, () => socket.write(Buffer.concat([Buffer.from([0, query.length]), query])));
    let data = Buffer.alloc(0);
    socket.on('data', (part) => {
      data = Buffer.concat([data, part]);
      if (data.length < 2 || data.length < data.readUInt16BE(0) + 2) return;
      socket.destroy();
      resolve({ rcode: data[5] & 15, count: data.readUInt16BE(8), last: [...data.subarray(-4)].join('.') });
    });
    socket.on('error', (error) => resolve({ error: error.code }));
  });

const resolver = (method) => (question) =>
  dns.promises[method](question).then(
    (response) => response,
    (error) => error.code,
  );

/** Sends requests continuously on `clients` concurrent connections until `stop` is called. */
const startLoad = ({ url, clients, keepAlive }) => {
  const agent = keepAlive ? new http.Agent({ keepAlive: true, maxSockets: clients }) : false;
  const result = { responses: 0, by: {}, failures: [] };
  let isStopping = false;
  const loop = async () => {
    while (!isStopping) {
      const response = await get(url, agent);
      const [who, , end] = response.split(' ');
      if (end !== 'end') result.failures.push(response);
      result.responses++;
      result.by[who] = (result.by[who] ?? 0) + 1;
    }
  };
  const loops = Promise.all(Array.from({ length: clients }, loop));
  const stop = async () => {
    isStopping = true;
    await loops;
    if (agent) agent.destroy();
    return result;
  };
  return { result, stop };
};

const tasks = {
  get: async ({ url, times = 1 }) => {
    const responses = [];
    for (let i = 0; i < times; i++) responses.push(await get(url));
    return responses;
  },
  udp,
  dnsOverTcp,
  lookup: (question) =>
    dns.promises.lookup(question, { family: 4 }).then(
      ({ address }) => address,
      (error) => error.code,
    ),
  resolve4: resolver('resolve4'),
  resolve6: resolver('resolve6'),
  resolveSrv: resolver('resolveSrv'),
  resolveCname: resolver('resolveCname'),
  reverse: resolver('reverse'),
  setReady: (value) => (isReady = value),
  startLoad: (options) => {
    load = startLoad(options);
  },
  loadSoFar: () => load.result,
  stopLoad: () => load.stop(),
};

/** The client's address. Sockets for both IP families have a prefix before IPv4 addresses. */
const clientOf = ({ socket }) => socket.remoteAddress.replace(/^::ffff:/, '');

const server = http.createServer(async (request, response) => {
  // Make keep-alive clients reconnect, so that they reach another pod.
  if (isDraining) response.setHeader('connection', 'close');
  if (request.url === '/ready') return response.writeHead(isReady ? 200 : 503).end();
  if (request.method !== 'POST') return response.end(`${name} ${clientOf(request)} end`);
  let body = '';
  for await (const part of request) body += part;
  const { task, options } = JSON.parse(body);
  response.end(JSON.stringify((await tasks[task](options)) ?? null));
});
server.keepAliveTimeout = 60_000;

server.listen(port, () => {
  const socket = dgram.createSocket('udp4');
  socket.on('message', (message, from) => socket.send(`${name} ${from.address}`, from.port, from.address));
  socket.bind(port, '0.0.0.0');
});

process.on('SIGTERM', () => {
  isDraining = true;
  let idle = 0;
  const look = (error, count) => {
    idle = error || count > 0 ? 0 : idle + 1;
    // Exit after two idle checks, because a connection may still be waiting to be accepted.
    if (idle === 2) process.exit(0);
  };
  setInterval(() => server.getConnections(look), 100);
});
