import fc from 'fast-check';
import { resources } from '#api';
import { createBusClient } from '#client';
import { createInformerFactory } from '#controller';
import { systemClock } from '#machinery';
import { silentLogger } from '#telemetry';
import { type Harness, startHarness } from '../../testing/harness';

const path = '/apis/scheduling.k8s.io/v1/priorityclasses';
const names = fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 4 });

describe('a stream of events without subscribers', () => {
  let harness: Harness;
  beforeAll(async () => (harness = await startHarness()));
  afterAll(() => harness.stop());

  /** For each name, creates the PriorityClass, or deletes it if it exists. */
  const toggle = async (objects: readonly string[]): Promise<void> => {
    for (const name of objects) {
      const { status } = await harness.call('POST', path, { body: { metadata: { name }, value: 1 } });
      if (status === 409) await harness.call('DELETE', `${path}/${name}`);
    }
  };

  it('hides no change from an informer, whenever that starts', async () => {
    const common = { bus: harness.bus, clock: systemClock, random: Math.random, logger: silentLogger() };
    const client = createBusClient({ ...common, user: 'admin', userAgent: 'test' });
    const property = fc.asyncProperty(names, names, async (before, during) => {
      await toggle(before);
      const informers = createInformerFactory({ ...common, client });
      const informer = informers.informer(resources.priorityClasses);
      await toggle(during);
      const { items } = await client.list(resources.priorityClasses);
      const last = await harness.call('POST', path, { body: { metadata: { name: 'last' }, value: 1 } });
      await informer.waitFor(Number(last.body.metadata.resourceVersion));
      expect(new Set(informer.lister.list())).toEqual(new Set([...items, last.body]));
      await informers.stop();
      await toggle(['last']);
    });
    await fc.assert(property, { numRuns: 20 });
  });
});
