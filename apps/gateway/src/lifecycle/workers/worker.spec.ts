import childProcess, { type ChildProcess, type ForkOptions } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '#machinery';
import { createMemoryStore } from '#store';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { Worker } from './worker';

describe('Worker', () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-worker-'));
  afterAll(() => rmSync(directory, { recursive: true }));

  it('tries again if its process cannot be created', async () => {
    const program = join(directory, 'ready.cjs');
    writeFileSync(program, `process.on('message', () => undefined); process.send({ type: 'ready' });`);
    const clock = new FakeClock();
    const store = createMemoryStore({ clock });
    const { fork } = childProcess;
    const missing = join(directory, 'missing');
    jest
      .spyOn(childProcess, 'fork')
      .mockImplementationOnce((path, options) => fork(path, [], { ...(options as ForkOptions), execPath: missing }));
    let failures = 0;
    await new Promise<void>((resolve) => {
      const logger = Object.assign(silentLogger(), {
        error: () => {
          failures++;
          setImmediate(() => void clock.advance(1_000));
        },
      });
      const worker: Worker = new Worker({
        program,
        config: () => ({}) as never,
        store,
        clock,
        logger,
        onReady: () => void worker.stop().then(resolve),
        onQuestion: () => undefined,
      });
      worker.start();
    });
    expect(failures).toBe(1);
    await store.close();
  });

  it('closes the connections that were on their way to a process that was killed', async () => {
    const program = join(directory, 'stopped.cjs');
    writeFileSync(program, `process.on('message', () => undefined); process.send({ type: 'ready' });`);
    const fork = jest.spyOn(childProcess, 'fork');
    const clock = new FakeClock();
    const store = createMemoryStore({ clock });
    let onReady!: () => void;
    const ready = new Promise<void>((resolve) => (onReady = resolve));
    const worker = new Worker({
      program,
      config: () => ({}) as never,
      store,
      clock,
      logger: silentLogger(),
      onReady,
      onQuestion: () => undefined,
    });
    worker.start();
    await ready;
    const child = fork.mock.results.at(-1)?.value as ChildProcess;
    child.kill('SIGSTOP');
    const server = createServer({ pauseOnConnect: true }, (socket) => {
      worker.take(socket);
      if (worker.load === 2) child.kill('SIGKILL');
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const clients = [1, 2].map(() => connect((server.address() as AddressInfo).port, '127.0.0.1').resume());
    expect(await Promise.all(clients.map((client) => once(client, 'close')))).toEqual([[false], [false]]);
    server.close();
    await worker.stop();
    await store.close();
  });

  it('copies the audit log of its process to standard output, in whole lines', async () => {
    const program = join(directory, 'program.cjs');
    const source = `
      process.on('message', () => undefined);
      process.stdout.write('{"first":', () => {
        process.stdout.write('"€"}\\n{"second":2}\\n', () => process.send({ type: 'ready' }));
      });
    `;
    writeFileSync(program, source);
    const written: string[] = [];
    const write = jest.spyOn(process.stdout, 'write').mockImplementation((text) => {
      written.push(String(text));
      return true;
    });
    const store = createMemoryStore({ clock: systemClock });
    try {
      await new Promise<void>((onReady) => {
        const worker: Worker = new Worker({
          program,
          config: () => ({}) as never,
          store,
          clock: systemClock,
          logger: silentLogger(),
          onReady: () => void worker.stop().then(onReady),
          onQuestion: () => undefined,
        });
        worker.start();
      });
    } finally {
      write.mockRestore();
      await store.close();
    }
    expect(written.join('')).toBe('{"first":"€"}\n{"second":2}\n');
    expect(written.every((text) => text.endsWith('\n'))).toBe(true);
  });
});
