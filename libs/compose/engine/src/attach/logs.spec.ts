import { once } from 'node:events';
import { createServer, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo } from 'node:net';
import { Writable } from 'node:stream';
import { type ReplicaPod } from '../state/replicas';
import { type Session } from '../state/session';
import { LogPrinter } from './logs';

function replica(service: string, hasCrashed = false): ReplicaPod {
  const lastState = hasCrashed ? { terminated: { containerID: 'old' } } : {};
  const status = { containerStatuses: [{ containerID: 'new', lastState }] };
  return {
    service,
    index: 1,
    pod: { metadata: { namespace: 'shop', name: service }, status },
  } as unknown as ReplicaPod;
}

describe('the logs of several replicas', () => {
  let server: Server;
  let printer: LogPrinter;
  let output: string;
  /** By the pod's name, with `-previous` for the log of its last container. */
  let responses: Map<string, ServerResponse>;

  beforeEach(async () => {
    output = '';
    responses = new Map();
    server = createServer((request, response) => {
      const { pathname, searchParams } = new URL(request.url ?? '', 'http://server');
      responses.set(`${pathname.split('/').at(-2)}${searchParams.has('previous') ? '-previous' : ''}`, response);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const stdout = new Writable({
      write(chunk: Buffer, _, done) {
        output += chunk.toString();
        done();
      },
    });
    const access = { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
    const session = { cluster: { access }, reporter: { stdout } } as unknown as Session;
    printer = new LogPrinter(session, { logPrefix: false }, []);
  });
  afterEach(async () => {
    printer.stop();
    server.closeAllConnections();
    await once(server.close(), 'close');
  });

  async function untilRequests(count: number): Promise<void> {
    while (responses.size < count) await once(server, 'request');
  }

  it('are requested together, and printed in order although they arrive in reverse', async () => {
    const printing = printer.printInOrder([replica('a'), replica('b', true), replica('c')], undefined);
    await untilRequests(4);
    for (const name of ['c', 'b', 'b-previous', 'a']) await once(responses.get(name)!.end(`${name}\n`), 'close');
    await printing;
    expect(output).toBe('a\nb-previous\nb\nc\n');
  });

  it('are requested for at most 16 replicas at a time', async () => {
    const names = Array.from({ length: 20 }, (_, index) => `s${index}`);
    const printing = printer.printInOrder(
      names.map((name) => replica(name)),
      undefined,
    );
    for (const [index, name] of names.entries()) {
      const allowed = Math.min(index + 16, names.length);
      await untilRequests(allowed);
      expect(responses.size).toBe(allowed);
      responses.get(name)!.end(`${name}\n`);
    }
    await printing;
    expect(output).toBe(`${names.join('\n')}\n`);
  });

  it.each<[string, (response: ServerResponse) => unknown]>([
    ['is refused', (response) => response.writeHead(500).end('no node')],
    ['breaks while it waits', (response) => response.write('b', () => response.destroy())],
  ])('end with the first one that %s', async (_, fail) => {
    const printing = printer.printInOrder([replica('a'), replica('b'), replica('c', true)], undefined);
    await untilRequests(4);
    fail(responses.get('b')!);
    await once(responses.get('b')!, 'close');
    for (const name of ['c', 'c-previous']) await once(responses.get(name)!.end(`${name}\n`), 'close');
    responses.get('a')!.end('a\n');
    await expect(printing).rejects.toThrow('cannot read the log of b-1');
    expect(output).toBe('a\n');
  });
});
