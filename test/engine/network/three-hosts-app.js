// Runs in the pods of three-hosts.long.ts: a server that responds with its name and the client's address, or a client.
'use strict';
const dgram = require('node:dgram');
const http = require('node:http');

const name = process.env.POD_NAME;

/** Sends requests to the URLs in turn until it is asked for the result: the number of responses, and the errors. */
let load;
function startLoad(urls) {
  const result = { responses: 0, errors: [] };
  let isStopping = false;
  const loop = async () => {
    for (let i = 0; !isStopping; i++) {
      const url = urls[i % urls.length];
      const text = await ask(url, undefined, 60_000);
      if (text.startsWith('moving-')) result.responses++;
      else result.errors.push(`${url}: ${text}`);
    }
    return result;
  };
  const running = loop();
  load = () => {
    isStopping = true;
    return running;
  };
}

function serve() {
  let requests = 0;
  const server = http.createServer((request, response) => {
    // Readiness probes go on while a pod terminates, and would keep it from ending.
    if (!request.headers['user-agent']?.startsWith('kube-probe/')) requests++;
    if (request.url.startsWith('/load/')) {
      startLoad(request.url.slice(6).split(','));
      return response.end('started');
    }
    if (request.url.startsWith('/loaded')) return load().then((result) => response.end(JSON.stringify(result)));
    if (request.url.startsWith('/bytes/')) return response.end(Buffer.alloc(Number(request.url.slice(7)), 'x'));
    let received = 0;
    request.on('data', (chunk) => (received += chunk.length));
    request.on('end', () => {
      const client = request.socket.remoteAddress.replace('::ffff:', '');
      response.end(request.method === 'POST' ? String(received) : `${name} ${client}`);
    });
  });
  server.listen(8080);
  const udp = dgram.createSocket('udp4');
  udp.on('message', (message, { address, port }) => udp.send(`${message.length} ${address}`, port, address));
  udp.bind(8080);
  // Other hosts send requests until their service proxies know that this pod ends.
  process.on('SIGTERM', () => {
    let idle = 0;
    setInterval(() => {
      idle = requests === 0 ? idle + 1 : 0;
      requests = 0;
      if (idle === 20) process.exit(0);
    }, 100);
  });
}

/** Sends a request on a new connection. Resolves to the response (its length if it is over 1,000 characters) or an error code. */
const ask = (url, body, timeout = 5000) =>
  new Promise((resolve) => {
    const request = http.request(url, { agent: false, timeout, method: body === undefined ? 'GET' : 'POST' });
    request.on('response', (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (part) => (text += part));
      response.on('error', (error) => resolve(error.code));
      response.on('end', () => resolve(text.length > 1000 ? String(text.length) : text));
    });
    request.on('timeout', () => {
      resolve('no response');
      request.destroy();
    });
    request.on('error', (error) => resolve(error.code ?? String(error)));
    request.end(body);
  });

const askUdp = (host, size) =>
  new Promise((resolve) => {
    const socket = dgram.createSocket('udp4');
    const end = (response) => {
      clearTimeout(timer);
      socket.close();
      resolve(response);
    };
    const timer = setTimeout(() => end('no response'), 2000);
    socket.on('message', (message) => end(String(message)));
    socket.on('error', (error) => end(error.code));
    socket.send(Buffer.alloc(size), 8080, host);
  });

/** `node app.js '[{"url": "http://…", "times": 3}, {"url": …, "post": 100}, {"udp": "10.244.1.2", "size": 100}]'` */
async function respond(questions) {
  const responses = [];
  for (const { url, times = 1, post, udp, size } of questions) {
    for (let i = 0; i < times; i++) {
      const body = post === undefined ? undefined : Buffer.alloc(post, 'x');
      responses.push(udp === undefined ? await ask(url, body) : await askUdp(udp, size));
    }
  }
  console.log(JSON.stringify(responses));
}

if (process.argv[2] === undefined) serve();
else void respond(JSON.parse(process.argv[2]));
