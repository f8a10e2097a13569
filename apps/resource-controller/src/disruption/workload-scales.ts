import {
  type APIResourceList,
  type Deployment,
  parseGroupVersion,
  type ReplicaSet,
  type ReplicationController,
  resources,
  type Scale,
  type StatefulSet,
} from '#api';
import { type ObjectClient } from '#client';
import { type Lister, type Watches } from '#controller';
import { controllerOf, type DeepReadonly, type KubernetesObject, type OwnerReference, ignoring } from '#machinery';

type Reference = DeepReadonly<OwnerReference>;
type Workload = DeepReadonly<KubernetesObject & { spec?: { replicas?: number } }>;

/** How many pods a controller of pods wants. */
export interface WorkloadScale {
  readonly uid: string;
  readonly replicas: number;
}

/** Finds the scale of pods' controllers: from the caches for built-in workloads, from the `scale` subresource for all others. */
export class WorkloadScales {
  private readonly deployments: Lister<Deployment>;
  private readonly replicaSets: Lister<ReplicaSet>;
  private readonly statefulSets: Lister<StatefulSet>;
  private readonly replicationControllers: Lister<ReplicationController>;

  /** @param keys what to reconcile when the scale of a workload in a namespace changes */
  constructor(
    private readonly client: ObjectClient,
    watches: Watches,
    keys: (namespace: string) => readonly string[],
  ) {
    const affected = ({ metadata }: Workload): readonly string[] => keys(metadata?.namespace ?? '');
    const isScaled = (workload: Workload, old: Workload): boolean => workload.spec?.replicas !== old.spec?.replicas;
    this.deployments = watches.mapped(resources.deployments, affected, isScaled).lister;
    this.replicaSets = watches.mapped(resources.replicaSets, affected, isScaled).lister;
    this.statefulSets = watches.mapped(resources.statefulSets, affected, isScaled).lister;
    this.replicationControllers = watches.mapped(resources.replicationControllers, affected, isScaled).lister;
  }

  /** @returns undefined if the controller does not exist @throws Error if its kind has no scale */
  async find(reference: Reference, namespace: string): Promise<WorkloadScale | undefined> {
    return this.cached(reference, namespace) ?? (await this.readScale(reference, namespace));
  }

  private cached(reference: Reference, namespace: string): WorkloadScale | undefined {
    const { group } = parseGroupVersion(reference.apiVersion);
    const isIn = (lister: Lister<KubernetesObject>): WorkloadScale | undefined =>
      scaleOf(lister.get(namespace, reference.name), reference);
    switch (`${group}/${reference.kind}`) {
      case '/ReplicationController':
        return isIn(this.replicationControllers);
      case 'apps/StatefulSet':
        return isIn(this.statefulSets);
      case 'apps/ReplicaSet':
      case 'extensions/ReplicaSet': {
        const replicaSet = this.replicaSets.get(namespace, reference.name);
        const owner = replicaSet && controllerOf(replicaSet);
        if (owner?.kind !== 'Deployment') return scaleOf(replicaSet, reference);
        return scaleOf(this.deployments.get(namespace, owner.name), owner);
      }
      default:
        return undefined;
    }
  }

  private async readScale(
    { apiVersion, kind, name, uid }: Reference,
    namespace: string,
  ): Promise<WorkloadScale | undefined> {
    const { group } = parseGroupVersion(apiVersion);
    const root = group === '' ? `/api/${apiVersion}` : `/apis/${apiVersion}`;
    const list = (await this.read(root)) as DeepReadonly<APIResourceList> | undefined;
    const served = list?.resources ?? [];
    const resource = served.find((candidate) => candidate.kind === kind && !candidate.name.includes('/'));
    if (resource === undefined) throw new Error(`no matches for kind "${kind}" in version "${apiVersion}"`);
    if (!served.some((candidate) => candidate.name === `${resource.name}/scale`)) {
      const title = group === '' ? resource.name : `${resource.name}.${group}`;
      throw new Error(`${title} does not implement the scale subresource`);
    }
    const path = `${root}/namespaces/${namespace}/${resource.name}/${name}/scale`;
    const scale = (await this.read(path)) as DeepReadonly<Scale> | undefined;
    return scale?.metadata?.uid === uid ? { uid, replicas: scale.spec?.replicas ?? 0 } : undefined;
  }

  private async read(path: string): Promise<unknown> {
    return ignoring(this.client.raw({ method: 'GET', path }), 'NotFound');
  }
}

function scaleOf(workload: Workload | undefined, { uid }: Reference): WorkloadScale | undefined {
  return workload?.metadata?.uid === uid ? { uid, replicas: workload.spec?.replicas ?? 1 } : undefined;
}
