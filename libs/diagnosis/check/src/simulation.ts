import { allResources, formatGroupVersion, parseGroupVersion, type Resource, resources } from '#api';
import { collectionPath, type ObjectClient, withQuery } from '#client';
import { Discovery } from '#client/discovery';
import { type Field, likelyName, type ObjectRef, refKey, refOf } from '#diagnosis';
import {
  ApiError,
  type DeepReadonly,
  hasReason,
  ignoring,
  isObject,
  jsonEquals,
  type KubernetesObject,
} from '#machinery';
import { hookEventsIn, type Manifest } from './manifests';

/** An empty cluster with one node, whose pods only pretend to run. */
export interface SimulatedCluster {
  /** Has the rights of an administrator. */
  readonly client: ObjectClient;
  /** The cluster's time, in milliseconds since the epoch. */
  now(): number;
  /** Advances the cluster's clock, and resolves when the controllers have no work left. */
  advance(ms: number): Promise<void>;
  stop(): Promise<void>;
}

export interface Rejection {
  readonly manifest: Manifest;
  readonly ref: ObjectRef;
  readonly field: Field;
  readonly message: string;
}

/** What became of the manifests in a simulated cluster. */
export interface Applied {
  /** By the object as the cluster has it, with its namespace and generated name. */
  readonly accepted: { readonly manifest: Manifest; readonly ref: ObjectRef }[];
  readonly rejections: Rejection[];
  /** Custom resources whose CRD is not among the manifests. */
  readonly unchecked: Manifest[];
  /** Valid objects that were not stored, because they would make the API server call pods that do not run. */
  readonly withheld: DeepReadonly<KubernetesObject>[];
}

const withheldKinds = new Set(['MutatingWebhookConfiguration', 'ValidatingWebhookConfiguration', 'APIService']);
const podKinds = new Set([
  'Pod',
  'Deployment',
  'ReplicaSet',
  'ReplicationController',
  'StatefulSet',
  'DaemonSet',
  'Job',
  'CronJob',
]);
const scalingKinds = new Set([...podKinds, 'HorizontalPodAutoscaler']);
const foundationKinds = new Set(['Namespace', 'CustomResourceDefinition', 'StorageClass', 'PriorityClass']);

/** Controllers collect changes for about this long before they act. */
const settleMs = 1500;
const crdRounds = 10;
/** More replicas show no more mistakes, unless a quota counts them. */
const mostReplicas = { withQuota: 100, withoutQuota: 2 };

/** Applies manifests in the order in which they depend on each other, so that their order in the files does not matter. */
export class Simulation {
  readonly applied: Applied = { accepted: [], rejections: [], unchecked: [], withheld: [] };
  private readonly discovery: Discovery;
  private readonly namespaces = new Set<string>();
  private replicaLimit = mostReplicas.withoutQuota;

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly defaultNamespace: string,
  ) {
    this.discovery = new Discovery(cluster.client);
  }

  async applyAll(manifests: readonly Manifest[]): Promise<void> {
    const stageOf = ({ object: { kind = '' } }: Manifest): number =>
      foundationKinds.has(kind) ? 0 : podKinds.has(kind) ? 2 : 1;
    if (manifests.some(({ object }) => object.kind === 'ResourceQuota')) this.replicaLimit = mostReplicas.withQuota;
    for (const stage of [0, 1, 2]) {
      const due = manifests.filter((manifest) => stageOf(manifest) === stage);
      if (stage === 1) for (const { object } of manifests) await this.ensureNamespace(object);
      for (const manifest of installedFirst(due)) await this.apply(manifest);
      await this.cluster.advance(settleMs);
      if (stage === 0) await this.untilCrdsServed();
    }
  }

  /** Gives up after some rounds, because a CRD whose names are taken is never served. */
  private async untilCrdsServed(): Promise<void> {
    const names = this.applied.accepted.flatMap(({ ref }) => (ref.kind === 'CustomResourceDefinition' ? ref.name : []));
    if (names.length === 0) return;
    for (let round = 0; round < crdRounds; round++) {
      this.discovery.invalidate();
      const served = new Set((await this.discovery.all()).map(({ plural, group }) => `${plural}.${group}`));
      if (names.every((name) => served.has(name))) return;
      await this.cluster.advance(settleMs);
    }
  }

  /** Helm and kubectl create namespaces that the manifests do not have. */
  private async ensureNamespace({ metadata }: KubernetesObject): Promise<void> {
    const name = metadata?.namespace || this.defaultNamespace;
    if (this.namespaces.has(name)) return;
    this.namespaces.add(name);
    // An invalid name is reported with the objects that have it.
    await ignoring(
      this.cluster.client.create(resources.namespaces, { metadata: { name } }),
      'AlreadyExists',
      'Invalid',
      'BadRequest',
    );
  }

  private async apply(manifest: Manifest): Promise<void> {
    const resource = await this.resourceOf(manifest);
    if (resource === undefined) return;
    const namespace = resource.namespaced ? manifest.object.metadata?.namespace || this.defaultNamespace : undefined;
    const object = this.prepared(manifest.object, namespace);
    const scaled = scalingKinds.has(resource.kind) ? scaledDown(object, this.replicaLimit) : object;
    // Helm replaces a hook with the next hook of that name, but a patch of a Job or a Pod would be refused.
    const isReplacement = hookEventsIn(manifest).length > 0 && podKinds.has(resource.kind) && this.has(object);
    // The second attempt drops unknown fields, so that the other mistakes of the object are found, too.
    for (const fieldValidation of ['Strict', 'Ignore']) {
      try {
        if (isReplacement) return await this.validateReplacement(resource, object, fieldValidation);
        // The numbers of the manifest may be invalid although the smaller ones are valid.
        if (!jsonEquals(scaled, object)) await this.write(resource, object, fieldValidation, true);
        const stored = await this.write(resource, scaled, fieldValidation);
        if (withheldKinds.has(resource.kind)) this.applied.withheld.push(stored);
        this.applied.accepted.push({ manifest, ref: refOf(stored) });
        return;
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        for (const reason of reasonsOf(error))
          this.applied.rejections.push({ manifest, ref: refOf(object), ...reason });
        if (!error.message.includes('strict decoding error')) return;
      }
    }
  }

  private has(object: KubernetesObject): boolean {
    return this.applied.accepted.some(({ ref }) => refKey(ref) === refKey(refOf(object)));
  }

  /** The API server validates an object before it finds that the name is taken. */
  private async validateReplacement(
    resource: Resource<KubernetesObject>,
    body: KubernetesObject,
    fieldValidation: string,
  ): Promise<void> {
    const path = withQuery(collectionPath(resource, body.metadata?.namespace ?? ''), {
      fieldValidation,
      dryRun: 'All',
    });
    await ignoring(this.cluster.client.raw({ method: 'POST', path, body }), 'AlreadyExists');
  }

  private prepared(object: KubernetesObject, namespace: string | undefined): KubernetesObject {
    const { spec } = object as { spec?: unknown };
    // The output of `kubectl get` has fields that a new object must not have.
    const metadata = {
      ...object.metadata,
      namespace,
      resourceVersion: undefined,
      uid: undefined,
      ownerReferences: undefined,
    };
    const schemas = object.kind === 'CustomResourceDefinition' ? { spec: withoutDescriptions(spec) } : {};
    return { ...object, metadata, ...schemas };
  }

  private async write(
    resource: Resource<KubernetesObject>,
    body: KubernetesObject,
    fieldValidation: string,
    isDryRun = withheldKinds.has(resource.kind),
  ): Promise<DeepReadonly<KubernetesObject>> {
    const { namespace = '', name = '' } = body.metadata ?? {};
    const query = { fieldValidation, dryRun: isDryRun ? 'All' : undefined };
    try {
      return (await this.cluster.client.raw({
        method: 'POST',
        path: withQuery(collectionPath(resource, namespace), query),
        body,
      })) as KubernetesObject;
    } catch (error) {
      if (!hasReason(error, 'AlreadyExists')) throw error;
      return this.cluster.client.patch(resource, { namespace, name }, 'merge', body, { dryRun: isDryRun });
    }
  }

  private async resourceOf(manifest: Manifest): Promise<Resource<KubernetesObject> | undefined> {
    const { kind = '', apiVersion = '' } = manifest.object;
    const { group } = parseGroupVersion(apiVersion);
    const served = await this.discovery.all();
    const versionOf = (resource: Resource<KubernetesObject>): string =>
      formatGroupVersion(resource.group, resource.version);
    const found = served.find((resource) => resource.kind === kind && versionOf(resource) === apiVersion);
    if (found !== undefined) return found;
    // The group of a CRD has a dot.
    if (
      group.includes('.') &&
      !served.some((resource) => resource.group === group && (resource.kind === kind || isBuiltIn(group)))
    ) {
      this.applied.unchecked.push(manifest);
      return undefined;
    }
    const sameKind = served.find((resource) => resource.kind === kind);
    const suggestion = sameKind
      ? versionOf(sameKind)
      : likelyName(
          kind,
          served.map((resource) => resource.kind),
        );
    const message = `there is no kind "${kind}" in version "${apiVersion}"${suggestion ? `. Did you mean "${suggestion}"?` : ''}`;
    this.applied.rejections.push({
      manifest,
      ref: refOf(manifest.object),
      field: [sameKind ? 'apiVersion' : 'kind'],
      message,
    });
    return undefined;
  }
}

/** Of two hooks with one name, only the first is simulated. That should be the one that `helm install` runs first. */
function installedFirst(manifests: readonly Manifest[]): Manifest[] {
  const rankOf = (manifest: Manifest): number => {
    const events = hookEventsIn(manifest);
    if (events.length === 0 || events.includes('pre-install')) return 0;
    return events.includes('post-install') ? 1 : 2;
  };
  return manifests.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Limits each field that says how many pods run at once. */
function scaledDown<T>(object: T, limit: number): T {
  if (!isObject(object)) return object;
  const entries = Object.entries(object).map(([key, value]) => {
    if (key === 'jobTemplate' || key === 'spec') return [key, scaledDown(value, limit)];
    const isCount = ['replicas', 'parallelism', 'minReplicas'].includes(key) && typeof value === 'number';
    return [key, isCount ? Math.min(value, limit) : value];
  });
  return Object.fromEntries(entries) as T;
}

/** Descriptions are most of a large CRD, and validate nothing. */
function withoutDescriptions(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutDescriptions);
  if (!isObject(value)) return value;
  const entries = Object.entries(value)
    .filter(([key, child]) => key !== 'description' || typeof child !== 'string')
    .map(([key, child]) => [key, key === 'default' || key === 'enum' ? child : withoutDescriptions(child)]);
  return Object.fromEntries(entries);
}

function isBuiltIn(group: string): boolean {
  return allResources.some((resource) => resource.group === group);
}

/** Each mistake in a rejection, with its field if the API server names one. */
function reasonsOf({ message, status }: ApiError): { field: Field; message: string }[] {
  const unknown = [...message.matchAll(/unknown field "([^"]+)"/g)].map(([text, path = '']) => ({
    field: parseField(path),
    message: text,
  }));
  if (unknown.length > 0) return unknown;
  const causes = (status.details?.causes ?? []).filter(({ field }) => field);
  if (causes.length > 0)
    return causes.map(({ field = '', message: text }) => ({ field: parseField(field), message: `${field}: ${text}` }));
  return [{ field: parseField(/Go struct field \w*\.(\S+) of type/.exec(message)?.[1] ?? ''), message }];
}

/** Parses `spec.containers[0].resources.limits[nvidia.com/gpu]`. */
function parseField(path: string): Field {
  return [...path.matchAll(/\[([^\]]*)\]|[^.[]+/g)].map(([plain, bracketed = plain]) =>
    /^\d+$/.test(bracketed) ? Number(bracketed) : bracketed,
  );
}
