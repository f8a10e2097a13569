import { type ControllerDependencies } from '#controller';
import { claimRef, clusterRef, componentRef, createProblem, machineRef, type Problem, problemsPath } from '#diagnosis';
import { serviceUnavailable } from '#machinery';
import { type ApiServers } from '../cluster/api-servers';
import { type OwnNamespaces } from '../namespaces/own-namespaces';
import { type Session } from '../sessions/session';
import { CausesController } from './causes.controller';
import { ClusterProblemReader } from './cluster-problem-reader';
import { Diagnoses } from './diagnoses';
import { DiagnosisThreads } from './diagnosis-threads';

const silentNode = { metadata: { name: 'host3' }, status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } };
const unreachable = createProblem('server-unreachable', machineRef('host3'), { machine: 'host3', lostServer: 'host3' });
const outage = createProblem('store-majority-lost', componentRef('store'), { responding: 1, total: 3 });
const fullVolume = createProblem('volume-full', claimRef('shop/data'), {});
const overdue = createProblem('backup-overdue', clusterRef('backups'), { time: '2026-01-01T03:00:00Z' });

function setUp(readProblems: () => Promise<readonly Problem[]>, { isStoreDown = false } = {}) {
  const state = { time: 0, problemReads: 0, nodeLists: 0 };
  const fetchText: ApiServers['fetchText'] = (_, { path }) => {
    if (isStoreDown) return Promise.reject(serviceUnavailable('the store has no leader'));
    if (!path.startsWith('/api/v1/nodes')) return Promise.resolve('{}');
    state.nodeLists++;
    return Promise.resolve(JSON.stringify({ items: [silentNode] }));
  };
  const fetch: ApiServers['fetch'] = async (_, { path }) => {
    expect(path).toContain(problemsPath);
    state.problemReads++;
    return { problems: await readProblems() };
  };
  const apiServers = { fetch, fetchText } as ApiServers;
  const namespaces = { of: () => Promise.resolve([]) } as unknown as OwnNamespaces;
  const dependencies = { clock: { now: () => state.time, monotonic: () => state.time } } as ControllerDependencies;
  const diagnoses = new Diagnoses(apiServers, namespaces, new DiagnosisThreads(), dependencies);
  const controller = new CausesController(diagnoses, new ClusterProblemReader(apiServers, namespaces, dependencies));
  const session = (id: string) => ({ id, credentials: { token: id } }) as Session;
  const list = (query = {}, id = 'admin') => controller.list(session(id), query);
  return { list, diagnose: (id: string) => diagnoses.of(session(id), undefined), state };
}

const reporting = (...problems: Problem[]) => setUp(() => Promise.resolve(problems));

it("replaces a diagnosed cause with the cluster's more specific problem, and translates its steps", async () => {
  const { items } = await reporting(unreachable).list({ language: 'zh' });
  expect(items).toMatchObject([{ id: 'server-unreachable', isOutage: false }]);
  expect(items[0]?.steps).toMatchObject([
    { purpose: '重新启动服务器', elsewhere: 'machine', commandLine: 'systemctl restart nestor-server' },
    { elsewhere: 'server', commandLine: 'nestor server remove host3' },
  ]);
});

it.each([
  [{ namespace: 'shop' }, ['store-majority-lost', 'volume-full']],
  [{ namespace: 'blog' }, ['store-majority-lost']],
  [{ namespace: 'shop', kind: 'Service', name: 'web' }, ['store-majority-lost']],
])('lists the outages and the problems that concern %j', async (query, ids) => {
  const { items } = await reporting(outage, fullVolume, overdue).list(query);
  expect(items.map(({ id }) => id)).toEqual(ids);
});

it('lists the problems of the cluster when the workloads cannot be read', async () => {
  expect(await setUp(() => Promise.resolve([outage]), { isStoreDown: true }).list()).toMatchObject({
    items: [{ id: 'store-majority-lost', isOutage: true }],
    unread: [{ resource: 'workloads', isForbidden: false }],
  });
});

it('fails if the workloads cannot be read, and no problem explains that', async () => {
  await expect(setUp(() => Promise.resolve([]), { isStoreDown: true }).list()).rejects.toThrow('no leader');
});

it('says that the problems of the cluster could not be read', async () => {
  const { unread } = await setUp(() => Promise.reject(new Error('timed out'))).list({ namespace: 'shop' });
  expect(unread).toMatchObject([{ resource: 'problems of the cluster', isForbidden: false }]);
});

it('does not add a step that the gateway has withheld', async () => {
  const { items } = await reporting({ ...overdue, steps: [] }).list({ only: 'cluster' });
  expect(items).toMatchObject([{ id: 'backup-overdue', steps: [] }]);
});

it('keeps diagnosing while the gateway waits for a machine, and does not count that time', async () => {
  let respond: (problems: Problem[]) => void = () => undefined;
  const response = new Promise<Problem[]>((resolve) => (respond = resolve));
  const { list, diagnose, state } = setUp(() => response);
  const waiting = ['a', 'a', 'b', 'c'].map((id) => list({}, id));
  await Promise.all(['a', 'b', 'c', 'd'].map(diagnose));
  state.time += 15_000;
  respond([]);
  expect((await Promise.all(waiting)).map(({ refreshAfterMs }) => refreshAfterMs)).toEqual(Array(4).fill(5_000));
  expect(state).toMatchObject({ problemReads: 3, nodeLists: 4 });
});
