import { resources } from '#api';
import { type ObjectClient } from '#client';
import { projectLabel, serviceLabel, unhealthyAfterAnnotation } from '#compose';
import { restartAnnotation, silentNodeReason } from '#pods';
import { FakeCluster } from '#testing';
import { Shop } from '../engine.fixture';
import { listProjects, listReplicas } from './replica-list';
import { type Session } from './session';

const now = Date.parse('2026-01-01T00:00:05Z');

function podWith(ready: { status: string; reason?: string }) {
  const container = { name: 'web', ready: true, state: { running: { startedAt: '2026-01-01T00:00:00Z' } } };
  return {
    metadata: {
      name: 'web-1',
      namespace: 'shop',
      labels: { [projectLabel]: 'shop', [serviceLabel]: 'web' },
      annotations: { [unhealthyAfterAnnotation]: '30000' },
    },
    spec: { nodeName: 'host2', containers: [{ name: 'web' }] },
    status: { phase: 'Running', conditions: [{ type: 'Ready', ...ready }], containerStatuses: [container] },
  };
}

const healthy = { State: 'running', Health: 'healthy', Status: 'Up 5 seconds (healthy)' };

it.each([
  ['is ready', { status: 'True' }, healthy],
  ['shares its pod with a container that is not ready', { status: 'False', reason: 'ContainersNotReady' }, healthy],
  [
    'is on a node that is not ready',
    { status: 'False' },
    { State: 'unknown', Health: '', Status: 'Unknown (node host2 is not ready)' },
  ],
])('lists a replica that %s', async (_, ready, expected) => {
  const list = (resource: unknown) => Promise.resolve(resource === resources.pods ? [podWith(ready)] : []);
  const session = { objects: { list, project: 'shop', clock: { now: () => now } }, cluster: {} } as unknown as Session;
  expect(await listReplicas(session)).toMatchObject([expected]);
});

it.each<[string, object, object, string]>([
  ['was starting', {}, { state: { waiting: { reason: 'ContainerCreating' } } }, 'unknown'],
  ['was unhealthy', {}, { state: { running: {} } }, 'unknown'],
  ['was restarting', {}, { state: { terminated: { exitCode: 1 } } }, 'unknown'],
  ['is being deleted', { deletionTimestamp: '2026-01-01T00:00:01Z' }, { state: { running: {} } }, 'unknown'],
  [
    'had exited for good',
    { annotations: { [restartAnnotation]: 'no' } },
    { state: { terminated: { exitCode: 0 } } },
    'exited',
  ],
])('lists a replica of a silent node that %s', async (_, metadata, container, state) => {
  const last = podWith({ status: 'False', reason: silentNodeReason });
  const status = { ...last.status, containerStatuses: [{ name: 'web', ready: false, ...container }] };
  const api = new FakeCluster();
  const pod = { apiVersion: 'v1', kind: 'Pod', ...last, metadata: { ...last.metadata, ...metadata }, status };
  api.add(pod);
  expect(await listProjects(api.client, now, { all: true })).toMatchObject([{ Status: `${state}(1)` }]);
});

it('lists a project whose only replica is on a node that is not ready as unknown', async () => {
  const client = { list: () => Promise.resolve({ items: [podWith({ status: 'False' })] }) } as unknown as ObjectClient;
  expect(await listProjects(client, now, {})).toMatchObject([{ Name: 'shop', Status: 'unknown(1)' }]);
});

it('lists a stopped service that has no pod left as exited', async () => {
  const shop = new Shop();
  await shop.up({ name: 'shop', services: { db: { image: 'db', restart: 'always' } } });
  const annotations = { 'compose.nestor.dev/stopped': '1' };
  await shop.api.client.patch(resources.deployments, { namespace: 'shop', name: 'db' }, 'merge', {
    metadata: { annotations },
  });
  shop.api.remove(resources.pods, 'shop/db-0');
  const replicas = await listReplicas(shop.session(), [], { withOneOffs: true });
  expect(replicas).toMatchObject([{ Service: 'db', State: 'exited', Ports: '' }]);
  expect(await listProjects(shop.api.client, now, { all: true })).toMatchObject([
    { Name: 'shop', Status: 'exited(1)' },
  ]);
  expect(await listProjects(shop.api.client, now, {})).toEqual([]);
});

it.each([
  ['inside the cluster', {}, {}, ''],
  ['with a node port', { nodePort: 30_080 }, {}, '0.0.0.0:30080->8080/tcp'],
  ['with a load balancer', {}, { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } }, '192.0.2.1:80->8080/tcp'],
])('lists only the published ports of a Service %s', async (_, port, status, Ports) => {
  const shop = new Shop();
  await shop.up({ name: 'shop', services: { web: { image: 'web', restart: 'always' } } });
  const metadata = { namespace: 'shop', name: 'front', labels: { [projectLabel]: 'shop', [serviceLabel]: 'web' } };
  const spec = { ports: [{ port: 80, targetPort: 8080, ...port }] };
  const service = { apiVersion: 'v1', kind: 'Service', metadata, spec, status };
  shop.api.add(service);
  expect(await listReplicas(shop.session())).toMatchObject([{ Ports }]);
});
