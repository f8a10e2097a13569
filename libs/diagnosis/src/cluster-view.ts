import { appendTo, type Labels, findCondition } from '#machinery';
import { hasStaleStatus } from '#pods';
import { refKey, refOf } from './problem';
import { type AnyObject, type Kind, neededResources, type Of, type Snapshot, type TlsCertificate } from './snapshot';

const apiVersions = new Map<string, string>(neededResources.map(({ kind, apiVersion }) => [kind, apiVersion]));

export const maximumHintCandidates = 300;
/** Many patterns are tried on each line of a log. */
const longestLine = 1000;

export const nameOf = (object: AnyObject): string => object.metadata?.name ?? '';
export const namespaceOf = (object: AnyObject): string => object.metadata?.namespace ?? '';

export function formatLabels(labels: Labels): string {
  return Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
}

export function timeOfEvent(event: Of<'Event'>): string {
  return (
    event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? event.metadata?.creationTimestamp ?? ''
  );
}

/** A snapshot with indexes. The namespace of cluster-scoped objects is ''. */
export class ClusterView {
  readonly now: number;
  private readonly byKind = new Map<string, AnyObject[]>();
  private readonly byNamespace = new Map<string, AnyObject[]>();
  private readonly byName = new Map<string, AnyObject>();
  private readonly byBareName = new Map<string, AnyObject[]>();
  private readonly events = new Map<string, Of<'Event'>[]>();
  private readonly slices = new Map<string, Of<'EndpointSlice'>[]>();
  private readonly logs = new Map<string, readonly string[]>();
  /** The keys of `logs` that are from the run before the current one. */
  private readonly previousLogs = new Set<string>();
  private readonly listed: ReadonlySet<string>;

  constructor(readonly snapshot: Snapshot) {
    this.now = snapshot.now;
    this.listed = new Set(snapshot.listed.map(({ kind, namespace = '' }) => `${kind}/${namespace}`));
    for (const object of snapshot.objects) {
      const { kind = '', apiVersion } = object;
      // Custom resources may have the kind of a built-in one, such as Knative's Service.
      if (apiVersions.get(kind) !== apiVersion) continue;
      appendTo(this.byKind, kind, object);
      appendTo(this.byNamespace, `${kind}/${namespaceOf(object)}`, object);
      appendTo(this.byBareName, `${kind}/${nameOf(object)}`, object);
      this.byName.set(refKey(refOf(object)), object);
    }
    for (const slice of this.all('EndpointSlice')) {
      appendTo(this.slices, `${namespaceOf(slice)}/${slice.metadata?.labels?.['kubernetes.io/service-name']}`, slice);
    }
    const newestFirst = this.all('Event').toSorted((a, b) => Date.parse(timeOfEvent(b)) - Date.parse(timeOfEvent(a)));
    for (const event of newestFirst) {
      const { kind = '', namespace, name = '' } = event.involvedObject;
      appendTo(this.events, refKey({ kind, namespace, name }), event);
    }
    for (const { namespace, pod, container, lines, previous } of snapshot.logs ?? []) {
      if (previous) this.previousLogs.add(`${namespace}/${pod}/${container}`);
      this.logs.set(
        `${namespace}/${pod}/${container}`,
        lines.map((line) => line.slice(0, longestLine)),
      );
    }
  }

  all<K extends Kind>(kind: K): readonly Of<K>[] {
    return (this.byKind.get(kind) ?? []) as Of<K>[];
  }

  /** The objects that are not being deleted. */
  live<K extends Kind>(kind: K): readonly Of<K>[] {
    return this.all(kind).filter((object: AnyObject) => object.metadata?.deletionTimestamp === undefined);
  }

  within<K extends Kind>(kind: K, namespace: string): readonly Of<K>[] {
    return (this.byNamespace.get(`${kind}/${namespace}`) ?? []) as Of<K>[];
  }

  /** The candidates for a misspelled name. Limited, because each wrong name is compared with all of them. */
  names(kind: Kind, namespace = ''): string[] {
    return this.within(kind, namespace).slice(0, maximumHintCandidates).map(nameOf);
  }

  find<K extends Kind>(kind: K, namespace: string, name: string): Of<K> | undefined {
    return this.byName.get(refKey({ kind, namespace, name })) as Of<K> | undefined;
  }

  /** The objects with this name in all namespaces. */
  named<K extends Kind>(kind: K, name: string): readonly Of<K>[] {
    return (this.byBareName.get(`${kind}/${name}`) ?? []) as Of<K>[];
  }

  /** Whether the snapshot has all objects of the kind in the namespace. */
  knows(kind: Kind, namespace = ''): boolean {
    return this.listed.has(`${kind}/`) || this.listed.has(`${kind}/${namespace}`);
  }

  /** False if the object exists, and also if its kind could not be read. */
  isMissing(kind: Kind, namespace: string, name: string): boolean {
    return this.knows(kind, namespace) && this.find(kind, namespace, name) === undefined;
  }

  /** Newest first, without the events of earlier objects with the same name. */
  eventsOf(object: AnyObject, ...reasons: readonly string[]): Of<'Event'>[] {
    return (this.events.get(refKey(refOf(object))) ?? []).filter(
      ({ involvedObject: { uid }, reason = '' }) => reasons.includes(reason) && (!uid || uid === object.metadata?.uid),
    );
  }

  endpointSlicesOf(service: Of<'Service'>): readonly Of<'EndpointSlice'>[] {
    return this.slices.get(`${namespaceOf(service)}/${nameOf(service)}`) ?? [];
  }

  /** Whether the log was read. It may be empty. */
  hasLog(pod: Of<'Pod'>, container: string): boolean {
    return this.logs.has(`${namespaceOf(pod)}/${nameOf(pod)}/${container}`);
  }

  logOf(pod: Of<'Pod'>, container: string): readonly string[] {
    return this.logs.get(`${namespaceOf(pod)}/${nameOf(pod)}/${container}`) ?? [];
  }

  /** Empty if the log that was read is from before the container's last restart. */
  currentLogOf(pod: Of<'Pod'>, container: string): readonly string[] {
    return this.previousLogs.has(`${namespaceOf(pod)}/${nameOf(pod)}/${container}`) ? [] : this.logOf(pod, container);
  }

  certificateIn(namespace: string, secret: string): TlsCertificate | undefined {
    return this.snapshot.certificates?.find((each) => each.namespace === namespace && each.secret === secret);
  }

  /** False if the time is unknown. */
  isOlderThan(time: string | undefined, seconds: number): boolean {
    return this.now - Date.parse(time ?? '') >= seconds * 1000;
  }
}

/** Whether the node of the pod has stopped reporting. If the snapshot lacks the node, the pod's own conditions have to tell. */
export function isOnLostNode(view: ClusterView, pod: Of<'Pod'>): boolean {
  const node = view.find('Node', '', pod.spec?.nodeName ?? '');
  return node === undefined ? hasStaleStatus(pod) : findCondition(node.status, 'Ready')?.status === 'Unknown';
}
