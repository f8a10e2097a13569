import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '#machinery';
import { createMemoryStore, type KeyValueStore } from '#store';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { type Harness, startHarness } from '../../testing/harness';
import { createEncryption } from './index';

const secrets = '/api/v1/namespaces/default/secrets';
const stored = '/registry/core/secrets/default/';
const secret = (name: string): object => ({ metadata: { name }, stringData: { password: 'hunter2' } });
const keyNamed = (name: string, fill: number): string =>
  `{name: ${name}, secret: ${Buffer.alloc(32, fill).toString('base64')}}`;
const configuration = (...providers: readonly string[]): string =>
  `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- {resources: [secrets, resourcequotas], providers: [${providers.join(', ')}]}`;

describe('encryption at rest', () => {
  let directory: string;
  let path: string;
  let store: KeyValueStore;
  const running: Harness[] = [];
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'nestor-encryption-'));
    path = join(directory, 'encryption.yaml');
    store = createMemoryStore({ clock: systemClock, logger: silentLogger() });
  });
  afterEach(async () => {
    for (const harness of running.splice(0)) await harness.stop();
    await store.close();
    rmSync(directory, { recursive: true });
  });

  /** A gateway on the store. The former one may still run, as if it had crashed. */
  async function start(...providers: readonly string[]): Promise<Harness> {
    writeFileSync(path, configuration(...providers));
    const encryption = providers.length === 0 ? undefined : { path, reloads: false };
    const harness = await startHarness(undefined, { encryption }, store);
    running.push(harness);
    return harness;
  }
  const valueOf = async (name: string): Promise<string> =>
    Buffer.from((await store.range({ key: stored + name })).kvs[0]?.value ?? []).toString('latin1');

  it('encrypts new objects, reads old ones, and follows a rotation of keys', async () => {
    const plain = await start();
    await plain.call('POST', secrets, { body: secret('a') });
    expect(await valueOf('a')).toContain('aHVudGVyMg');

    const first = await start(`{aescbc: {keys: [${keyNamed('key1', 1)}]}}`, '{identity: {}}');
    await first.call('POST', secrets, { body: secret('b') });
    expect(await valueOf('b')).toMatch(/^k8s:enc:aescbc:v1:key1:/);
    const list = await first.call('GET', secrets);
    const data = { password: 'aHVudGVyMg==' };
    expect(list.body.items).toMatchObject([{ data }, { data }]);

    const keys = `${keyNamed('key2', 2)}, ${keyNamed('key1', 1)}`;
    const second = await start(`{aescbc: {keys: [${keys}]}}`, '{identity: {}}');
    // A replacement with the same content is enough, as for `kubectl get secrets -o json | kubectl replace -f -`.
    for (const name of ['a', 'b']) {
      const { body } = await second.call('GET', `${secrets}/${name}`);
      expect((await second.call('PUT', `${secrets}/${name}`, { body })).status).toBe(200);
      expect(await valueOf(name)).toMatch(/^k8s:enc:aescbc:v1:key2:/);
      const again = await second.call('GET', `${secrets}/${name}`);
      await second.call('PUT', `${secrets}/${name}`, { body: again.body });
      const { body: unchanged } = await second.call('GET', `${secrets}/${name}`);
      expect(unchanged.metadata.resourceVersion).toBe(again.body.metadata.resourceVersion);
    }

    const third = await start(`{aescbc: {keys: [${keyNamed('key2', 2)}]}}`);
    expect((await third.call('GET', `${secrets}/a`)).body.data).toEqual({ password: 'aHVudGVyMg==' });
  });

  it('allows to charge encrypted quotas', async () => {
    const harness = await start(`{aescbc: {keys: [${keyNamed('key1', 1)}]}}`);
    const quotas = '/api/v1/namespaces/default/resourcequotas';
    const hard = { secrets: '5' };
    await harness.call('POST', quotas, { body: { metadata: { name: 'q' }, spec: { hard } } });
    const body = { status: { hard, used: { secrets: '0' } } };
    await harness.call('PATCH', `${quotas}/q/status`, { body, contentType: 'application/merge-patch+json' });
    const names = Array.from({ length: 8 }, (_, index) => `s${index}`);
    const responses = await Promise.all(names.map((name) => harness.call('POST', secrets, { body: secret(name) })));
    expect(responses.filter(({ status }) => status === 201)).toHaveLength(5);
    expect((await harness.call('GET', `${quotas}/q`)).body.status.used).toEqual(hard);
  });

  it("responds with upstream's errors if no key fits", async () => {
    const first = await start(`{aesgcm: {keys: [${keyNamed('key1', 1)}]}}`);
    await first.call('POST', secrets, { body: secret('a') });
    const second = await start(`{aesgcm: {keys: [${keyNamed('key2', 2)}]}}`, '{identity: {}}');
    const cause = 'no matching key was found for the provided AES transformer';
    expect((await second.call('GET', `${secrets}/a`)).body).toMatchObject({
      code: 500,
      reason: 'InternalError',
      message: `Internal error occurred: ${cause}`,
    });
    expect((await second.call('GET', secrets)).body).toMatchObject({
      code: 500,
      message: `Internal error occurred: unable to transform key "${stored}a": ${cause}`,
    });
    expect((await second.call('POST', secrets, { body: secret('a') })).status).toBe(500);
    expect((await second.call('DELETE', `${secrets}/a`)).status).toBe(500);
    expect((await second.call('POST', secrets, { body: secret('b') })).status).toBe(201);
    expect((await second.call('GET', `${secrets}/b`)).status).toBe(200);
    expect((await second.call('GET', '/api/v1/namespaces/default/configmaps')).status).toBe(200);
    const plain = await start();
    expect((await plain.call('GET', `${secrets}/a`)).body.message).toBe(
      'Internal error occurred: identity transformer tried to read encrypted data',
    );
  });

  it('encrypts the log of changes like the changed object', async () => {
    const harness = await start(`{secretbox: {keys: [${keyNamed('key1', 1)}]}}`);
    const renewTime = new Date().toISOString().replace('Z', '000Z');
    const spec = { holderIdentity: 'test', leaseDurationSeconds: 60, renewTime };
    const leases = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases';
    await harness.call('POST', leases, { body: { metadata: { name: 'nestor-history' }, spec } });
    await harness.call('POST', secrets, { body: secret('a') });
    const { kvs } = await store.range({ key: '/nestor/changes/', rangeEnd: '/nestor/changes0' });
    expect(kvs.map(({ value }) => Buffer.from(value).toString('latin1').slice(0, 26))).toEqual([
      'k8s:enc:secretbox:v1:key1:',
    ]);
    const { body } = await harness.call('POST', '/nestor/v1/changes', { body: { acknowledged: [] } });
    expect(JSON.stringify(body)).toContain('"resource":"secrets"');
  });

  it('does not start with an invalid configuration', async () => {
    await expect(start('{aescbc: {}}')).rejects.toThrow(/aescbc.keys: Required value/);
  });
});

it('loads a changed configuration within a minute, and keeps the last valid one', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-encryption-'));
  const path = join(directory, 'encryption.yaml');
  const clock = new FakeClock();
  const store = createMemoryStore({ clock: systemClock, logger: silentLogger() });
  writeFileSync(path, configuration('{identity: {}}'));
  const encryption = await createEncryption({ path, reloads: true }, store, clock, silentLogger());
  const prefixAfter = async (text: string, reloads: number): Promise<string> => {
    writeFileSync(path, text);
    await clock.advance(60_000);
    for (let round = 0; loaded < reloads && round < 10_000; round++) await settle();
    await encryption.store.put({ key: `${stored}a`, value: Buffer.from('{"metadata":{}}') });
    return Buffer.from((await store.range({ key: `${stored}a` })).kvs[0]?.value ?? []).toString('latin1', 0, 11);
  };
  let loaded = 0;
  encryption.watch(() => loaded++);
  expect(await prefixAfter(configuration(`{aescbc: {keys: [${keyNamed('a', 1)}]}}`), 1)).toBe('k8s:enc:aes');
  expect(await prefixAfter('nonsense', 1)).toBe('k8s:enc:aes');
  encryption.stop();
  await store.close();
  rmSync(directory, { recursive: true });
});
