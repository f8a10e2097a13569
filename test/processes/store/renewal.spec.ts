import { connect as connectTls } from 'node:tls';
import { once } from 'node:events';
import { systemClock } from '#machinery';
import { issueCertificate, type KeyPair, KeyPairHolder } from '#pki';
import { createMemoryStore, type KeyValueStore, type LocalStore, type StoreEvent, type WatchBatch } from '#store';
import { Registry, silentLogger } from '#telemetry';
import { createStoreServer, type RunningStoreServer } from '../../../apps/store';
import { type Certificates, makeCertificates, serverTls } from './certificates';
import { connect } from './connect';

/** The server accepts only clients named `new`. */
describe('certificate renewal of clients and server', () => {
  let certificates: Certificates;
  let store: LocalStore;
  let server: RunningStoreServer;
  let client: KeyValueStore | undefined;
  let serving: KeyPairHolder;

  const clientPair = (commonName: string): Promise<KeyPair> =>
    issueCertificate(certificates.ca, { commonName, usages: ['client'] }, Date.now());

  beforeAll(async () => {
    certificates = await makeCertificates();
    serving = new KeyPairHolder(certificates.server);
    store = createMemoryStore({ clock: systemClock });
    server = await createStoreServer(
      { host: '127.0.0.1', port: 0, tls: { ...serverTls(certificates), ...serving.pair, allowedNames: ['new'] } },
      { store, clock: systemClock, logger: silentLogger(), metrics: new Registry() },
    );
  });
  afterAll(async () => {
    await client?.close();
    await server.stop();
    await store.close();
  });

  it('reconnects the client with its new certificate', async () => {
    const holder = new KeyPairHolder(await clientPair('old'));
    const caPem = certificates.ca.certificatePem;
    const options = { tls: { caPem, ...holder.pair }, requestTimeoutMs: 10_000 };
    client = await connect([`https://${server.address}`], options);
    const response = client.range({ key: 'x' });
    holder.replace(await clientPair('new'));
    await expect(response).resolves.toMatchObject({ count: 0 });
  });

  it('keeps watches open', async () => {
    const holder = new KeyPairHolder(await clientPair('new'));
    const caPem = certificates.ca.certificatePem;
    const watching = await connect([`https://${server.address}`], { tls: { caPem, ...holder.pair } });
    const changed = new Promise<readonly StoreEvent[]>((resolve, reject) => {
      const onBatch = ({ events }: WatchBatch): void => {
        if (events.length > 0) resolve(events);
      };
      watching.watch({ key: 'w', startRevision: 1 }, { onBatch, onEnd: reject });
    });
    await watching.range({ key: 'w' });
    holder.replace(await clientPair('new'));
    await watching.put({ key: 'w', value: Buffer.from('1') });
    expect(await changed).toHaveLength(1);
    await watching.close();
  });

  it('serves the new server certificate', async () => {
    const names = { commonName: 'store', ipAddresses: ['127.0.0.1'], usages: ['server'] } as const;
    const next = await issueCertificate(certificates.ca, names, Date.now());
    serving.replace(next);
    const [host, port] = server.address.split(':');
    const socket = connectTls({ host, port: Number(port), rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    expect(socket.getPeerX509Certificate()?.toString()).toBe(next.certificatePem);
    socket.destroy();
  });
});
