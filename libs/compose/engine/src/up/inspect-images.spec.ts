import { resources } from '#api';
import { projectLabel, roleLabel } from '#compose';
import { inspectedCondition } from '#images/pins';
import { formatTime } from '#machinery';
import { apiError } from '#testing';
import { Shop } from '../engine.fixture';
import { Observer } from '../state/observer';
import { ImageInspector } from './inspect-images';

const labels = { [projectLabel]: 'shop' };
const podSpec = { containers: [{ name: 'web', image: 'web:1' }] };

const report = { conditions: [{ type: inspectedCondition, status: 'True', message: '{"volumes":["/data"]}' }] };
const web = {
  name: 'web',
  workload: { spec: { template: { spec: podSpec } } },
  pullPod: {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: 'shop', name: 'web-pull', labels },
    spec: podSpec,
  },
};

function inspect(shop: Shop, services: readonly object[]) {
  const session = shop.session();
  const observer = new Observer(session, 60_000);
  // The node reads the image while the command waits.
  observer.showWaiting = () => {
    for (const { metadata } of shop.api.list(resources.pods))
      shop.api.edit(resources.pods, `shop/${metadata!.name}`, (pod) => Object.assign(pod, { status: report }));
  };
  const inspector = new ImageInspector({
    objects: session.objects,
    observer,
    note: session.reporter.note,
    existing: shop.api.list(resources.pods) as never,
    uploads: new Map(),
    pulled: new Set(),
  });
  return inspector.inspect(services as never, new Map());
}

it('goes on when the API is out of reach while a node reads an image', async () => {
  const shop = new Shop();
  shop.api.failNext('list', resources.events, apiError(503, 'ServiceUnavailable'));
  const facts = await inspect(shop, [web]);
  expect(shop.lines).toEqual(['The connection is lost. Connecting again']);
  expect(facts.get('web')).toEqual({ 'web:1': { volumes: ['/data'] } });
  expect(shop.api.list(resources.pods)).toEqual([]);
});

it('removes the pod that an interrupted command has left, but not one that has only just ended', async () => {
  const shop = new Shop();
  for (const [name, ageMs] of Object.entries({ left: 300_000, recent: 1_000 })) {
    const finishedAt = formatTime(shop.api.clock.now() - ageMs);
    shop.api.add({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'shop', name, labels: { [roleLabel]: 'inspection' }, creationTimestamp: finishedAt },
      status: { phase: 'Failed', containerStatuses: [{ state: { terminated: { finishedAt } } }] },
    } as never);
  }
  await inspect(shop, []);
  expect(shop.api.list(resources.pods).map(({ metadata }) => metadata?.name)).toEqual(['recent']);
});

it('removes a left pod that cannot get its image, but not one that still pulls', async () => {
  const shop = new Shop();
  const creationTimestamp = formatTime(shop.api.clock.now() - 300_000);
  for (const [name, reason] of Object.entries({ failed: 'ImagePullBackOff', pulling: 'ContainerCreating' })) {
    shop.api.add({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { namespace: 'shop', name, labels: { [roleLabel]: 'inspection' }, creationTimestamp },
      status: { phase: 'Pending', containerStatuses: [{ state: { waiting: { reason } } }] },
    } as never);
  }
  await inspect(shop, []);
  expect(shop.api.list(resources.pods).map(({ metadata }) => metadata?.name)).toEqual(['pulling']);
});
