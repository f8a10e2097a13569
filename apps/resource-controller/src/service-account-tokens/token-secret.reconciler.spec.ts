import { resources, type Secret, type ServiceAccount } from '#api';
import { createLegacyTokenReader, createSigningKey } from '#pki';
import { FakeCluster, type ReconcilerRun, startReconciler } from '#testing';
import { TokenSecretReconciler } from './token-secret.reconciler';

const keyPem = createSigningKey();
const account = (uid = 'u1', more: Partial<ServiceAccount> = {}): ServiceAccount => ({
  apiVersion: 'v1',
  kind: 'ServiceAccount',
  metadata: { namespace: 'default', name: 'robot', uid },
  ...more,
});
const secret = (annotations: Record<string, string> = {}, type = 'kubernetes.io/service-account-token'): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: {
    namespace: 'default',
    name: 'robot-token',
    annotations: { 'kubernetes.io/service-account.name': 'robot', ...annotations },
  },
  type,
});

describe('Secrets of type kubernetes.io/service-account-token', () => {
  let cluster: FakeCluster;
  let run: ReconcilerRun;

  const start = async (...objects: (Secret | ServiceAccount)[]): Promise<void> => {
    cluster = new FakeCluster().add(...objects);
    const tokens = { client: cluster.client, keyPem };
    const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: 'PEM', tokens };
    run = startReconciler(cluster, TokenSecretReconciler, { config });
    await run.settled();
  };
  const read = (): Secret | undefined => cluster.get(resources.secrets, 'default/robot-token') as Secret | undefined;
  const text = (key: string): string => Buffer.from(read()?.data?.[key] ?? '', 'base64').toString();

  afterEach(() => run.stop());

  it('get a token, the CA and the namespace', async () => {
    await start(account(), secret());
    expect([text('ca.crt'), text('namespace')]).toEqual(['PEM', 'default']);
    expect(read()?.metadata?.annotations?.['kubernetes.io/service-account.uid']).toBe('u1');
    expect(await createLegacyTokenReader([keyPem])(text('token'))).toEqual({
      namespace: 'default',
      serviceAccount: { name: 'robot', uid: 'u1' },
      secretName: 'robot-token',
    });
  });

  it('get a new token after the old one was removed', async () => {
    await start(account(), secret());
    cluster.edit(resources.secrets, 'default/robot-token', ({ data }) => delete data!['token']);
    await run.settled();
    expect(text('token')).not.toBe('');
  });

  it('are deleted with their ServiceAccount', async () => {
    await start(account(), secret());
    cluster.remove(resources.serviceAccounts, 'default/robot');
    await run.settled();
    expect(read()).toBeUndefined();
  });

  it('are deleted when the ServiceAccount is another one of the same name', async () => {
    await start(account('u2'), secret({ 'kubernetes.io/service-account.uid': 'u1' }));
    expect(read()).toBeUndefined();
  });

  it('are no longer listed by the ServiceAccount after their deletion', async () => {
    await start(account('u1', { secrets: [{ name: 'robot-token' }, { name: 'other' }] }), secret());
    cluster.remove(resources.secrets, 'default/robot-token');
    await run.settled();
    expect(cluster.get(resources.serviceAccounts, 'default/robot')?.secrets).toEqual([{ name: 'other' }]);
  });

  it('of another type are left alone', async () => {
    await start(secret({}, 'Opaque'));
    expect(cluster.takeWrites()).toEqual([]);
  });
});
