import { resources } from '#api';
import { projectLabel, serviceLabel } from '#compose';
import { leaveFilesAnnotation } from '#pods';
import { Shop } from '../engine.fixture';
import { ProjectObjects } from '../state/project-objects';
import { type LiveWorkload } from '../state/service-state';
import { leaveFiles, listPods, startWorkload, stopWorkload } from './workload-control';

const labels = { [projectLabel]: 'shop', [serviceLabel]: 'web' };
const web: LiveWorkload = {
  kind: 'Deployment',
  metadata: { name: 'web', labels },
  spec: { selector: { matchLabels: labels }, template: {} },
};

let shop: Shop;
let objects: ProjectObjects;

function addPod(name: string, status: object): void {
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'shop', name, labels } };
  const placed = { ...pod, spec: { nodeName: 'worker', containers: [{ name: 'web' }] }, status };
  shop.api.add(placed);
}

beforeEach(() => {
  shop = new Shop();
  const { client, clock } = shop.session().objects;
  const directory = { path: '/shop', hasFiles: true, mayTakeOver: false };
  objects = new ProjectObjects(client, clock, 'shop', 'shop', [], [], directory);
});

it.each<[string, () => Promise<unknown>]>([
  ['start', () => startWorkload(objects, web)],
  ['stop', () => stopWorkload(objects, web, {})],
])('fails to %s a service on a silent node, and changes nothing', async (_, command) => {
  addPod('web-a', {
    phase: 'Running',
    conditions: [{ type: 'Ready', status: 'False' }],
    containerStatuses: [{ name: 'web', ready: true, state: { running: {} } }],
  });
  await expect(command()).rejects.toThrow('web is unknown, because its node worker does not respond');
  expect(shop.api.takeWrites()).toEqual([]);
});

it('keeps the files of the replicas with the lowest numbers if fewer start again', async () => {
  for (const name of ['web-c', 'web-a', 'web-b']) addPod(name, { phase: 'Failed' });
  await leaveFiles(objects, await listPods(objects, web), 3, 2);
  const leaving = shop.api.list(resources.pods).filter(({ metadata }) => metadata?.annotations?.[leaveFilesAnnotation]);
  expect(new Set(leaving.map(({ metadata }) => metadata?.name))).toEqual(new Set(['web-a', 'web-b']));
});
