import { type Pod, resources } from '#api';
import { leaveFilesAnnotation, restartAnnotation } from '#pods';
import { type SavedFiles } from '#runtime';
import { AgentHarness } from '../testing/agent-harness';

let harness: AgentHarness;
/** By name: the container that the files are from. */
let saved: Map<string, string>;
let saveError: Error | undefined;

function addPod(name: string, annotations: Record<string, string>, namespace = 'default'): void {
  const change = (pod: Pod): void => {
    Object.assign(pod.metadata!, { annotations, namespace });
    pod.spec!.restartPolicy = 'Never';
  };
  harness.cluster.add(harness.pod(name, change));
}

/** Ends the pod and deletes it, as `compose stop` and `start` do. Resolves with the ID of its container. */
async function replace(annotations: Record<string, string>): Promise<string> {
  addPod('old', { revision: 'a', ...annotations });
  await harness.run(100);
  const [{ id, name } = { id: '', name: '' }] = harness.runtime.containers.values();
  harness.runtime.exit(name);
  await harness.run(100);
  harness.cluster.remove(resources.pods, 'default/old');
  return id;
}

/** The container whose files the pod's container has got. */
function findPredecessor(pod: string): string | undefined {
  const { containers, configs } = harness.runtime;
  const own = containers.values().find((one) => one.pod.name === pod);
  if (own === undefined) throw new Error(`${pod} has no container`);
  return saved.get(configs.get(own.id)?.savedFiles ?? '');
}

beforeEach(async () => {
  harness = new AgentHarness();
  saved = new Map();
  saveError = undefined;
  const savedFiles: SavedFiles = {
    save: async (id, name) => {
      if (saveError !== undefined) throw saveError;
      saved.set(name, id);
    },
    list: async () => [...saved.keys()],
    remove: async (name) => void saved.delete(name),
  };
  Object.assign(harness.runtime, { savedFiles });
  await harness.start();
});
afterEach(() => harness.stop());

const leaving = { [leaveFilesAnnotation]: 'revision' };

it('gives the files of a deleted pod to one successor, which may arrive at once', async () => {
  const id = await replace(leaving);
  addPod('first', { revision: 'a' });
  addPod('second', { revision: 'a' });
  await harness.run(100);
  expect(['first', 'second'].flatMap((name) => findPredecessor(name) ?? [])).toEqual([id]);
});

it('gives each replica the files of the replica with its number, in whatever order they arrive', async () => {
  const ends = ['c', 'a', 'd', 'b'];
  for (const end of ends) addPod(`old-${end}`, { revision: 'a', ...leaving });
  await harness.run(100);
  const containers = [...harness.runtime.containers.values()];
  const ids = ends.map((end) => containers.find(({ pod }) => pod.name === `old-${end}`)?.id);
  for (const { name } of containers) harness.runtime.exit(name);
  await harness.run(100);
  for (const end of ends) harness.cluster.remove(resources.pods, `default/old-${end}`);
  for (const end of ends.toReversed()) {
    addPod(`new-${end}`, { revision: 'a' });
    await harness.run(30);
  }
  await harness.run(100);
  expect(ends.map((end) => findPredecessor(`new-${end}`))).toEqual(ids);
});

it('gives them to no pod of another revision or namespace, and removes them after ten minutes', async () => {
  await replace(leaving);
  addPod('recreated', { revision: 'b' });
  addPod('foreign', { revision: 'a' }, 'other');
  await harness.run(500_000);
  expect(['recreated', 'foreign'].map(findPredecessor)).toEqual([undefined, undefined]);
  expect(saved.size).toBe(1);
  await harness.run(200_000);
  expect(saved.size).toBe(0);
});

it('saves nothing of a pod that is deleted without the annotation', async () => {
  await replace({});
  await harness.run(100);
  expect([saved.size, harness.runtime.containers.size]).toEqual([0, 0]);
});

it('starts no successor without the files while they cannot be saved', async () => {
  saveError = new Error('no space left on device');
  const id = await replace(leaving);
  addPod('new', { revision: 'a' });
  await harness.run(100);
  expect(harness.status('new').containerStatuses?.[0]?.state?.waiting?.message).toBe('no space left on device');
  saveError = undefined;
  await harness.run(60_000);
  expect(findPredecessor('new')).toBe(id);
});

it.each([
  ["keeps the files of a suspended pod with Docker's restarts", { [restartAnnotation]: 'always' }, true],
  ['keeps no files of any other suspended pod', {}, false],
])('%s', async (_, annotations, keepsFiles) => {
  addPod('web', annotations);
  await harness.run(100);
  const [id] = harness.runtime.containers.keys();
  await Promise.all([harness.agent!.pods.suspend('uid-web'), harness.run(1000)]);
  await harness.agent!.stop();
  await harness.start();
  await harness.run(100);
  expect(findPredecessor('web')).toBe(keepsFiles ? id : undefined);
});
