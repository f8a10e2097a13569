import { type Pod, resources } from '#api';
import { restart } from '../control/lifecycle';
import { Shop } from '../engine.fixture';

const api = (keys: object = {}) => ({
  services: {
    api: { image: 'api:1', scale: 3, pre_start: [{ command: 'seed' }, { image: 'tools', command: 'warm' }], ...keys },
  },
});
const deployed = () => shop.api.get(resources.deployments, 'shop/api')?.spec;

let shop: Shop;
/** For each pod of hooks: its commands, and the replicas that the service had at that moment. */
let runs: { commands: unknown[]; replicas?: number }[];

beforeEach(() => {
  shop = new Shop();
  runs = [];
  const { client } = shop.api;
  const create = client.create.bind(client);
  jest.spyOn(client, 'create').mockImplementation(async (resource, object, options) => {
    const created = await create(resource, object, options);
    const { metadata, spec } = object as Pod;
    if (metadata?.name !== 'api-pre-start') return created;
    const commands = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(({ args }) => args);
    runs.push({ commands, replicas: deployed()?.replicas });
    const state = { terminated: { exitCode: 3, message: 'no such table' } };
    const status = { phase: 'Failed', containerStatuses: [{ name: 'pre-start-1', state }] };
    if (commands.includes('fail'))
      shop.api.edit(resources.pods, 'shop/api-pre-start', (pod) => Object.assign(pod, { status }));
    return created;
  });
});

it('runs the hooks once for all replicas, and before them', async () => {
  await shop.up(api());
  expect(runs).toEqual([{ commands: ['seed', 'warm'], replicas: undefined }]);
  expect(deployed()?.template.spec?.initContainers).toBeUndefined();
  expect(await shop.list('Pod')).toEqual([]);
});

it('runs them again only when up replaces the replicas', async () => {
  await shop.up(api());
  const replaced = await shop.replacedBy(async () => {
    await shop.up(api());
    await shop.up(api({ scale: 4 }));
  });
  await restart(shop.session(), ['api'], { deps: true });
  expect([replaced, runs.length]).toEqual([[], 1]);
  await shop.up(api({ image: 'api:2' }));
  await shop.up(api({ image: 'api:2', pre_start: [{ command: 'other' }] }));
  expect(runs.slice(1).map(({ commands }) => commands)).toEqual([['seed', 'warm'], ['other']]);
});

it('leaves a hook with per_replica in each pod', async () => {
  await shop.up(api({ pre_start: [{ command: 'seed' }, { command: 'register', per_replica: true }] }));
  expect(runs).toMatchObject([{ commands: ['seed'] }]);
  expect(deployed()?.template.spec?.initContainers).toMatchObject([{ args: ['register'] }]);
});

it('stops a single replica before the hooks of its successor, and returns to it if one fails', async () => {
  await shop.up(api({ scale: 1 }));
  await expect(shop.up(api({ scale: 1, image: 'api:2', pre_start: [{ command: 'fail' }] }))).rejects.toThrow(
    'service api was not started, because its hook pre-start-1 exited with code 3\n  no such table',
  );
  expect(runs.at(-1)?.replicas).toBe(0);
  expect(deployed()).toMatchObject({ replicas: 1, template: { spec: { containers: [{ image: 'api:1' }] } } });
});

it('replaces the pods of an earlier version, which have the hooks as init containers', async () => {
  await shop.up(api());
  shop.api.edit(resources.deployments, 'shop/api', ({ spec }) => {
    spec!.template.spec!.initContainers = [{ name: 'pre-start-1', image: 'api:1', args: ['seed'] }];
  });
  await shop.up(api());
  expect(deployed()?.template.spec?.initContainers).toBeUndefined();
});

it('lets the replicas survive a post_start that fails', async () => {
  await shop.up(api({ post_start: [{ command: 'warm' }] }));
  expect(deployed()?.template.metadata?.annotations).toHaveProperty(['nestor.dev/survives-post-start']);
});

it('deletes a volume that only a hook mounts with down --volumes', async () => {
  const file = { ...api({ pre_start: [{ command: 'seed', volumes: ['seeds:/seeds'] }] }), volumes: { seeds: {} } };
  await shop.up(file);
  expect(await shop.list('PersistentVolumeClaim')).toHaveLength(1);
  await shop.down(file, { volumes: true, yes: true });
  expect(await shop.list()).toEqual([]);
});
