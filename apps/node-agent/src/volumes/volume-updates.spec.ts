import fs from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { AgentHarness } from '../testing/agent-harness';

test('volumes are updated while the volumes of another pod cannot be mounted', async () => {
  const dataDir = await fs.mkdtemp(path.join(os.tmpdir(), 'updates-'));
  const harness = new AgentHarness();
  const { cluster } = harness;
  let respond = (): void => undefined;
  const responded = new Promise<void>((resolve) => (respond = resolve));
  const get: ObjectClient['get'] = async (resource, key) => {
    if (key.name === 'hanging') await responded;
    return cluster.client.get(resource, key);
  };
  await harness.start({ dataDir, usesHostFilesystem: true }, { client: { ...cluster.client, get } });
  const using = (pod: string, name: string) =>
    harness.pod(pod, ({ spec }) => {
      spec!.volumes = [{ name: 'v', configMap: { name } }];
      spec!.containers[0]!.volumeMounts = [{ name: 'v', mountPath: '/v' }];
    });
  const read = (): Promise<string> =>
    fs.readFile(path.join(dataDir, 'nodes/n1/pods/uid-b/volumes/kubernetes.io~configmap/v/key'), 'utf8');
  cluster.add({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'default', name: 'config' },
    data: { key: '1' },
  } as never);
  cluster.add(using('a', 'hanging'), using('b', 'config'));
  while (harness.runtime.running('main') === undefined) await harness.run(0);
  expect(await read()).toBe('1');
  const isReadyToStart = (name: string): unknown =>
    harness.status(name).conditions?.find(({ type }) => type === 'PodReadyToStartContainers')?.status;
  await harness.run(100);
  expect([isReadyToStart('a'), isReadyToStart('b')]).toEqual(['False', 'True']);

  cluster.edit(resources.configMaps, 'default/config', (map) => (map.data = { key: '2' }));
  for (let round = 0; round < 50 && (await read()) === '1'; round++) await harness.run(1000);
  expect(await read()).toBe('2');

  respond();
  await harness.stop();
  await fs.rm(dataDir, { recursive: true });
});
