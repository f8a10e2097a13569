import { type Role } from '#api';
import { formatRef, type Problem, type ProblemId } from '#diagnosis';
import { encodeJson, isObject, type KubernetesObject } from '#machinery';
import { type Applied } from './simulation';

/** What the user has said about the real cluster. */
export interface TargetCluster {
  readonly storageClass?: readonly string[];
  readonly ingressClass?: readonly string[];
  /** `secret/db` */
  readonly existing?: readonly string[];
}

/** `finding`: a mistake in the manifests. `assumption`: depends on the real cluster. `noise`: comes from the simulation. */
export type Verdict = 'finding' | 'assumption' | 'noise';

/** The classes that clouds, distributions and common add-ons create. */
const wellKnownStorage =
  /^(default|standard|standard-rw[ox]|premium-rw[ox]|gp[23]|managed(-csi)?(-premium)?|azurefile(-csi)?|local-path|replicated(-failover)?|hostpath|microk8s-hostpath|longhorn|do-block-storage|hcloud-volumes|nfs-client|rook-ceph-block)$/;
const wellKnownIngress =
  /^(nginx|traefik|haproxy|contour|kong|istio|cilium|alb|gce|gce-internal|azure-application-gateway|public|nestor)$/;

/** The simulated cluster has one node, no registry and no other controllers. */
const noise: ReadonlySet<ProblemId> = new Set([
  'cluster-full',
  'too-many-pods',
  'host-port-taken',
  'anti-affinity-unsatisfied',
  'topology-spread-unsatisfied',
  'volume-node-conflict',
  'unschedulable',
  'image-not-found',
  'image-unauthorized',
  'image-never-pulled',
  'registry-unreachable',
  'pull-secret-missing',
  'pull-secret-unused',
  'host-path-invalid',
  'default-ingress-class-missing',
  'load-balancer-pending',
  'provisioning-fails',
  'provisioner-absent',
]);

/** These are usually provided by the cluster. They count as mistakes only if a known name comes close. */
const provided: ReadonlySet<ProblemId> = new Set([
  'node-selector-unmatched',
  'node-missing',
  'resource-not-offered',
  'needs-kubelet',
  'needs-docker',
  'device-claim-unsupported',
  'pod-affinity-unsatisfied',
  'runtime-class-missing',
  'volume-missing',
  'no-matching-volume',
  'gateway-missing',
  'gateway-class-missing',
]);

/** The kind of the object that a cause finds missing. */
const missingKinds: Partial<Record<ProblemId, string>> = {
  'configmap-missing': 'ConfigMap',
  'secret-missing': 'Secret',
  'tls-secret-missing': 'Secret',
  'service-account-missing': 'ServiceAccount',
  'claim-missing': 'PersistentVolumeClaim',
  'priority-class-missing': 'PriorityClass',
  'backend-service-missing': 'Service',
  'host-unknown': 'Service',
  'storage-class-missing': 'StorageClass',
};

/** What the API server, the scheduler or a kubelet would refuse, whatever the images contain. */
const certain: ReadonlySet<ProblemId> = new Set([
  ...provided,
  ...(Object.keys(missingKinds) as ProblemId[]).filter((id) => id !== 'host-unknown'),
  'helm-creates-later',
  'helm-deletes-hook',
  'helm-skips-hook',
  'helm-crd-in-templates',
  'configmap-key-missing',
  'secret-key-missing',
  'ingress-class-missing',
  'service-port-missing',
  'role-missing',
  'subject-missing',
  'autoscaler-target-missing',
  'autoscaler-without-requests',
  'quota-exceeded',
  'quota-needs-resources',
  'limit-range-violated',
  'default-limit-too-low',
  'pod-security-violated',
  'admission-policy-denied',
  'pods-rejected',
  'volume-taken',
  'volume-in-use',
  'request-too-large',
  'image-name-invalid',
  'pull-secret-wrong-type',
  'memory-unit-wrong',
  'selector-matches-nothing',
  'target-port-name-unknown',
  'probe-port-name-unknown',
  'route-conflict',
  'reference-not-permitted',
  'certificate-invalid',
  'certificate-expired',
  'certificate-wrong-host',
]);

/** Custom resources that only configure traffic, monitoring or policies. */
const passiveKinds =
  /(Monitor|Rule|Route(TCP|UDP)?|Policy|Issuer|Store|Middleware|VirtualService|Authentication|Dashboard|ScaledObject)$/;
/** Custom resources that yield a Secret and nothing else. */
export const secretKinds = /(Secret|Certificate)$/;

/** No image has run, so a cause that depends on what a program does is only a warning. */
export function withProvenSeverity<T extends Problem>(cause: T): T {
  const isFromSettings = cause.id === 'service-port-missing' && cause.field?.includes('containers');
  return certain.has(cause.id) && !isFromSettings ? cause : { ...cause, severity: 'warning' };
}

/** Tells the mistakes in manifests from what is only missing in the simulation. */
export function judge(applied: Applied, target: TargetCluster): (cause: Problem) => Verdict {
  const objects = applied.accepted.map(({ manifest }) => manifest.object);
  const stored = new Set(applied.accepted.map(({ manifest }) => manifest));
  const rejected = applied.rejections
    .filter(({ manifest }) => !stored.has(manifest))
    .map(({ manifest }) => manifest.object);
  const customResources = [...applied.unchecked.map(({ object }) => object), ...objects].filter(mayCreateObjects);
  const general = customResources.filter(({ kind = '' }) => !secretKinds.test(kind));
  const creators = encodeJson([general, objects.filter(({ kind }) => kind === 'Job').flatMap(argumentsOf)]);
  const secretCreators = creators + encodeJson(customResources.map(secretNameOf));
  const createdAtRunTime: Partial<Record<ProblemId, readonly string[]>> = {
    'selector-matches-nothing': ['pods', 'deployments', 'statefulsets'],
    'secret-missing': ['secrets'],
  };
  const hasVolumes = objects.some(({ kind }) => kind === 'PersistentVolume');

  return ({ id, object: { namespace }, params, suggestion }) => {
    const name = String(params['name'] ?? String(params['host']).split('.')[0]);
    const kind = missingKinds[id] ?? String(params['kind']);
    if (noise.has(id) || target.existing?.includes(formatRef({ kind, name }))) return 'noise';
    if (
      rejected.some(
        (object) =>
          object.metadata?.name === name ||
          (id === 'selector-matches-nothing' && hasLabelsOf(object, String(params['selector']))),
      )
    )
      return 'noise';
    if (id === 'storage-class-missing') return classVerdict(name, target.storageClass, wellKnownStorage);
    if (id === 'ingress-class-missing') return classVerdict(name, target.ingressClass, wellKnownIngress);
    if (id === 'no-matching-volume' && hasVolumes) return 'finding';
    if (
      id in missingKinds &&
      new RegExp(`["=/ ]${name.replaceAll(/[^\w-]/g, '.')}["\\s]`).test(kind === 'Secret' ? secretCreators : creators)
    )
      return 'assumption';
    if (suggestion !== undefined) return 'finding';
    // Monitoring charts have Services for the pods of the control plane.
    if (
      id === 'selector-matches-nothing' &&
      (namespace === 'kube-system' || general.some((one) => mayHavePods(one, String(params['selector']))))
    )
      return 'assumption';
    return provided.has(id) || grantsCreate(applied.accepted, namespace, createdAtRunTime[id])
      ? 'assumption'
      : 'finding';
  };
}

function classVerdict(name: string, given: readonly string[] | undefined, wellKnown: RegExp): Verdict {
  if (given !== undefined) return given.includes(name) ? 'noise' : 'finding';
  return wellKnown.test(name) ? 'assumption' : 'finding';
}

/** An operator may create Secrets, Services and pods for a custom resource. */
function mayCreateObjects({ apiVersion = '', kind = '' }: KubernetesObject): boolean {
  return /\..*\//.test(apiVersion) && !apiVersion.includes('.k8s.io/') && !passiveKinds.test(kind);
}

/** The Secret of cert-manager's Certificate, an ExternalSecret, a SealedSecret and their like. */
export function secretNameOf({ metadata, ...rest }: KubernetesObject): unknown {
  const { spec } = rest as {
    spec?: { secretName?: string; target?: { name?: string }; destination?: { name?: string } };
  };
  return spec?.secretName ?? (spec?.target ?? spec?.destination)?.name ?? metadata?.name;
}

/** Operators label pods with the name of their custom resource, or with labels from its spec. */
function mayHavePods({ metadata, ...rest }: KubernetesObject, selector: string): boolean {
  return (
    `${selector},`.includes(`=${metadata?.name},`) ||
    selector.includes(`=${metadata?.name}-`) ||
    hasLabelsOf(rest, selector)
  );
}

/** Controllers such as those of KEDA and MetalLB create their own Secrets and pods. Their roles show that. */
function grantsCreate(accepted: Applied['accepted'], namespace?: string, wanted: readonly string[] = []): boolean {
  return accepted
    .filter(({ ref }) => ref.kind === 'ClusterRole' || (ref.kind === 'Role' && ref.namespace === namespace))
    .flatMap(({ manifest }) => (manifest.object as Role).rules ?? [])
    .filter(({ verbs }) => verbs.includes('create') || verbs.includes('*'))
    .some(({ resources }) => resources?.some((resource) => wanted.includes(resource)));
}

/** A Job that is given the name of a Secret probably creates it, as the hooks of ingress-nginx do. */
function argumentsOf(job: KubernetesObject): unknown[] {
  const { spec } = job as { spec?: { template?: { spec?: { containers?: { command?: unknown; args?: unknown }[] } } } };
  return (spec?.template?.spec?.containers ?? []).map(({ command, args }) => [command, args]);
}

/** A rejected manifest may have any shape, so its labels are searched at any depth. */
function hasLabelsOf(value: unknown, selector: string): boolean {
  if (!isObject(value)) return false;
  const pairs = new Set(
    Object.entries(value).map(([key, label]) => `${key}=${typeof label === 'object' ? '' : String(label)}`),
  );
  return (
    selector.split(',').every((pair) => pairs.has(pair)) ||
    Object.values(value).some((child) => hasLabelsOf(child, selector))
  );
}
