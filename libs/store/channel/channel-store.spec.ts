import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { FakeClock } from '#testing';
import { describeKeyValueStore } from '../src/key-value-store.contract';
import { createMemoryStore } from '../src/memory-store';
import { type Channel, ChannelStore, serveStore } from './index';

const channelOf = (port: MessagePort): Channel => ({
  send: (message) => port.postMessage(message),
  onMessage: (receive) => port.on('message', receive),
});

/** A store, and a client of it. */
function connect() {
  const clock = new FakeClock();
  const { port1, port2 } = new MessageChannel();
  const served = createMemoryStore({ clock });
  const release = serveStore(served, channelOf(port1));
  const store = new ChannelStore(channelOf(port2));
  const dispose = async () => {
    port1.close();
    await served.close();
  };
  return { store, served, release, dispose, advance: (ms: number) => clock.advance(ms) };
}

describeKeyValueStore('a store in another process', () => Promise.resolve(connect()), { isRemote: true });

describe('a store in another process', () => {
  it('delivers a write to watchers before acknowledging it', async () => {
    const { store, dispose } = connect();
    const received: string[] = [];
    store.watch({ key: 'a' }, { onBatch: () => received.push('watched'), onEnd: () => undefined });
    await store.put({ key: 'a', value: Buffer.from('1') });
    received.push('acknowledged');
    expect(received).toEqual(['watched', 'acknowledged']);
    await store.close();
    await dispose();
  });

  it('catches up with the writes of others', async () => {
    const { store, served, dispose } = connect();
    const received: number[] = [];
    store.watch({ key: 'a' }, { onBatch: ({ revision }) => received.push(revision), onEnd: () => undefined });
    await store.catchUp();
    const { revision } = await served.put({ key: 'a', value: Buffer.from('1') });
    await store.catchUp();
    expect(received).toEqual([revision]);
    await store.close();
    await dispose();
  });

  it('cancels the watches of a client that has gone', async () => {
    const { store, served, release, dispose } = connect();
    const received: number[] = [];
    store.watch({ key: 'a' }, { onBatch: ({ revision }) => received.push(revision), onEnd: () => undefined });
    await store.put({ key: 'a', value: Buffer.from('1') });
    release();
    await served.put({ key: 'a', value: Buffer.from('2') });
    await store.range({ key: 'a' });
    expect(received).toEqual([2]);
    await store.close();
    await dispose();
  });
});
