import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { callReceiver } from './receiver';

it('signs in with the user in the URL, and reports a refusal without the URL', async () => {
  const server = createServer(({ headers, url }, response) =>
    response.writeHead(headers.authorization === `Basic ${btoa('ann:p@ss')}` ? 200 : 401).end(url),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const target = `127.0.0.1:${(server.address() as AddressInfo).port}/secret`;
  try {
    await callReceiver(new URL(`http://ann:p%40ss@${target}`), {});
    await expect(callReceiver(new URL(`http://${target}`), {})).rejects.toThrow(
      /^the receiver responds with status 401$/,
    );
  } finally {
    server.close();
  }
});
