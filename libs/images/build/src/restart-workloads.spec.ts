import { type ObjectClient } from '#client';
import { restartWorkloads } from './restart-workloads';

const workload = (name: string, pod: object, more: object = {}): object => ({
  metadata: { namespace: 'shop', name },
  spec: { template: { spec: pod }, ...more },
});
const running = (image: string): object => ({ containers: [{ image }] });

it('restarts what uses the image under any spelling, and names what does not restart', async () => {
  const objects: Readonly<Record<string, readonly object[]>> = {
    Deployment: [
      workload('denied', running('app')),
      workload('web', running('docker.io/library/app:latest')),
      workload('older', running('app:1')),
      workload('paused', running('app'), { paused: true }),
    ],
    StatefulSet: [workload('db', { initContainers: [{ image: 'app:latest' }] })],
    DaemonSet: [
      workload('agent', { volumes: [{ image: { reference: 'app' } }] }, { updateStrategy: { type: 'OnDelete' } }),
    ],
    Pod: [
      { metadata: { namespace: 'shop', name: 'alone' }, spec: running('app') },
      { metadata: { namespace: 'shop', name: 'web-1', ownerReferences: [{}] }, spec: running('app') },
    ],
  };
  const patched: string[] = [];
  const client = {
    list: async ({ kind }: { kind: string }) => ({ items: objects[kind] }),
    patch: async (_: unknown, { name }: { name: string }) => {
      if (name === 'denied') throw new Error('a webhook refuses');
      patched.push(name);
    },
  };
  expect(await restartWorkloads(client as unknown as ObjectClient, ['docker.io/library/app:latest'], 0)).toEqual({
    lines: [
      'Restarted deployment/web in shop',
      'Not restarted yet: deployment/paused in shop is paused',
      'Restarted statefulset/db in shop',
      'Not restarted yet: daemonset/agent in shop waits for its pods to be deleted',
      'Not restarted: pod/alone in shop has no controller; create it again',
    ],
    failures: ['cannot restart deployment/denied in shop: a webhook refuses'],
  });
  expect(patched).toEqual(['web', 'paused', 'db', 'agent']);
});
