import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { healthPorts } from '#cluster';
import { checkHealth } from './process-group';

const ports: Record<string, number> = healthPorts;

it.each([
  ['ignores a single failure', 1, undefined],
  ['reports a lasting failure', Infinity, 'its health check responds with 500'],
])("%s of nats-server's health check", async (_name, failures, problem) => {
  let requests = 0;
  const server = createServer((_, response) => response.writeHead(requests++ < failures ? 500 : 200).end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const port = jest.replaceProperty(ports, 'nats', (server.address() as AddressInfo).port);
  try {
    expect(await checkHealth('nats')).toBe(problem);
  } finally {
    port.restore();
    server.close();
  }
});
