import * as fc from 'fast-check';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { loadProject } from '#compose';
import { findCurrent, type ReleaseStatus } from '#compose/releases';
import { Shop } from '../engine.fixture';
import { ProjectObjects } from '../state/project-objects';
import { listHistory, listRecords, readRecord } from '../state/records';
import { prepareUp } from '../up/prepare-up';
import { carryOut } from './carry-out';
import { Journal } from './journal';

class Crash extends Error {}

function version(number: number, image = `web:${number}`) {
  const afterMigration = { migrate: { condition: 'service_completed_successfully' } };
  return {
    services: {
      migrate: { image: 'migrate:1' },
      web: { image, restart: 'always', environment: { VERSION: number }, depends_on: afterMigration },
      [`only-in-${number}`]: { image: 'worker:1', restart: 'always' },
    },
  };
}

/**
 * Carries a release out as the controller does. Each leader dies at one of its writes, before or after the write takes effect.
 * @param lives for each leader, how many halves of a write it gets through
 */
async function deployWithCrashes(shop: Shop, file: object, lives: number[], stored: ReleaseStatus = {}) {
  const session = shop.open(file, {}, (source) => {
    const project = loadProject(source, []);
    return { name: project.name, files: project.files, project };
  });
  const prepared = await prepareUp(session, session.project!, { named: [], waitTimeout: 600 }, async () => undefined);
  const content = JSON.parse(JSON.stringify(prepared.content));
  const { client: api, clock, files } = session.objects;
  let migrations = 0;
  for (let life of [...lives, Infinity]) {
    const write = async <T>(effect: () => Promise<T>): Promise<T> => {
      if (life-- <= 0) throw new Crash();
      const result = await effect();
      if (life-- <= 0) throw new Crash();
      return result;
    };
    const client: ObjectClient = {
      ...api,
      create: (resource, ...rest) =>
        write(async () => {
          const created = await api.create(resource, ...rest);
          if (resource.kind === 'Job') migrations++;
          return created;
        }),
      update: (...call) => write(() => api.update(...call)),
      patch: (...call) => write(() => api.patch(...call)),
      delete: (...call) => write(() => api.delete(...call)),
    };
    const journal = new Journal(stored, (change) =>
      write(async () => {
        stored = Object.fromEntries(Object.entries({ ...stored, ...change }).filter(([, value]) => value !== null));
      }),
    );
    const objects = new ProjectObjects(client, clock, 'shop', 'shop', files);
    const job = { id: 'uid', spec: { command: 'up' }, author: 'ann', content, journal };
    await carryOut({ ...session, objects }, { ...job, isTemporary: (error) => error instanceof Crash }).catch(
      (error) => {
        if (!(error instanceof Crash)) throw error;
      },
    );
    if (stored.finishedAt !== undefined) break;
  }
  return { status: stored, migrations };
}

it.each([
  ['succeeds', 'web:2', 'Deployed', 2],
  ['fails', 'missing', 'Failed', 1],
])(
  'ends a release that %s in the same state, and migrates once, wherever its leaders die',
  async (_, image, phase, serving) => {
    await fc.assert(
      fc.property(fc.array(fc.nat(24), { maxLength: 12, size: 'max' }), async (lives) => {
        const shop = new Shop();
        await shop.up(version(1));
        const { status, migrations } = await deployWithCrashes(shop, version(2, image), lives);
        expect([status.phase, status.number, migrations]).toEqual([phase, 2, 1]);
        expect(await shop.list('Deployment')).toEqual([`deployment/only-in-${serving}`, 'deployment/web']);
        const [container] = shop.api.get(resources.deployments, 'shop/web')!.spec!.template.spec!.containers;
        const secret = shop.api.get(resources.secrets, `shop/${container!.env![0]!.valueFrom!.secretKeyRef!.name}`);
        expect([container!.image, secret?.data]).toEqual([`web:${serving}`, { VERSION: btoa(String(serving)) }]);
        const { objects } = shop.session();
        const records = await listRecords(objects);
        expect([records.length, findCurrent(records)?.number]).toEqual([2, serving]);
        expect(await listHistory(objects)).toEqual(records);
        for (const record of records) await readRecord(objects, record);
      }),
      { numRuns: 40 },
    );
  },
);

it.each([
  ['after its Job has run', version(2, 'missing'), true],
  [
    'only if a Job has started',
    {
      services: { web: { image: 'missing', restart: 'always' }, migrate: { image: 'migrate:1', depends_on: ['web'] } },
    },
    false,
  ],
])('advises the snapshot of a failed release %s', async (_, file, isAdvised) => {
  const shop = new Shop();
  await shop.up(version(1));
  const { status } = await deployWithCrashes(shop, file, [], { snapshots: [{ claim: 'data', snapshot: 'before' }] });
  expect(status.phase).toBe('Failed');
  expect(status.message!.includes('nestor volume rollback shop/data before')).toBe(isAdvised);
});
