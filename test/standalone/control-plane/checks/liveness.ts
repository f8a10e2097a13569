// What must be true some time after the last fault.
import { type Pod, type Resource, resources } from '#api';
import { keyOf, type KubernetesObject, type Stored } from '#machinery';
import { type Host } from '../stand-ins/host';
import { type Change, type Ledger, listDifferences } from './ledger';

const { daemonSets, deployments, endpointSlices, jobs, nodes, pods, replicaSets, services, statefulSets } = resources;

/** Whether an idle cluster makes this change too. A new leader is no heartbeat. */
export function isHeartbeat({ previous, object }: Change): boolean {
  return listDifferences(previous, object).every((field) => /^[\w.]+\.(renewTime|lastHeartbeatTime)=/.test(field));
}

/** Whether an idle cluster writes to this path of the API. */
export function isHeartbeatPath(path: string): boolean {
  return /\/leases\/|\/nodes\/[^/]+\/status/.test(path);
}

/** What the controllers and agents have yet to do. */
export async function listUnfinishedWork(
  ledger: Ledger,
  hosts: readonly Host[],
  gateways: readonly string[],
): Promise<string[]> {
  const work = [...findGarbage(ledger), ...compareWorkloads(ledger), ...compareServices(ledger, gateways)];
  for (const { name, runtime } of hosts) {
    const node = ledger.list(nodes).find(({ metadata }) => metadata.name === name);
    if (!hasCondition(node, 'Ready') || node?.spec?.taints?.length) work.push(`${name} is not ready, or has a taint`);
    const running = (await runtime.listContainers()).filter(({ state }) => state === 'running');
    const bound = ledger.list(pods).filter((pod) => pod.spec?.nodeName === name && !hasEnded(pod));
    const [actual, expected] = [running.map(({ pod }) => pod.name), bound.map(({ metadata }) => metadata.name)];
    work.push(...compare(`the pods that run on ${name}`, actual, expected));
  }
  return work;
}

type WithConditions = { readonly status?: { readonly conditions?: readonly { type: string; status: string }[] } };

function hasCondition(object: WithConditions | undefined, type: string): boolean {
  return object?.status?.conditions?.some((one) => one.type === type && one.status === 'True') ?? false;
}

function hasEnded({ status }: Stored<Pod>): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

function compare(what: string, actual: readonly unknown[], expected: readonly unknown[]): string[] {
  const [is, should] = [actual, expected].map((values) => values.map(String).sort().join(', '));
  return is === should ? [] : [`${what} are [${is}] instead of [${should}]`];
}

function listLivePods(ledger: Ledger, namespace: string | undefined, app: string | undefined): Stored<Pod>[] {
  const live = ledger.list(pods).filter((pod) => !hasEnded(pod));
  return live.filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.['app'] === app);
}

function* findGarbage(ledger: Ledger): Generator<string> {
  const { namespaces, controllerRevisions, cronJobs } = resources;
  const owners = [deployments, replicaSets, statefulSets, daemonSets, jobs, cronJobs, services, namespaces];
  const kinds: Resource<KubernetesObject>[] = [...owners, pods, endpointSlices, controllerRevisions];
  const uids = new Set(kinds.flatMap((resource) => ledger.list(resource).map(({ metadata }) => metadata.uid)));
  const names = new Set(ledger.list(namespaces).map(({ metadata }) => metadata.name));
  for (const resource of kinds) {
    for (const object of ledger.list(resource)) {
      const { deletionTimestamp, ownerReferences = [], namespace } = object.metadata;
      const name = `${resource.kind} ${keyOf(object)}`;
      if (deletionTimestamp !== undefined) yield `${name} is still being deleted`;
      if (ownerReferences.some(({ uid }) => !uids.has(uid))) yield `${name} has outlived its owner`;
      if (namespace && !names.has(namespace)) yield `${name} has outlived its namespace`;
    }
  }
}

function* compareWorkloads(ledger: Ledger): Generator<string> {
  const replicated = [...ledger.list(deployments), ...ledger.list(statefulSets)];
  const sets = [
    ...replicated.map((set) => ({ set, wanted: set.spec!.replicas!, ready: set.status?.readyReplicas })),
    ...ledger
      .list(daemonSets)
      .map((set) => ({ set, wanted: ledger.list(nodes).length, ready: set.status?.numberReady })),
  ];
  for (const { set, wanted, ready = 0 } of sets) {
    const { namespace, name, generation } = set.metadata;
    const images = listLivePods(ledger, namespace, name).map(({ spec }) => spec!.containers[0]!.image);
    const expected = Array.from({ length: wanted }, () => set.spec!.template.spec!.containers[0]!.image);
    yield* compare(`the images of the pods of ${keyOf(set)}`, images, expected);
    if (ready !== wanted || set.status?.observedGeneration !== generation)
      yield `${keyOf(set)} wants ${wanted} pods in generation ${generation}, and reports ${JSON.stringify(set.status)}`;
  }
  for (const job of ledger.list(jobs))
    if (!hasCondition(job, 'Complete') && !hasCondition(job, 'Failed')) yield `Job ${keyOf(job)} has not finished`;
  for (const pod of ledger.list(pods)) {
    if (!hasEnded(pod) && !hasCondition(pod, 'Ready')) yield `Pod ${keyOf(pod)} is not ready`;
    if (pod.metadata.finalizers?.length) yield `Pod ${keyOf(pod)} still has a finalizer`;
  }
  for (const quota of ledger.list(resources.resourceQuotas)) {
    const live = ledger
      .list(pods)
      .filter((pod) => pod.metadata.namespace === quota.metadata.namespace && !hasEnded(pod));
    yield* compare(`the pods that ${keyOf(quota)} counts`, [quota.status?.used?.['pods']], [live.length]);
  }
}

function* compareServices(ledger: Ledger, gateways: readonly string[]): Generator<string> {
  const api = ledger.list(endpointSlices).find(({ metadata }) => metadata.name === 'kubernetes');
  const listed = api?.endpoints?.map(({ addresses }) => `${addresses[0]}:${api.ports?.[0]?.port}`) ?? [];
  yield* compare('the endpoints of default/kubernetes', listed, gateways);
  const reserved = ledger.list(resources.ipAddresses).map(({ metadata }) => metadata.name);
  const used = ledger.list(services).map(({ spec }) => spec?.clusterIP);
  yield* compare('the reserved cluster IPs', reserved, used);
  for (const service of ledger.list(services)) {
    const { metadata, spec } = service;
    if (spec?.selector === undefined) continue;
    const actual = ledger
      .list(endpointSlices)
      .filter((slice) => slice.metadata.ownerReferences?.[0]?.uid === metadata.uid)
      .flatMap(({ endpoints }) => endpoints ?? [])
      .map(({ addresses, conditions }) => (conditions?.ready ? addresses[0] : `${addresses[0]} (not ready)`));
    const expected = listLivePods(ledger, metadata.namespace, spec.selector['app']).map(({ status }) => status?.podIP);
    yield* compare(`the endpoints of ${keyOf(service)}`, actual, expected);
  }
}
