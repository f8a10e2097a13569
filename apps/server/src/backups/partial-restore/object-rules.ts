import {
  type Job,
  type PersistentVolumeClaim,
  type Pod,
  type ReplicaSet,
  type ResourceQuota,
  type RoleBinding,
  type Secret,
  type Service,
  type ServiceAccount,
} from '#api';
import { isFinished, type Release, workloadAnnotations } from '#compose/releases';
import { controllerOf, isConditionTrue, type KubernetesObject } from '#machinery';
import { announcerOf } from '#network';
import { isTeamPolicy, teamNames } from '#teams';
import { volumeAnnotations } from '#volumes';
import { type VolumeSnapshot } from '#volumes/replicated';
import { type SavedObject } from './backup-contents';

export const CLAIMS = 'core/persistentvolumeclaims';
export const NAMESPACES = 'core/namespaces';
export const QUOTAS = 'core/resourcequotas';
export const ROLE_BINDINGS = 'rbac.authorization.k8s.io/rolebindings';
export const UPLOADED_IMAGES = 'images.nestor.dev/uploadedimages';
const RELEASES = 'compose.nestor.dev/releases';
const POLICIES = 'networking.k8s.io/networkpolicies';

/** On a team's quota that is higher than the saved one until the restore ends: the raised limits. */
export const raisedAnnotation = 'backup.nestor.dev/raised-limits';

export function describeLimits({ spec }: ResourceQuota): string {
  const limits = Object.entries(spec?.hard ?? {}).map(([name, limit]) => `${name}=${limit}`);
  return limits.sort().join(',');
}

/** Whether an interrupted restore has left this quota raised, and nobody has changed its limits since. */
export function isLeftRaised(existing: KubernetesObject, { resource }: SavedObject): boolean {
  return resource === QUOTAS && existing.metadata?.annotations?.[raisedAnnotation] === describeLimits(existing);
}

/** Whether only administrators may write the object in a team's namespace. */
export function isTeamLimit({ resource, object }: SavedObject): boolean {
  if (![QUOTAS, 'core/limitranges', POLICIES].includes(resource)) return false;
  return object.metadata?.name?.startsWith(teamNames.object) === true || isTeamPolicy(object);
}

/** Whether the object is a claim that had a volume. Users cannot write the phase. */
export function isBoundClaim({ resource, object }: SavedObject): boolean {
  return resource === CLAIMS && (object as PersistentVolumeClaim).status?.phase === 'Bound';
}

/** Whether the cluster creates the object by itself, or it describes only a moment. Such objects are left out without a message. */
export function isDerived({ resource, object }: SavedObject): boolean {
  const { name, namespace, labels = {} } = object.metadata ?? {};
  const isOfApiServer = namespace === 'default' && name === 'kubernetes';
  if (isOfApiServer && ['core/services', 'core/endpoints', 'discovery.k8s.io/endpointslices'].includes(resource))
    return true;
  if (
    ['core/pods', 'batch/jobs', 'discovery.k8s.io/endpointslices', 'resource.k8s.io/resourceclaims'].includes(resource)
  )
    return controllerOf(object) !== undefined;
  if (resource === POLICIES) return labels[teamNames.policyLabel] === teamNames.generatedPolicy;
  if (resource === CLAIMS) return controllerOf(object)?.kind === 'Pod';
  if (resource === 'core/endpoints') return 'endpoints.kubernetes.io/managed-by' in labels;
  if (resource === 'core/configmaps') return name === 'kube-root-ca.crt';
  // A restored Release would run again. The ConfigMap and the Secret that record a release are restored.
  if (resource === RELEASES) return true;
  if (resource === 'core/secrets')
    return object.metadata?.ownerReferences?.[0]?.apiVersion.startsWith('compose.nestor.dev/') === true;
  return ['core/events', 'events.k8s.io/events', 'coordination.k8s.io/leases'].includes(resource);
}

/** Whether `existing` is just the empty default ServiceAccount of a new namespace, while the saved one has settings. */
export function isPlaceholder(existing: KubernetesObject, { resource, object }: SavedObject): boolean {
  const hasSettings = ({
    metadata,
    imagePullSecrets,
    secrets,
    automountServiceAccountToken,
  }: ServiceAccount): boolean =>
    (metadata?.labels ?? metadata?.annotations ?? imagePullSecrets ?? secrets ?? automountServiceAccountToken) !==
    undefined;
  const { name, uid } = existing.metadata ?? {};
  const isNewDefault = resource === 'core/serviceaccounts' && name === 'default' && uid !== object.metadata?.uid;
  return isNewDefault && !hasSettings(existing) && hasSettings(object);
}

/**
 * @param isCopy whether the object goes to another namespace
 * @param all the objects of the backup
 */
export function reasonToSkip(
  { resource, object }: SavedObject,
  isCopy: boolean,
  all: readonly SavedObject[],
): string | undefined {
  // A deleted claim stays in use, and has current data, for as long as its pod runs.
  if (object.metadata?.deletionTimestamp !== undefined && ![CLAIMS, NAMESPACES].includes(resource))
    return 'it was being deleted';
  const hasFinished =
    (resource === 'core/pods' && ['Succeeded', 'Failed'].includes((object as Pod).status?.phase ?? '')) ||
    (resource === 'batch/jobs' && ['Complete', 'Failed'].some((type) => isConditionTrue((object as Job).status, type)));
  if (hasFinished) return 'it has finished, and would run again';
  if (resource === 'batch/jobs' && isOfUnfinishedRelease(object, all))
    return 'its release had not succeeded, and it would run again; check the data, and then run nestor compose up';
  const isSnapshotOfClaim =
    resource === 'snapshot.storage.k8s.io/volumesnapshots' &&
    (object as VolumeSnapshot).spec.source.persistentVolumeClaimName !== undefined;
  if (isSnapshotOfClaim) return 'the backup lacks its data, so it would become a snapshot of the restored claim';
  if (!isCopy) return undefined;
  if (resource === 'networking.k8s.io/ingresses' || resource.startsWith('gateway.networking.k8s.io/'))
    return 'the copy could get the traffic of the original';
  if (resource === 'core/secrets' && (object as Secret).type === 'helm.sh/release.v1')
    return 'Helm would change the original through this release';
  return undefined;
}

/** Whether a Compose release that was under way, or that was rolled back, has started the Job. */
function isOfUnfinishedRelease(
  { metadata: { annotations = {} } = {} }: KubernetesObject,
  all: readonly SavedObject[],
): boolean {
  if (annotations[workloadAnnotations.withdrawn] !== undefined) return true;
  const uid = annotations[workloadAnnotations.startedBy];
  return all.some(
    ({ resource, object }) => resource === RELEASES && object.metadata?.uid === uid && !isFinished(object as Release),
  );
}

/**
 * Objects are created in this order, so that what pods and operators use exists before they start. An operator that misses its Secret
 * would generate a new password. Quotas are last, because a new quota refuses objects until its usage is counted.
 * `writeNamespace` takes the limits of a team out of this order.
 */
export function creationRank(saved: SavedObject): number {
  const { resource } = saved;
  if (resource === QUOTAS) return 100;
  // Claims without data must not use up the quota that the others need.
  if (resource === CLAIMS && !isBoundClaim(saved)) return 3;
  return [
    /^core\/namespaces$/,
    /^core\/serviceaccounts$/,
    /^core\/(?!pods|replicationcontrollers)|^(rbac\.authorization|networking)\.k8s\.io\//,
    /^apps\/(replicasets|controllerrevisions)$/,
    /^(core|apps|batch)\//,
    /./,
  ].findIndex((pattern) => pattern.test(resource));
}

/** The body that creates the object again in `namespace`: without its status, its owners, and what the cluster had assigned to it. */
export function toManifest({ resource, object }: SavedObject, namespace: string): KubernetesObject {
  const { status: _, metadata: { name, labels, annotations } = {}, ...rest } = structuredClone(object) as Pod;
  const place = resource === NAMESPACES ? { name: namespace } : { name, namespace };
  const manifest = { ...rest, metadata: { ...place, labels, annotations } };
  cleaners[resource]?.(manifest as never, object);
  return manifest;
}

function removeKeys(map: Record<string, unknown> | undefined, ...keys: string[]): void {
  for (const key of keys) delete map?.[key];
}

const cleaners: Readonly<Record<string, (manifest: never, original: KubernetesObject) => void>> = {
  // A copy stays in its team, but must not serve the team's domains.
  [NAMESPACES]({ metadata }: KubernetesObject, original) {
    if (metadata?.name !== original.metadata?.name) removeKeys(metadata?.annotations, teamNames.domainsAnnotation);
  },
  'core/pods'({ spec }: Pod) {
    delete spec?.nodeName;
    delete spec?.ephemeralContainers;
  },
  'core/services'({ metadata, spec = {} }: Service, original) {
    if (spec.clusterIP !== 'None') spec.clusterIP = spec.clusterIPs = undefined;
    if (metadata?.namespace === original.metadata?.namespace) return;
    spec.healthCheckNodePort = spec.loadBalancerIP = spec.externalIPs = undefined;
    for (const port of spec.ports ?? []) delete port.nodePort;
    // On the nodes' addresses, the copy would get the port as soon as the original is down.
    if (spec.type !== 'LoadBalancer' || spec.loadBalancerClass || announcerOf(original)) return;
    spec.type = 'ClusterIP';
    spec.externalTrafficPolicy = spec.allocateLoadBalancerNodePorts = spec.loadBalancerSourceRanges = undefined;
    removeKeys(metadata?.annotations, 'service.beta.kubernetes.io/load-balancer-source-ranges');
  },
  'core/secrets'(secret: Secret) {
    if (secret.type !== 'kubernetes.io/service-account-token') return;
    removeKeys(secret.data, 'token', 'namespace', 'ca.crt');
    removeKeys(secret.metadata?.annotations, 'kubernetes.io/service-account.uid');
  },
  // It keeps `volumeName`, so that a claim whose data is not restored waits, instead of getting an empty volume.
  [CLAIMS]({ metadata }: PersistentVolumeClaim) {
    removeKeys(metadata?.annotations, ...Object.values(volumeAnnotations));
  },
  // It is restored as rollout history. Its Deployment decides which one has pods.
  'apps/replicasets'({ spec }: ReplicaSet, original) {
    if (spec !== undefined && controllerOf(original) !== undefined) spec.replicas = 0;
  },
  'batch/jobs'({ metadata, spec }: Job) {
    if (spec === undefined || spec.manualSelector === true) return;
    delete spec.selector;
    for (const labels of [metadata?.labels, spec.template?.metadata?.labels])
      removeKeys(labels, 'controller-uid', 'batch.kubernetes.io/controller-uid');
  },
  [ROLE_BINDINGS]({ metadata, subjects = [] }: RoleBinding, original) {
    const [from, to = ''] = [original.metadata?.namespace, metadata?.namespace];
    for (const subject of subjects) {
      if (subject.namespace === from) subject.namespace = to;
      // Users and groups name ServiceAccounts too.
      subject.name = subject.name.replace(/(?<=^system:serviceaccounts?:)[^:]+/, (name) => (name === from ? to : name));
    }
  },
};
