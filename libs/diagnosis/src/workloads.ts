import { type PodSpec } from '#api';
import { appendTo, compareText, controllerOf, type DeepReadonly, isConditionTrue, type Labels } from '#machinery';
import { isPodTerminal, workloadOf } from '#pods';
import { type Field, type ObjectRef, refKey, refOf } from './problem';
import { type ClusterView, maximumHintCandidates, namespaceOf } from './cluster-view';
import { type AnyObject, type Kind, type Of } from './snapshot';

export type Spec = DeepReadonly<PodSpec>;
export type Container = Spec['containers'][number];

/** The topmost controller of some pods, or a pod without one. */
export interface Workload {
  readonly ref: ObjectRef;
  readonly namespace: string;
  /** The labels and the spec of its pod template. If the controller cannot be read, they are from one of its pods. */
  readonly labels: Labels;
  readonly spec: Spec;
  /** Where `spec` is in the object. */
  readonly specField: Field;
  /** False if it is scaled to zero, suspended, finished or being deleted. */
  readonly wantsPods: boolean;
  readonly pods: Of<'Pod'>[];
  /** The object itself, and the ReplicaSets or Jobs between it and its pods. */
  readonly controllers: AnyObject[];
}

/** Owners come before what they own. */
const controllerKinds = ['Deployment', 'StatefulSet', 'DaemonSet', 'CronJob', 'ReplicaSet', 'Job'] as const;
type Controller = Of<(typeof controllerKinds)[number]>;

export function isKind<K extends Kind>(object: AnyObject, kind: K): object is AnyObject & Of<K> {
  return object.kind === kind;
}

export function isJobFinished(job: Of<'Job'>): boolean {
  return ['Complete', 'Failed', 'SuccessCriteriaMet'].some((type) => isConditionTrue(job.status, type));
}

/** Whether it is a Job or a CronJob, whose pods are meant to end. */
export function isBatch({ ref }: Workload): boolean {
  return ref.kind === 'Job' || ref.kind === 'CronJob';
}

/** Init containers and containers, each with its path in the pod spec. */
export function containersOf(spec: Spec): { container: Container; field: Field }[] {
  return (['initContainers', 'containers'] as const).flatMap((list) =>
    (spec[list] ?? []).map((container, index) => ({ container, field: [list, index] })),
  );
}

function wantsPods(controller: Controller): boolean {
  const { spec = {}, metadata } = controller as AnyObject & { spec?: { replicas?: number; suspend?: boolean } };
  if (metadata?.deletionTimestamp !== undefined || spec.replicas === 0 || spec.suspend === true) return false;
  if (controller.kind === 'DaemonSet') return (controller as Of<'DaemonSet'>).status?.desiredNumberScheduled !== 0;
  return controller.kind !== 'Job' || !isJobFinished(controller as Of<'Job'>);
}

function fromController(controller: Controller): Workload {
  const isCronJob = controller.kind === 'CronJob';
  const { template } =
    (isCronJob ? (controller as Of<'CronJob'>).spec?.jobTemplate : (controller as Of<'Job'>))?.spec ?? {};
  return {
    ref: refOf(controller),
    namespace: namespaceOf(controller),
    labels: template?.metadata?.labels ?? {},
    spec: template?.spec ?? { containers: [] },
    specField: [...(isCronJob ? ['spec', 'jobTemplate'] : []), 'spec', 'template', 'spec'],
    wantsPods: wantsPods(controller),
    pods: [],
    controllers: [],
  };
}

function fromPod(pod: Of<'Pod'>, ref: ObjectRef): Workload {
  return {
    ref,
    namespace: namespaceOf(pod),
    labels: pod.metadata?.labels ?? {},
    spec: pod.spec ?? { containers: [] },
    specField: ref.kind === 'Pod' ? ['spec'] : ['spec', 'template', 'spec'],
    wantsPods: !isPodTerminal(pod) && pod.metadata?.deletionTimestamp === undefined,
    pods: [],
    controllers: [],
  };
}

export function hasLabels(labels: Labels | undefined, selector: Labels): boolean {
  return Object.entries(selector).every(([key, value]) => labels?.[key] === value);
}

/** The workloads of a cluster, indexed by their parts and their labels. */
export class Workloads {
  readonly all: Workload[] = [];
  private readonly byPart = new Map<string, Workload>();
  private readonly byLabel = new Map<string, Workload[]>();
  private readonly byNamespace = new Map<string, Workload[]>();

  constructor(view: ClusterView) {
    for (const controller of controllerKinds.flatMap((kind): readonly Controller[] => view.all(kind))) {
      const workload = this.ownerOf(controller) ?? this.add(fromController(controller));
      workload.controllers.push(controller);
      this.byPart.set(refKey(refOf(controller)), workload);
    }
    for (const pod of view.all('Pod')) {
      const workload = this.ownerOf(pod) ?? this.ofUnreadController(pod);
      workload.pods.push(pod);
      this.byPart.set(refKey(refOf(pod)), workload);
    }
    for (const workload of this.all) this.indexLabels(workload);
  }

  /** The workload that an object is, or is a part of. */
  of(ref: Omit<ObjectRef, 'apiVersion'>): Workload | undefined {
    return this.byPart.get(refKey(ref));
  }

  within(namespace: string): readonly Workload[] {
    return this.byNamespace.get(namespace) ?? [];
  }

  /** The workloads to search for a misspelled selector. Limited, because each unmatched selector is compared with all of them. */
  hintCandidates(namespace: string): readonly Workload[] {
    return this.within(namespace).slice(0, maximumHintCandidates);
  }

  /** The workloads whose template or pods have all labels of a selector. An empty selector selects nothing. */
  selectedBy(namespace: string, selector: Labels = {}): Workload[] {
    const lists = Object.entries(selector).map(
      ([key, value]) => this.byLabel.get(`${namespace}/${key}=${value}`) ?? [],
    );
    const [shortest = []] = lists.sort((a, b) => a.length - b.length);
    return shortest.filter(
      ({ labels, pods }) =>
        hasLabels(labels, selector) || pods.some((pod) => hasLabels(pod.metadata?.labels, selector)),
    );
  }

  private ownerOf(object: AnyObject): Workload | undefined {
    const owner = controllerOf(object);
    return owner && this.of({ kind: owner.kind, namespace: namespaceOf(object), name: owner.name });
  }

  private ofUnreadController(pod: Of<'Pod'>): Workload {
    // A static pod is owned by its node.
    const ref = controllerOf(pod)?.kind === 'Node' ? refOf(pod) : { ...workloadOf(pod), namespace: namespaceOf(pod) };
    return this.of(ref) ?? this.add(fromPod(pod, ref));
  }

  private add(workload: Workload): Workload {
    this.all.push(workload);
    this.byPart.set(refKey(workload.ref), workload);
    appendTo(this.byNamespace, workload.namespace, workload);
    return workload;
  }

  private indexLabels(workload: Workload): void {
    const pairs = new Set<string>();
    for (const labels of [workload.labels, ...workload.pods.map((pod) => pod.metadata?.labels ?? {})]) {
      for (const [key, value] of Object.entries(labels)) pairs.add(`${workload.namespace}/${key}=${value}`);
    }
    for (const pair of pairs) appendTo(this.byLabel, pair, workload);
  }
}

/** Oldest first. */
export function byAge(a: AnyObject, b: AnyObject): number {
  return compareText(a.metadata?.creationTimestamp ?? '', b.metadata?.creationTimestamp ?? '');
}
