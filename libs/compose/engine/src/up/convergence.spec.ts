import { resources } from '#api';
import { pinAnnotation, readPins } from '#images/pins';
import { Shop } from '../engine.fixture';

const id = `sha256:${'1'.repeat(64)}`;
const pin = { [pinAnnotation]: `docker.io/library/app:latest=${id}` };
const project = (changed = '') => {
  const service = (name: string, restart: string) => [
    name,
    { image: 'app', restart, command: [String(name === changed)] },
  ];
  return {
    services: Object.fromEntries([service('migrate', 'no'), service('web', 'always'), service('tool', 'always')]),
  };
};

let shop: Shop;
const job = () => shop.api.get(resources.jobs, 'shop/migrate')!;
const jobVersions = () => [...readPins(job().spec!.template).values()];
beforeEach(async () => {
  shop = new Shop();
  await shop.up(project());
});

it.each([
  ['run', { oneOff: 'tool' }, '', [id]],
  ['run with changed settings', { oneOff: 'tool' }, 'migrate', [id]],
  ['up --no-build', { build: false }, '', [id]],
  ['up --no-build that replaces a service', { build: false }, 'web', []],
  ['run --build', { oneOff: 'tool', build: true }, '', [id]],
  ['up', {}, '', []],
])('keeps a Job that was rolled back in step with the services: %s', async (_, flags, changed, versions) => {
  shop.api.edit(
    resources.jobs,
    'shop/migrate',
    ({ spec }) => void Object.assign(spec!.template.metadata!.annotations!, pin),
  );
  shop.api.edit(
    resources.deployments,
    'shop/web',
    ({ spec }) => void Object.assign(spec!.template.metadata!.annotations!, pin),
  );
  await shop.up(project(changed), flags);
  expect(jobVersions()).toEqual(versions);
});

describe('the plan for a Job', () => {
  function markAsRunning(): void {
    shop.api.edit(resources.jobs, 'shop/migrate', (one) => Object.assign(one, { status: { active: 1 } }));
    const status = { phase: 'Running', containerStatuses: [{ restartCount: 0, state: { running: {} } }] };
    shop.api.edit(resources.pods, 'shop/migrate-0', (pod) => Object.assign(pod, { status }));
  }

  it.each([
    ['does not say that it runs again if it still runs', true, '', false],
    ['says that it runs again if it still runs with other settings', true, 'migrate', true],
    ['says that it runs again if it has completed', false, '', true],
  ])('%s', async (_, isRunning, changed, runsAgain) => {
    if (isRunning) markAsRunning();
    const uid = job().metadata!.uid;
    await shop.up(project(changed));
    expect(job().metadata!.uid !== uid).toBe(runsAgain);
    expect(shop.lines.join('\n').includes('migrate runs again')).toBe(runsAgain);
    expect(shop.lines.join('\n').includes('the release stops it')).toBe(isRunning && runsAgain);
  });
});
