import type * as api from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type ObjectRef } from './problem';
import { type ContainerName, type Inspection, type InspectionRequest } from './inspections';

/** What is known about a cluster at one moment. */
export interface Snapshot {
  /** With `apiVersion` and `kind`. Includes core Events. Of Secrets, only the keys of `data` and `lineBreakMark` matter. */
  readonly objects: readonly DeepReadonly<KubernetesObject>[];
  /** The lists that `objects` has in full. An object counts as missing only if its list is here. */
  readonly listed: readonly ListScope[];
  /** The logs that `wantedLogs` asks for. */
  readonly logs?: readonly ContainerLog[];
  readonly certificates?: readonly TlsCertificate[];
  /** Returns undefined if the request has not been carried out. `investigate` then does so, and runs the rules again. */
  readonly inspect?: (request: InspectionRequest) => Inspection | undefined;
  /** Asks for pods in a namespace that was not read. `investigate` adds them to `objects`, and runs the rules again. */
  readonly wantPods?: (query: PodQuery) => void;
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** No container really runs, so a ready pod proves nothing about its probes. */
  readonly isSimulated?: boolean;
  /** The manifests of a simulated cluster. It has all of their objects at once, but Helm would create them in stages. */
  readonly installation?: Installation;
}

export interface Installation {
  /** The namespace of the Helm releases. */
  readonly namespace: string;
  /** The objects of a release are in the order in which `helm template` prints them. */
  readonly objects: readonly PlannedObject[];
}

export interface PlannedObject {
  readonly ref: ObjectRef;
  /** The manifest of the object, or of the custom resource from which an operator makes it. */
  readonly manifest: AnyObject;
  /** The same text for all objects of one Helm release. Absent if Helm does not install the object. */
  readonly release?: string;
  /** Whether it comes from a chart's folder `crds`. */
  readonly isInCrdsFolder?: boolean;
}

/** Stands for a value of a Secret that is one line with a line break at its end. */
export const lineBreakMark = '\n';

export interface PodQuery {
  /** Absent: the whole cluster. */
  readonly namespace?: string;
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
}

export interface ListScope {
  readonly kind: string;
  /** Absent: the whole cluster. */
  readonly namespace?: string;
}

export interface LogRequest extends ContainerName {
  /** Whether the run before the current one is wanted. */
  readonly previous: boolean;
}

export interface ContainerLog extends LogRequest {
  readonly lines: readonly string[];
  /** When each line was written, in milliseconds since the epoch. */
  readonly times?: readonly number[];
}

/** The first certificate in `tls.crt` of a Secret. */
export interface TlsCertificate {
  readonly namespace: string;
  readonly secret: string;
  /** Milliseconds since the epoch. Absent if the certificate cannot be parsed. */
  readonly notAfter?: number;
  /** Its DNS names, which may have wildcards. */
  readonly hosts: readonly string[];
}

interface Reference {
  group?: string;
  kind?: string;
  namespace?: string;
  name: string;
  port?: number;
}

interface HttpRoute extends KubernetesObject {
  spec?: {
    parentRefs?: Reference[];
    hostnames?: string[];
    rules?: { matches?: { path?: { type?: string; value?: string } }[]; backendRefs?: Reference[] }[];
  };
  status?: { parents?: { parentRef: Reference; conditions?: api.Condition[] }[] };
}

interface Gateway extends KubernetesObject {
  spec?: {
    gatewayClassName: string;
    listeners?: { hostname?: string; tls?: { certificateRefs?: Reference[] } }[];
  };
  status?: { addresses?: { value: string }[] };
}

interface VolumeSnapshot extends KubernetesObject {
  status?: { readyToUse?: boolean; error?: { message?: string; time?: string } };
}

interface Kinds {
  APIService: api.APIService;
  ClusterRole: api.ClusterRole;
  ClusterRoleBinding: api.ClusterRoleBinding;
  ConfigMap: api.ConfigMap;
  CronJob: api.CronJob;
  DaemonSet: api.DaemonSet;
  Deployment: api.Deployment;
  EndpointSlice: api.EndpointSlice;
  Event: api.CoreEvent;
  Gateway: Gateway;
  GatewayClass: KubernetesObject;
  HorizontalPodAutoscaler: api.V2HorizontalPodAutoscaler;
  HTTPRoute: HttpRoute;
  Ingress: api.Ingress;
  IngressClass: api.IngressClass;
  Job: api.Job;
  MutatingWebhookConfiguration: api.MutatingWebhookConfiguration;
  Namespace: api.Namespace;
  NetworkPolicy: api.NetworkPolicy;
  Node: api.Node;
  PersistentVolume: api.PersistentVolume;
  PersistentVolumeClaim: api.PersistentVolumeClaim;
  Pod: api.Pod;
  PodDisruptionBudget: api.PodDisruptionBudget;
  PriorityClass: api.PriorityClass;
  ReplicaSet: api.ReplicaSet;
  Role: api.Role;
  RoleBinding: api.RoleBinding;
  RuntimeClass: api.RuntimeClass;
  Secret: api.Secret;
  Service: api.Service;
  ServiceAccount: api.ServiceAccount;
  StatefulSet: api.StatefulSet;
  StorageClass: api.StorageClass;
  ValidatingWebhookConfiguration: api.ValidatingWebhookConfiguration;
  VolumeSnapshot: VolumeSnapshot;
}

export type Kind = keyof Kinds;
export type Of<K extends Kind> = DeepReadonly<Kinds[K]>;
export type AnyObject = DeepReadonly<KubernetesObject>;

export interface NeededResource {
  readonly kind: Kind;
  readonly apiVersion: string;
  readonly plural: string;
  readonly namespaced: boolean;
}

function group(apiVersion: string, namespaced: boolean, plurals: Partial<Record<Kind, string>>): NeededResource[] {
  return Object.entries(plurals).map(([kind, plural]) => ({ kind: kind as Kind, apiVersion, plural, namespaced }));
}

/** What the rules read. They do their best with any part of it. */
export const neededResources: readonly NeededResource[] = [
  ...group('v1', true, {
    Pod: 'pods',
    Event: 'events',
    Service: 'services',
    ConfigMap: 'configmaps',
    Secret: 'secrets',
    ServiceAccount: 'serviceaccounts',
    PersistentVolumeClaim: 'persistentvolumeclaims',
  }),
  ...group('v1', false, { Namespace: 'namespaces', Node: 'nodes', PersistentVolume: 'persistentvolumes' }),
  ...group('apps/v1', true, {
    Deployment: 'deployments',
    ReplicaSet: 'replicasets',
    StatefulSet: 'statefulsets',
    DaemonSet: 'daemonsets',
  }),
  ...group('batch/v1', true, { Job: 'jobs', CronJob: 'cronjobs' }),
  ...group('autoscaling/v2', true, { HorizontalPodAutoscaler: 'horizontalpodautoscalers' }),
  ...group('policy/v1', true, { PodDisruptionBudget: 'poddisruptionbudgets' }),
  ...group('discovery.k8s.io/v1', true, { EndpointSlice: 'endpointslices' }),
  ...group('networking.k8s.io/v1', true, { Ingress: 'ingresses', NetworkPolicy: 'networkpolicies' }),
  ...group('networking.k8s.io/v1', false, { IngressClass: 'ingressclasses' }),
  ...group('gateway.networking.k8s.io/v1', true, { HTTPRoute: 'httproutes', Gateway: 'gateways' }),
  ...group('gateway.networking.k8s.io/v1', false, { GatewayClass: 'gatewayclasses' }),
  ...group('storage.k8s.io/v1', false, { StorageClass: 'storageclasses' }),
  ...group('snapshot.storage.k8s.io/v1', true, { VolumeSnapshot: 'volumesnapshots' }),
  ...group('scheduling.k8s.io/v1', false, { PriorityClass: 'priorityclasses' }),
  ...group('node.k8s.io/v1', false, { RuntimeClass: 'runtimeclasses' }),
  ...group('rbac.authorization.k8s.io/v1', true, { Role: 'roles', RoleBinding: 'rolebindings' }),
  ...group('rbac.authorization.k8s.io/v1', false, {
    ClusterRole: 'clusterroles',
    ClusterRoleBinding: 'clusterrolebindings',
  }),
  ...group('admissionregistration.k8s.io/v1', false, {
    MutatingWebhookConfiguration: 'mutatingwebhookconfigurations',
    ValidatingWebhookConfiguration: 'validatingwebhookconfigurations',
  }),
  ...group('apiregistration.k8s.io/v1', false, { APIService: 'apiservices' }),
];
