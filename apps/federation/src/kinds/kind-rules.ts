import {
  type CronJob,
  type DaemonSet,
  type Deployment,
  type Ingress,
  type Job,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  type PodTemplateSpec,
  type ReplicaSet,
  type Service,
  type ServiceAccount,
  type StatefulSet,
} from '#api';
import { type DeepReadonly, jsonEquals, type KubernetesObject } from '#machinery';
import { type ServiceImport } from '../api/types';
import { type Dependencies, ingressDependencies, podDependencies, statefulSetDependencies } from './dependencies';
import {
  type Aggregator,
  cronJobRuns,
  first,
  jobEnd,
  jobProgress,
  loadBalancers,
  observedGeneration,
  sums,
  worstConditions,
  worstPhase,
} from './status';

/** How objects of one kind are federated. The rules follow Karmada's default resource interpreter. Without any, an object is copied as it is. */
export interface KindRules<T = KubernetesObject> {
  /** Whether policies can divide `spec.replicas`. */
  readonly hasReplicas?: boolean;
  /** Whether deleting a copy destroys data. A copy that has followed a workload then stays until its own template is deleted. */
  readonly holdsData?: boolean;
  /** Removes what only applies to the template's own cluster from a copy. */
  prune?(copy: T): void;
  /** Keeps what the member has decided. Server-side apply already keeps the fields that the manifest does not have. */
  retain?(manifest: T, observed: DeepReadonly<T>): void;
  /** Whether `retain` applies to a manifest. It costs a request. Default: always. */
  retains?(manifest: DeepReadonly<T>): boolean;
  /** Together they compute the template's status. */
  readonly status?: readonly Aggregator[];
  dependencies?(template: DeepReadonly<T>): Dependencies;
  /** Whether the template has run to its end, so that no cluster may start it again. */
  isFinished?(template: DeepReadonly<T>): boolean;
  /** When a finished template is deleted, in milliseconds since the epoch. */
  expiresAt?(template: DeepReadonly<T>): number | undefined;
}

/** Lets an autoscaler of the member decide about the replicas. */
const retainReplicasLabel = 'resourcetemplate.karmada.io/retain-replicas';
const jobLabels = ['controller-uid', 'job-name', 'batch.kubernetes.io/controller-uid', 'batch.kubernetes.io/job-name'];
const boundByController = 'pv.kubernetes.io/bound-by-controller';

const rules = <T>(own: KindRules<T>): KindRules => own as KindRules;
const ofPodTemplate = ({ spec }: { readonly spec?: { readonly template?: DeepReadonly<PodTemplateSpec> } }) =>
  podDependencies(spec?.template?.spec);

function removeAnnotations({ metadata }: KubernetesObject, ...names: readonly string[]): void {
  for (const name of names) delete metadata?.annotations?.[name];
}

const table: Readonly<Record<string, KindRules>> = {
  'apps/v1 Deployment': rules<Deployment>({
    hasReplicas: true,
    prune: (copy) =>
      removeAnnotations(copy, 'deployment.kubernetes.io/revision', 'deployment.kubernetes.io/revision-history'),
    retains: ({ metadata }) => metadata?.labels?.[retainReplicasLabel] === 'true',
    retain({ spec }, observed) {
      if (spec !== undefined) spec.replicas = observed.spec?.replicas;
    },
    status: [
      sums('replicas', 'readyReplicas', 'updatedReplicas', 'availableReplicas', 'unavailableReplicas'),
      observedGeneration,
      worstConditions,
    ],
    dependencies: ofPodTemplate,
  }),
  'apps/v1 ReplicaSet': rules<ReplicaSet>({
    hasReplicas: true,
    status: [sums('replicas', 'fullyLabeledReplicas', 'readyReplicas', 'availableReplicas'), observedGeneration],
    dependencies: ofPodTemplate,
  }),
  'apps/v1 StatefulSet': rules<StatefulSet>({
    hasReplicas: true,
    status: [
      sums('replicas', 'readyReplicas', 'currentReplicas', 'updatedReplicas', 'availableReplicas'),
      observedGeneration,
    ],
    dependencies: statefulSetDependencies,
  }),
  'apps/v1 DaemonSet': rules<DaemonSet>({
    prune: (copy) => removeAnnotations(copy, 'deprecated.daemonset.template.generation'),
    status: [
      sums('currentNumberScheduled', 'numberMisscheduled', 'desiredNumberScheduled', 'updatedNumberScheduled'),
      sums('numberReady', 'numberAvailable', 'numberUnavailable'),
      observedGeneration,
    ],
    dependencies: ofPodTemplate,
  }),
  'batch/v1 Job': rules<Job>({
    prune({ metadata, spec }) {
      // The member would delete the finished copy, perhaps before its result has been read.
      delete spec?.ttlSecondsAfterFinished;
      if (spec?.manualSelector === true) return;
      // They are made from the UID.
      delete spec?.selector;
      for (const labels of [metadata?.labels, spec?.template.metadata?.labels]) {
        for (const name of jobLabels) delete labels?.[name];
      }
    },
    status: [jobProgress],
    dependencies: ofPodTemplate,
    isFinished: (job) => jobEnd(job) !== undefined,
    expiresAt(job) {
      const seconds = job.spec?.ttlSecondsAfterFinished;
      const end = jobEnd(job)?.lastTransitionTime;
      return seconds === undefined || end === undefined ? undefined : Date.parse(end) + seconds * 1000;
    },
  }),
  'batch/v1 CronJob': rules<CronJob>({
    status: [cronJobRuns],
    dependencies: ({ spec }) => ofPodTemplate(spec?.jobTemplate ?? {}),
  }),
  'v1 Pod': rules<Pod>({
    retain({ spec }, { spec: observed }) {
      // The member's admission may have added tolerations, and a pod cannot lose any.
      const added =
        observed?.tolerations?.filter((one) => !spec?.tolerations?.some((own) => jsonEquals(own, one))) ?? [];
      if (spec !== undefined) spec.tolerations = [...(spec.tolerations ?? []), ...added];
    },
    status: [
      worstPhase('Pending', 'Running', 'Failed', 'Succeeded'),
      worstConditions,
      first('containerStatuses', 'initContainerStatuses'),
    ],
    dependencies: ({ spec }) => podDependencies(spec),
    isFinished: ({ status }) => status?.phase === 'Succeeded' || status?.phase === 'Failed',
  }),
  'v1 Service': rules<Service>({
    prune({ spec }) {
      delete spec?.healthCheckNodePort;
      if (spec?.clusterIP === 'None') return;
      delete spec?.clusterIP;
      delete spec?.clusterIPs;
    },
    status: [loadBalancers],
  }),
  'v1 ServiceAccount': rules<ServiceAccount>({
    prune(copy) {
      copy.secrets = copy.secrets?.filter(({ name }) => !name?.startsWith(`${copy.metadata?.name}-token-`));
    },
  }),
  'v1 PersistentVolumeClaim': rules<PersistentVolumeClaim>({
    holdsData: true,
    prune(copy) {
      // A volume that the author has named stays.
      if (copy.metadata?.annotations?.[boundByController] !== undefined) delete copy.spec?.volumeName;
      removeAnnotations(
        copy,
        boundByController,
        'pv.kubernetes.io/bind-completed',
        'volume.kubernetes.io/selected-node',
      );
      removeAnnotations(
        copy,
        'volume.kubernetes.io/storage-provisioner',
        'volume.beta.kubernetes.io/storage-provisioner',
      );
    },
    retains: ({ spec }) => spec?.volumeName !== undefined,
    retain({ spec }, observed) {
      if (spec !== undefined && observed.spec?.volumeName) spec.volumeName = observed.spec.volumeName;
    },
    status: [worstPhase('Lost', 'Pending', 'Bound'), first('accessModes', 'capacity')],
  }),
  'v1 PersistentVolume': rules<PersistentVolume>({
    holdsData: true,
    prune(copy) {
      if (copy.metadata?.annotations?.[boundByController] !== undefined) delete copy.spec?.claimRef;
      removeAnnotations(copy, boundByController);
      delete copy.spec?.claimRef?.uid;
      delete copy.spec?.claimRef?.resourceVersion;
    },
    retains: ({ spec }) => spec?.claimRef !== undefined,
    retain({ spec }, observed) {
      if (spec !== undefined && observed.spec?.claimRef) spec.claimRef = observed.spec.claimRef;
    },
    status: [worstPhase('Failed', 'Pending', 'Available', 'Bound', 'Released')],
  }),
  'networking.k8s.io/v1 Ingress': rules<Ingress>({ status: [loadBalancers], dependencies: ingressDependencies }),
  'autoscaling/v1 HorizontalPodAutoscaler': { status: [sums('currentReplicas', 'desiredReplicas')] },
  'autoscaling/v2 HorizontalPodAutoscaler': { status: [sums('currentReplicas', 'desiredReplicas')] },
  'multicluster.x-k8s.io/v1alpha1 ServiceImport': rules<ServiceImport>({
    prune: ({ spec }) => {
      delete spec.ips;
    },
  }),
};

export function rulesOf({ apiVersion, kind }: Pick<DeepReadonly<KubernetesObject>, 'apiVersion' | 'kind'>): KindRules {
  return table[`${apiVersion} ${kind}`] ?? {};
}
