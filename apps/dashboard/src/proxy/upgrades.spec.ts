import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { targetOf, UpgradesService } from './upgrades.service';

it('turns the parameter accept into a header', () => {
  expect(targetOf('/kubernetes/api/v1/pods?watch=true&accept=application%2Fjson%3Bas%3DTable')).toEqual({
    path: '/api/v1/pods?watch=true',
    accept: 'application/json;as=Table',
  });
});

it('keeps repeated and escaped parameters', () => {
  const query = 'command=sh&command=-c&command=echo+%26+%E6%BC%A2';
  expect(targetOf(`/kubernetes/api/v1/namespaces/a/pods/b/exec?${query}`)).toEqual({
    path: `/api/v1/namespaces/a/pods/b/exec?${query}`,
  });
});

it('drops a header that would split the request', () => {
  expect(targetOf('/kubernetes/version?accept=a%0D%0Ab')).toEqual({ path: '/version' });
});

it('opens no stream for a WebSocket that closes while its session is read', async () => {
  const server = new EventEmitter();
  const socket = new PassThrough();
  const opened: string[] = [];
  const finder = {
    async find() {
      socket.destroy();
      await setImmediate();
      return { id: 'session' };
    },
  };
  const streams = { add: (id: string) => opened.push(id) };
  const adapterHost = { httpAdapter: { getHttpServer: () => server } };
  const dependencies = { logger: { error: () => undefined } };
  new UpgradesService(
    adapterHost as never,
    {} as never,
    finder as never,
    streams as never,
    {},
    dependencies as never,
  ).onApplicationBootstrap();
  const headers = { host: 'localhost', origin: 'https://localhost' };
  server.emit('upgrade', { url: '/kubernetes/version', headers }, socket, Buffer.alloc(0));
  await setImmediate();
  await setImmediate();
  expect(socket.destroyed).toBe(true);
  expect(opened).toEqual([]);
});
