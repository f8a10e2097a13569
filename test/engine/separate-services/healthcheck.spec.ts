import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { type AddressInfo } from 'node:net';
import { join } from 'node:path';

const program = join(__dirname, '../../../deploy/bin/healthcheck');

/** Runs the health check against a server with this handler, or against a closed port. */
async function check(handler?: RequestListener): Promise<{ exitCode: unknown; output: string }> {
  const server = createServer(handler).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const env = { HEALTH_ADDRESS: `127.0.0.1:${(server.address() as AddressInfo).port}` };
  if (handler === undefined) await once(server.close(), 'close');
  try {
    return await new Promise((resolve) => {
      execFile(program, { env }, (error, stdout, stderr) =>
        resolve({ exitCode: error?.code ?? 0, output: stdout + stderr }),
      );
    });
  } finally {
    server.close().closeAllConnections();
  }
}

describe('the health check of the image', () => {
  it.each([
    [200, 0],
    [503, 1],
  ])('prints a response with status %d, and exits with %d', async (status, exitCode) => {
    const result = await check((request, response) => response.writeHead(status).end(`${request.url}\n 200 \n`));
    expect(result).toEqual({ exitCode, output: '/readyz\n 200 \n' });
  });

  it('fails if nothing listens', async () => {
    expect(await check()).toEqual({ exitCode: 1, output: expect.stringContaining('Connection refused') });
  });

  it('fails if the service does not respond', async () => {
    expect(await check(() => undefined)).toEqual({ exitCode: 1, output: 'no response within 4 s\n' });
  });
});
