import { type ObjectClient } from '#client';
import {
  causesOf,
  type ConnectionTrace,
  diagnose,
  findCrowdingNotes,
  findStoppedProjects,
  formatRef,
  type Hop,
  isOutage,
  likelyName,
  mergeProblems,
  neededResources,
  type ObjectRef,
  type Problem,
  refKey,
  refOf,
  type Snapshot,
  traceConnection,
  traceUrl,
} from '#diagnosis';
import {
  type Coverage,
  gather,
  type Gathered,
  type GatherOptions,
  inspectionTimeFor,
  type Inspector,
  investigate,
  type ReadProblems,
} from '#diagnosis/gather';
import { controllerOf, type DeepReadonly, ignoring, type KubernetesObject, UserError } from '#machinery';
import { type Question } from './question';
import { type Target, TargetResolver } from './targets';

/** What `nestor why` prints, also as JSON. */
export interface Report extends Coverage {
  readonly causes: readonly Problem[];
  /** Stopped projects, and risks for workloads that work now. They do not change the exit code. */
  readonly notes?: readonly Problem[];
  /** For a name without a kind: the objects that have it. */
  readonly subjects?: readonly ObjectRef[];
  /** For a URL: the objects that serve it. */
  readonly route?: readonly ObjectRef[];
  readonly hops?: readonly Hop[];
  /** For a connection. */
  readonly steps?: ConnectionTrace['steps'];
}

export interface Scope {
  /** The namespace on the command line. */
  readonly namespace?: string;
  readonly allNamespaces?: boolean;
  /** The namespace of the context. */
  readonly home: string;
}

/** What an inquiry uses besides the objects of the API. */
export interface Sources {
  /** Default: no pod is inspected. */
  readonly inspector?: Inspector;
  /** Default: longer for a distant API than for a near one. */
  readonly inspectionMs?: number;
  /** From `readClusterProblems`. It takes seconds while a machine is down, so the caller starts it early. */
  readonly clusterProblems?: Promise<ReadProblems>;
}

/** How many connections the client of an inquiry needs to read all kinds in two round trips. */
export const inquiryConnections = 20;

const podOwners = new Set(['Pod', 'Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet', 'Job', 'CronJob']);

/** The kinds among which a name without a kind is searched. */
const namedKinds = new Set([
  ...podOwners,
  'Service',
  'Ingress',
  'HTTPRoute',
  'PersistentVolumeClaim',
  'Namespace',
  'Node',
]);

/** The questions of `nestor why`, asked with the rights of a client. */
export class Inquiry {
  private readonly targets: TargetResolver;
  private gatherMs = 0;

  constructor(
    private readonly client: ObjectClient,
    private readonly scope: Scope,
    private readonly sources: Sources = {},
  ) {
    this.targets = new TargetResolver(client, scope.namespace ?? scope.home);
  }

  answer(question: Question): Promise<Report> {
    switch (question.about) {
      case 'everything':
        return this.everything();
      case 'url':
        return this.url(question.url);
      case 'name':
        return this.named(question.name);
      case 'objects':
        return this.objects(question.names);
      case 'connection':
        return this.connection(question.from, question.to);
    }
  }

  private async everything(): Promise<Report> {
    const { namespace: name } = this.scope;
    const snapshot = await this.read(name === undefined ? undefined : [name]);
    const { causes, ...coverage } = await this.analyze(snapshot, (known) => ({ causes: diagnose(known) }));
    const isRelevant = (cause: Problem): boolean =>
      name === undefined || causesOf([cause], { kind: 'Namespace', name }).length > 0;
    const report = { causes: causes.filter(isRelevant), notes: findNotes(snapshot), ...coverage };
    return this.addClusterProblems(report, isRelevant);
  }

  private async url(url: URL): Promise<Report> {
    const { namespace } = this.scope;
    const snapshot = await this.read(
      namespace === undefined ? undefined : [namespace],
      (known) => traceUrl(known, url).route.at(-1)?.namespace,
    );
    const trace = await this.analyze(snapshot, (known) => traceUrl(known, url));
    const hidden = snapshot.unread.find(({ resource }) => resource === 'ingresses');
    if (trace.route.length === 0 && hidden !== undefined) {
      throw new UserError(
        `nothing that you can read serves ${url.href}; name its namespace with -n: ${hidden.message}`,
      );
    }
    return this.addClusterProblems(trace, () => false);
  }

  /** The context's namespace comes first. The others follow, because a Compose project has a namespace of its own. */
  private async named(name: string): Promise<Report> {
    const { namespace, allNamespaces, home } = this.scope;
    // The objects of the Compose service `My_DB` are named `my-db`.
    const wanted = name.toLowerCase().replaceAll('_', '-');
    const snapshot = await this.read(namespace === undefined ? undefined : [namespace]);
    const candidates = snapshot.objects.filter(({ kind = '' }) => namedKinds.has(kind));
    const found = candidates.filter(({ metadata }) => metadata?.name === wanted);
    const preferred = found.filter(({ metadata }) => metadata?.namespace === (namespace ?? home));
    const objects = allNamespaces || preferred.length === 0 ? found : preferred;
    if (objects.length === 0) {
      const place = namespace === undefined ? '' : ` in namespace ${namespace}`;
      const names = candidates.map((object) => refOf(object).name);
      const hint = didYouMean(wanted, names) || '; for another kind, write kind/name';
      throw new UserError(`found no workload, Service or route "${name}"${place}${hint}`);
    }
    return { ...(await this.diagnoseObjects(objects)), subjects: objects.map((object) => refOf(object)) };
  }

  private async objects(names: readonly string[]): Promise<Report> {
    const targets = await Promise.all(names.map((name) => this.targets.resolve(name)));
    return this.diagnoseObjects((await Promise.all(targets.map((target) => this.find(target)))).flat());
  }

  /** Reads only their namespaces, so that no other workload uses up the limits on logs and inspections. */
  private async diagnoseObjects(objects: readonly DeepReadonly<KubernetesObject>[]): Promise<Report> {
    const namespaces = objects.map(({ kind, metadata }) =>
      kind === 'Namespace' ? metadata?.name : metadata?.namespace,
    );
    const snapshot = await this.read(namespaces.every((each) => each !== undefined) ? namespaces : undefined);
    // An object of another kind may wait for a finalizer, or report that it is not ready.
    const others = objects.filter(({ kind }) => !neededResources.some((resource) => resource.kind === kind));
    const whole = { ...snapshot, objects: [...snapshot.objects, ...others] };
    const { causes, ...coverage } = await this.analyze(whole, (known) => ({ causes: diagnose(known) }));
    const isRelevant = (cause: Problem): boolean => objects.some((one) => causesOf([cause], subjectOf(one)).length > 0);
    const notes = findNotes(snapshot).filter(isRelevant);
    return this.addClusterProblems({ causes: causes.filter(isRelevant), notes, ...coverage }, isRelevant);
  }

  private async connection(fromName: string, toName: string): Promise<Report> {
    const source = await this.targets.resolve(fromName);
    const { ref: to, port } = await this.targets.resolve(toName, { hasPort: true });
    const from = source.ref;
    if (!podOwners.has(from.kind)) throw new UserError(`--from needs a pod or a workload, not ${formatRef(from)}`);
    if (!podOwners.has(to.kind) && to.kind !== 'Service')
      throw new UserError(`--to needs a Service, a pod or a workload, not ${formatRef(to)}`);
    await this.find(source);
    const namespaces = [from.namespace ?? '', to.namespace ?? ''];
    const snapshot = await this.read([...namespaces, 'kube-system']);
    const unread = snapshot.unread.filter(({ namespace }) => namespace === undefined || namespaces.includes(namespace));
    const trace = await this.analyze({ ...snapshot, unread }, (known) => traceConnection(known, { from, to, port }));
    return this.addClusterProblems(trace, () => false);
  }

  private analyze<T>(snapshot: Gathered, analysis: (known: Snapshot) => T): Promise<T & Coverage> {
    const { inspector, inspectionMs = inspectionTimeFor(this.gatherMs) } = this.sources;
    return investigate(this.client, snapshot, analysis, inspector, inspectionMs);
  }

  private async addClusterProblems(report: Report, isRelevant: (problem: Problem) => boolean): Promise<Report> {
    const { problems = [], unread = [] } = (await this.sources.clusterProblems) ?? {};
    const merged = mergeRelevantProblems(problems, report.causes, isRelevant);
    const causes = merged.filter(({ isExpected }) => !isExpected);
    const expected = merged.filter(({ isExpected }) => isExpected);
    const notes = expected.length === 0 ? report.notes : [...expected, ...(report.notes ?? [])];
    return { ...report, causes, notes, unread: [...report.unread, ...unread] };
  }

  /** @throws UserError if a namespace does not exist, or if the user may read no pods, so that "no problems" would mean nothing */
  private async read(namespaces: readonly string[] | undefined, focus?: GatherOptions['focus']): Promise<Gathered> {
    const startedAt = performance.now();
    const snapshot = await gather(this.client, {
      namespaces,
      focus,
      parallelReads: inquiryConnections,
      fallbackNamespaces: [this.scope.home],
      now: Date.now(),
    });
    this.gatherMs = performance.now() - startedAt;
    if (!snapshot.listed.some(({ kind }) => kind === 'Pod')) {
      const denial =
        snapshot.unread.findLast(({ resource }) => resource === 'pods')?.message ?? 'the server has no pods API';
      throw new UserError(`cannot read pods; choose a namespace that you may read with -n: ${denial}`);
    }
    const existing = snapshot.objects.filter(({ kind }) => kind === 'Namespace').map((object) => refOf(object).name);
    const missing = existing.length === 0 ? undefined : namespaces?.find((name) => !existing.includes(name));
    if (missing !== undefined)
      throw new UserError(`there is no namespace "${missing}"${didYouMean(missing, existing)}`);
    return snapshot;
  }

  private async find({ resource, ref }: Target): Promise<DeepReadonly<KubernetesObject>[]> {
    const { apiVersion, kind, name } = ref;
    const namespace = this.scope.allNamespaces ? undefined : ref.namespace;
    if (!this.scope.allNamespaces) {
      const exact = await ignoring(this.client.get(resource, { namespace: namespace ?? '', name }), 'NotFound');
      if (exact !== undefined) return [exact];
    }
    const { items } = await this.client.list(resource, { namespace });
    const found = items
      .filter(({ metadata }) => metadata?.name === name)
      .map((item) => ({ ...item, apiVersion, kind }));
    if (found.length > 0) return found;
    const place = namespace === undefined ? '' : ` in namespace ${namespace}`;
    const hint = didYouMean(
      name,
      items.map((item) => refOf(item).name),
    );
    throw new UserError(
      `${formatRef(ref)} not found${place}${hint || (place && '; -n selects another, -A searches all')}`,
    );
  }
}

/**
 * Adds problems of the cluster to the diagnosed causes of a question: the outages, which may explain anything, the problems that concern
 * the question, and the problems with the same subject as a cause.
 */
export function mergeRelevantProblems(
  ofCluster: readonly Problem[],
  diagnosed: readonly Problem[],
  isRelevant: (problem: Problem) => boolean,
): Problem[] {
  const subjects = new Set(diagnosed.map(({ object }) => refKey(object)));
  const relevant = ofCluster.filter(
    (problem) => isOutage(problem) || isRelevant(problem) || subjects.has(refKey(problem.object)),
  );
  return mergeProblems(relevant, diagnosed);
}

function findNotes(snapshot: Snapshot): Problem[] {
  return [...findStoppedProjects(snapshot), ...findCrowdingNotes(snapshot)];
}

/** The causes of a ReplicaSet are reported in its Deployment, and the causes of a Job in its CronJob. */
function subjectOf(object: DeepReadonly<KubernetesObject>): ObjectRef {
  const owner = controllerOf(object);
  const isPart =
    (object.kind === 'ReplicaSet' && owner?.kind === 'Deployment') ||
    (object.kind === 'Job' && owner?.kind === 'CronJob');
  return isPart ? { ...refOf(object), kind: owner.kind, name: owner.name } : refOf(object);
}

function didYouMean(name: string, candidates: readonly string[]): string {
  const suggestion = likelyName(name, candidates);
  return suggestion === undefined ? '' : `; did you mean "${suggestion}"?`;
}
