import { type Type } from '@nestjs/common';
import { type Namespace, resources } from '#api';
import { FakeCluster, startReconciler } from '#testing';
import { RootCaReconciler } from './root-ca.reconciler';
import { ServiceAccountReconciler } from './service-account.reconciler';

const namespace = (name: string, phase: string): Namespace => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name },
  status: { phase },
});

describe.each<[string, Type, 'serviceAccounts' | 'configMaps', string]>([
  ['the default service account', ServiceAccountReconciler, 'serviceAccounts', 'default'],
  ["the cluster's CA", RootCaReconciler, 'configMaps', 'kube-root-ca.crt'],
])('%s', (_, Class, resource, name) => {
  it('is created in every active namespace, and recreated after a deletion', async () => {
    const cluster = new FakeCluster().add(namespace('a', 'Active'), namespace('b', 'Terminating'));
    const config = { clientAs: () => cluster.client, recorderAs: cluster.recorder, rootCa: 'PEM' };
    const run = startReconciler(cluster, Class, { config });
    await run.settled();
    expect(cluster.get(resources[resource] as never, `a/${name}`)).toBeDefined();
    expect(cluster.get(resources[resource] as never, `b/${name}`)).toBeUndefined();
    cluster.remove(resources[resource], `a/${name}`);
    await run.settled();
    expect(cluster.get(resources[resource] as never, `a/${name}`)).toBeDefined();
    run.stop();
  });
});

it("the cluster's CA is restored after a change", async () => {
  const cluster = new FakeCluster().add(namespace('a', 'Active'));
  const run = startReconciler(cluster, RootCaReconciler, {
    config: {
      clientAs: () => cluster.client,
      recorderAs: cluster.recorder,
      rootCa: 'PEM',
    },
  });
  await run.settled();
  cluster.edit(resources.configMaps, 'a/kube-root-ca.crt', (configMap) => (configMap.data = { 'ca.crt': 'FORGED' }));
  await run.settled();
  expect(cluster.get(resources.configMaps, 'a/kube-root-ca.crt')?.data).toEqual({ 'ca.crt': 'PEM' });
  run.stop();
});
