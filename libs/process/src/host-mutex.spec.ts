import { spawn } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { withHostMutex } from './host-mutex';

/** A copy of the module shares only the socket with this one, as another process does. */
function anotherProcess(): typeof withHostMutex {
  let copy = withHostMutex;
  jest.isolateModules(() => {
    copy = jest.requireActual<{ withHostMutex: typeof withHostMutex }>('./host-mutex').withHostMutex;
  });
  return copy;
}

const socketName = (name: string): string => `nestor-${createHash('sha256').update(name).digest('hex')}`;

let connect: jest.SpyInstance;
beforeEach(() => (connect = jest.spyOn(Socket.prototype, 'connect')));
afterEach(() => connect.mockRestore());

/** Resolves when waiting processes have made this many connections in all, and the holder has had time to accept them. */
async function untilConnections(count: number): Promise<void> {
  while (connect.mock.calls.length < count) await nextTurn();
  await nextTurn();
  await nextTurn();
}

(process.platform === 'linux' ? describe : describe.skip)('withHostMutex', () => {
  it('serves waiting processes in the order of their arrival, before the holder gets another turn', async () => {
    const name = randomUUID();
    const order: string[] = [];
    const turns: Promise<unknown>[] = [];
    const work = (who: string, connections: number) => async (): Promise<void> => {
      order.push(who);
      await untilConnections(connections);
    };
    await withHostMutex(name, async () => {
      turns.push(withHostMutex(name, work('holder', 0)));
      // All that still wait connect to each new holder: three to a, two to b, and one to c.
      for (const [who, connections] of Object.entries({ a: 6, b: 8, c: 9 })) {
        turns.push(anotherProcess()(name, work(who, connections)));
        await untilConnections(turns.length - 1);
      }
    });
    await Promise.all(turns);
    expect(order).toEqual(['a', 'b', 'c', 'holder']);
  });

  it('runs one task at a time, also after tasks have failed', async () => {
    const name = randomUUID();
    let [running, most] = [0, 0];
    const work = async (): Promise<void> => {
      most = Math.max(most, ++running);
      await readFile(__filename);
      running--;
      throw new Error('failed');
    };
    const tasks = [withHostMutex, anotherProcess(), anotherProcess()].flatMap((mutex) =>
      Array.from({ length: 30 }, () => expect(mutex(name, work)).rejects.toThrow('failed')),
    );
    await Promise.all(tasks);
    expect(most).toBe(1);
  });

  it('passes to a waiting process when the holder is killed', async () => {
    const name = randomUUID();
    const program = `net.createServer().listen('\\0' + process.argv[1], () => console.log('held'))`;
    const holder = spawn(process.execPath, ['-e', program, socketName(name)]);
    await once(holder.stdout, 'data');
    const turn = withHostMutex(name, () => Promise.resolve('acquired'));
    await untilConnections(1);
    holder.kill('SIGKILL');
    expect(await turn).toBe('acquired');
  });
});
