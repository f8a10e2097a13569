import { once } from 'node:events';
import { connect } from 'node:tls';
import { startHarness } from '../../testing/harness';

test('a gateway with a shared port closes idle connections when it stops', async () => {
  const harness = await startHarness(undefined, { workers: 'auto' });
  const socket = connect({ host: '127.0.0.1', port: harness.gateway.port, rejectUnauthorized: false });
  await once(socket, 'secureConnect');
  socket.write('GET /livez HTTP/1.1\r\nhost: x\r\n\r\n');
  await once(socket, 'data');
  const closed = once(socket, 'close');
  await harness.stop();
  await closed;
});
