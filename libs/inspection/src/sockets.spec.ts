import { EventEmitter } from 'node:events';
import { parseSockets, readSockets } from './sockets';

it('reads the OOM counter although cat fails on the other files', async () => {
  const socket = Object.assign(new EventEmitter(), { resume: () => undefined });
  const read = readSockets(socket as never, new AbortController().signal);
  socket.emit('message', Buffer.from('\x01 sl local_address\noom_kill_disable 0\noom_kill 2\n'));
  socket.emit('message', Buffer.from('\x03{"status":"Failure"}'));
  socket.emit('close');
  expect(await read).toEqual({ sockets: [], udpSockets: [], connectionAttempts: [], oomKills: 2 });
});

it('reads the listening sockets of both families, without connections and the resolver of Docker', () => {
  const table = `  sl  local_address rem_address   st tx_queue
   0: 0100007F:1F90 00000000:0000 0A 00000000:00000000
   1: 0B00007F:A001 00000000:0000 0A 00000000:00000000
   2: 0200F40A:0050 0100F40A:D431 01 00000000:00000000
   0: 00000000000000000000000000000000:01BB 00000000000000000000000000000000:0000 0A 00000000:00000000
   1: 00000000000000000000000001000000:0016 00000000000000000000000000000000:0000 0A 00000000:00000000
   2: 0000000000000000FFFF00000100007F:0019 00000000000000000000000000000000:0000 0A 00000000:00000000`;
  expect(parseSockets(table).sockets).toEqual([
    { address: '127.0.0.1', port: 8080, isLoopback: true },
    { address: '[::]', port: 443, isLoopback: false },
    { address: '[::1]', port: 22, isLoopback: true },
    { address: '127.0.0.1', port: 25, isLoopback: true },
  ]);
});

it('reads bound UDP sockets, and connections that have got no answer', () => {
  const table = `  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt
   0: 0200F40A:D431 0700F40A:1538 02 00000001:00000000 01:000000C8 00000004     0
   sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt
  911: 00000000:1FBD 00000000:0000 07 00000000:00000000 00:00000000 00000000     0
  912: 0200F40A:9C40 0A00600A:0035 01 00000000:00000000 00:00000000 00000000     0`;
  expect(parseSockets(table)).toEqual({
    sockets: [],
    udpSockets: [{ address: '0.0.0.0', port: 8125, isLoopback: false }],
    connectionAttempts: [{ host: '10.244.0.7', port: 5432, retransmissions: 4 }],
  });
});
