import { FakeClock } from '#testing';
import { openStore } from '../open-store';
import { SimulatedFiles } from '../simulated-files.fixture';
import { inspectMember, salvageMember } from './salvage-member';
import { StoreCluster } from './store-cluster.fixture';

let cluster: StoreCluster;
beforeEach(async () => {
  cluster = await new StoreCluster(3).start();
});
afterEach(() => cluster.close());

it('salvages an acknowledged write of whose commit the survivor has not heard', async () => {
  const { store: leader } = await cluster.leader();
  const [survivor, other] = await cluster.followers();
  await cluster.during(survivor!.store!.put({ key: 'early', value: Buffer.from('1') }));
  await survivor!.store!.snapshot();
  cluster.crash(other!);
  const { raftIndex = 0, clusterId, term } = await leader!.status();
  cluster.network.fate = (message) => ('commit' in message && message.commit > raftIndex ? [] : [1]);
  const { revision } = await cluster.during(leader!.put({ key: 'late', value: Buffer.from('2') }));
  cluster.crash(survivor!);
  const { files } = survivor!;
  const summary = await inspectMember('/store', files);
  expect(summary).toMatchObject({ revision: revision - 1, undecidedEntries: 1, lastTerm: term });

  await salvageMember('/store', { directory: '/new', files });
  const store = await openStore({ directory: '/new', clock: new FakeClock(), files });
  try {
    expect((await store.range({ key: 'a', rangeEnd: 'z' })).kvs.map(({ key }) => key)).toEqual(['early', 'late']);
    expect((await store.status()).clusterId).not.toBe(clusterId);
    // A client may have seen revisions that the survivor lacks.
    await expect(store.range({ key: 'late', revision: revision + 1000 })).rejects.toMatchObject({ code: 'compacted' });
    expect(await inspectMember('/store', files)).toEqual(summary);
  } finally {
    await store.close();
  }
});

it('refuses to start a member that has lost its log', async () => {
  const [member] = await cluster.followers();
  cluster.crash(member!);
  member!.files = new SimulatedFiles();
  await expect(cluster.during(cluster.open(member!, 'existing'))).rejects.toThrow('has run before');
});
