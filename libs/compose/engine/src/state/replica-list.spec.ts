import { resources } from '#api';
import { type ObjectClient } from '#client';
import { projectLabel, serviceLabel, unhealthyAfterAnnotation } from '#compose';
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

it('lists a project whose only replica is on a node that is not ready as unknown', async () => {
  const client = { list: () => Promise.resolve({ items: [podWith({ status: 'False' })] }) } as unknown as ObjectClient;
  expect(await listProjects(client, now, {})).toMatchObject([{ Name: 'shop', Status: 'unknown(1)' }]);
});
