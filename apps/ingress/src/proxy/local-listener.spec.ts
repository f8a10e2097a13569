import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { systemClock } from '#machinery';
import { createCa } from '#pki';
import { loopback } from '../testing/proxy-lab';
import { Deadlines } from './deadlines';
import { LocalListener } from './local-listener';
import { rethrow } from '../testing/proxy-lab';

it('closes TLS connections whose clients have gone without a request', async () => {
  const certificate = { hosts: ['*'], ...(await createCa('a.com', Date.now())) };
  let onSecured: ((socket: Socket | TLSSocket) => void) | undefined;
  const secured = new Promise<Socket | TLSSocket>((resolve) => (onSecured = resolve));
  const listener = new LocalListener(
    { port: 443, hosts: [], certificates: [certificate] },
    {
      fallback: undefined,
      onError: rethrow,
      deadlines: new Deadlines(systemClock, rethrow),
      streamRoute: () => undefined,
      forwardStream: () => undefined,
      onConnection: (socket) => onSecured?.(socket),
    },
  );
  // As the server of a port.
  const server = createServer({ allowHalfOpen: true }).listen(0, loopback);
  await once(server, 'listening');
  const accepted = once(server, 'connection') as Promise<[Socket]>;
  const { port } = server.address() as AddressInfo;
  const client = connect({ host: loopback, port, servername: 'a.com', rejectUnauthorized: false });
  const connected = once(client, 'secureConnect');
  const [socket] = await accepted;
  const closed = once(socket, 'close');
  listener.accept(socket);
  (await secured).resume().on('error', () => undefined);
  await connected;
  client.destroy();
  await closed;
  await new Promise((resolve) => server.close(resolve));
});
