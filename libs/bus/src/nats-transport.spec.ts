import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { connect } from './nats-transport';

it('closes a connection attempt that has timed out', async () => {
  const silent = createServer().listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const closed = once(silent, 'connection').then(([socket]) => once((socket as Socket).resume(), 'close'));
  const servers = `127.0.0.1:${(silent.address() as AddressInfo).port}`;
  await expect(connect({ servers, timeout: 200, reconnect: false })).rejects.toMatchObject({ code: 'TIMEOUT' });
  await closed;
  await once(silent.close(), 'close');
});
