import * as fc from 'fast-check';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import { type ReleaseStatus } from '#compose/releases';
import { Shop } from '../engine.fixture';
import { ProjectObjects } from '../state/project-objects';
import { listHistory } from '../state/records';
import { carryOutRemoval } from './carry-out-removal';
import { Journal } from './journal';

class Crash extends Error {}

const db = { image: 'db', restart: 'always', volumes: ['data:/data'] };
const web = { image: 'web', restart: 'always', depends_on: ['db'], volumes: ['files:/files'] };
const file = { services: { db, web }, volumes: { data: {}, files: {} } };

it.each([
  ['the project', [], ['persistentvolumeclaim/data'], []],
  ['a service', ['web'], ['deployment/db', 'persistentvolumeclaim/data'], ['up', 'down']],
])('removes %s and only the named claim, wherever its leaders die', async (_, named, remaining, commands) => {
  await fc.assert(
    fc.property(fc.array(fc.nat(12), { maxLength: 6, size: 'max' }), async (lives) => {
      const shop = new Shop();
      await shop.up(file);
      const session = shop.session();
      const { client: api, clock } = session.objects;
      const uid = shop.api.get(resources.persistentVolumeClaims, 'shop/files')!.metadata!.uid!;
      const removal = { named, removesOrphans: true, claims: [{ name: 'files', uid }] };
      let stored: ReleaseStatus = {};
      for (let life of [...lives, Infinity]) {
        const write = async <T>(effect: () => Promise<T>): Promise<T> => {
          if (life-- <= 0) throw new Crash();
          const result = await effect();
          if (life-- <= 0) throw new Crash();
          return result;
        };
        const client: ObjectClient = {
          ...api,
          create: (...call) => write(() => api.create(...call)),
          delete: (...call) => write(() => api.delete(...call)),
        };
        const journal: Journal = new Journal(stored, () => write(async () => void (stored = journal.status)));
        const isTemporary = (error: unknown) => error instanceof Crash;
        const job = { id: 'uid', spec: { command: 'down' }, author: 'ann', journal, isTemporary };
        const objects = new ProjectObjects(client, clock, 'shop', 'shop');
        await carryOutRemoval({ ...session, objects }, job, removal).catch((error: unknown) => {
          if (!isTemporary(error)) throw error;
        });
        if (stored.finishedAt !== undefined) break;
      }
      expect(stored.phase).toBe('Removed');
      expect(await shop.list('Deployment', 'PersistentVolumeClaim')).toEqual(remaining);
      expect((await listHistory(session.objects)).map(({ command }) => command)).toEqual(commands);
    }),
    { numRuns: 15 },
  );
});
