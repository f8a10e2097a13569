/** @needs etcd */
import { setTimeout as wait } from 'node:timers/promises';
import { createMemoryStore } from '#store';
import { Registry, silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { createStoreServer } from '../../../apps/store';
import { describeKeyValueStore } from '../../../libs/store/src/key-value-store.contract';
import { type Certificates, clientTls, makeCertificates, serverTls } from './certificates';
import { connect } from './connect';
import { startEtcd } from './etcd-server';

let certificates: Promise<Certificates> | undefined;

describeKeyValueStore(
  'this server, over TLS with client certificates,',
  async () => {
    const tls = await (certificates ??= makeCertificates());
    const clock = new FakeClock();
    const backingStore = createMemoryStore({ clock });
    const server = await createStoreServer(
      { host: '127.0.0.1', port: 0, tls: serverTls(tls) },
      { store: backingStore, clock, logger: silentLogger(), metrics: new Registry() },
    );
    return {
      store: await connect([`https://${server.address}`], { tls: clientTls(tls) }),
      advance: (ms) => clock.advance(ms),
      dispose: async () => {
        await server.stop();
        await backingStore.close();
        // The server must have cancelled all timers, including the one for draining.
        expect(clock.pending).toBe(0);
      },
    };
  },
  { isRemote: true },
);

describe('a real etcd', () => {
  describeKeyValueStore(
    'etcd',
    async () => {
      const etcd = await startEtcd();
      return { store: await connect([etcd.endpoint]), advance: (ms) => wait(ms), dispose: () => etcd.stop() };
    },
    { isRemote: true, forgetsDeletionAtCompaction: true },
  );
});
