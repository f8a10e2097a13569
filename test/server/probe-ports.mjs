// Usage: probe-ports.mjs ADDRESS 443/tcp 53/udp …
// Prints what each port of a simulated machine gives a client without a certificate: `open` if it is public, `silent`, `refuses`, or the response.
import { createSocket } from 'node:dgram';
import net from 'node:net';
import tls from 'node:tls';

const [host, ...ports] = process.argv.slice(2);
const SILENCE_MS = 1_000;
/** A DNS query for cluster.local. */
const query = Buffer.from('00010100000100000000000007636c7573746572056c6f63616c0000060001', 'hex');
const requests = { 9345: 'POST /backup/list', 10260: 'GET /apis/metrics.k8s.io/v1beta1/nodes' };

function probeUdp(port, done) {
  createSocket('udp4', () => done('responds')).send(query, port, host);
  setTimeout(done, SILENCE_MS, 'silent');
}

function probeTcp(port, done) {
  const socket = net.connect(port, host).on('error', (error) => done(error.code));
  setTimeout(() => socket.connecting && done('silent'), SILENCE_MS);
  socket.setTimeout(20_000, () => done('hangs'));
  if ([80, 443, 6443].includes(port)) return void socket.once('connect', () => done('open'));
  // NATS greets clients in plaintext before the handshake.
  socket.once(port === 4222 ? 'data' : 'connect', () => {
    const secure = tls.connect({ socket, rejectUnauthorized: false });
    secure.write(`${requests[port] ?? 'GET /metrics'} HTTP/1.1\r\nhost: x\r\ncontent-length: 0\r\n\r\n`);
    secure.on('data', (data) => done(/^HTTP\S+ 40[13]/.test(data) ? 'refuses' : String(data)));
    secure.on('error', ({ code }) => done(/CERTIFICATE|ECONNRESET|EPIPE/.test(code) ? 'refuses' : code));
    secure.on('close', () => done('refuses'));
  });
}

const results = ports.map(async (port) => {
  const probe = port.endsWith('udp') ? probeUdp : probeTcp;
  return [port, await new Promise((resolve) => probe(parseInt(port), resolve))];
});
process.stdout.write(JSON.stringify(Object.fromEntries(await Promise.all(results))), () => process.exit());
