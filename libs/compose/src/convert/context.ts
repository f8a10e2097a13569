import { type ObjectMeta } from '#api';
import { isQualifiedName, isValidLabelValue, type KubernetesObject } from '#machinery';
import { labelValue, objectName, projectLabel, serviceLabel } from '../labels';
import { type PreStartHook, type Service } from '../load/keys';
import { type Dictionary } from '../load/shapes';
import { ComposeError, type Position, positionOf, type Note } from '../problems';
import { pathOf, type Project } from '../project';
import { type OpenPort } from './port-openings';

/** What the objects are for. */
export interface Target {
  readonly namespace: string;
  /** Whether `up` applies them, which starts services in order and fills new volumes. Otherwise they must work on their own. */
  readonly isManaged: boolean;
  /** Whether the nodes only simulate containers. */
  readonly isSimulated?: boolean;
  /** Whether no node has ever reached a container runtime. */
  readonly lacksRuntime?: boolean;
  /** The project's existing claims by name, each with the name of its volume in Docker. */
  readonly claims?: ReadonlyMap<string, string>;
  /** By service: the `VOLUME`s of its image that become anonymous volumes. */
  readonly imageVolumes?: ReadonlyMap<string, readonly string[]>;
  /** By service: the `Healthcheck` in the configuration of its image. Undefined until the images have been read. */
  readonly imageHealthChecks?: ReadonlyMap<string, object | undefined>;
  /** By service: the ports that its image exposes, such as `80/tcp`. Only for a cluster on this machine. */
  readonly imagePorts?: ReadonlyMap<string, readonly string[]>;
  /** Whether the project is converted again when a node has read its images. */
  readonly readsImagesLater?: boolean;
  /** Whether Pod Security forbids host ports and host paths in the namespace. */
  readonly forbidsHost?: boolean;
  /** Whether the namespace belongs to a team of Nestor. */
  readonly isTeam?: boolean;
  /** The bytes that all claims of the namespace may request. */
  readonly storageQuota?: number;
  /** By `CONTAINER:MOUNT_PATH`: the paths of the node that older versions have mounted. */
  readonly nodePaths?: Readonly<Record<string, string>>;
  /** Whether this machine is one of the cluster's servers. */
  readonly isServer?: boolean;
  /** The ports that an earlier version has opened, and that no file has marked since. */
  readonly unmarkedPorts?: readonly OpenPort[];
  /** Whether upstream's kubelet may run the pods, which ignores Nestor's annotations. */
  readonly hasKubelets?: boolean;
  /** Whether a pod is known to have more than one node to run on. */
  readonly hasSeveralNodes?: boolean;
  /** Only for a Nestor cluster on this machine. */
  readonly local?: {
    readonly podCidrs: readonly string[];
    /** An address of this machine that pods can reach. */
    readonly hostAddress?: string;
  };
}

/** Whether the keys under `x-nestor` apply: on all clusters except the cluster of `nestor up`. */
export function isProduction({ local, isServer }: Target): boolean {
  return local === undefined || isServer === true;
}

/** Whether `up` applies the objects to a cluster or namespace that others share. */
export function isDeployed(target: Target): boolean {
  return target.isManaged && (isProduction(target) || target.forbidsHost === true);
}

export interface ProjectContext {
  readonly project: Project;
  readonly target: Target;
  readonly note: Note;
}

/** For a protection that the file asks for and does not get. On the cluster of `nestor up` it is a note. @throws ComposeError */
export function refuseOnServers({ target, note }: ProjectContext, problem: ComposeError): void {
  if (isProduction(target)) throw problem;
  note(problem.position, problem.message);
}

/** An object of any kind. */
export type Manifest = KubernetesObject & { readonly kind: string; readonly metadata: ObjectMeta & { name: string } };

/** Whether the pods may run on kubelets, in which case notes about Nestor's extensions matter. */
export function mayLackNestor({ local, isManaged, hasKubelets }: Target): boolean {
  return hasKubelets === true || (local === undefined && !isManaged);
}

/** The service that is being converted. */
export class ServiceContext {
  readonly project: Project;
  readonly target: Target;
  readonly service: Service;
  /** The name of its workload, its container and its Service. */
  readonly objectName: string;

  constructor(
    readonly parent: ProjectContext,
    readonly name: string,
    /** For the container of a `pre_start` hook: the keys that the hook gives. */
    private readonly hook?: PreStartHook,
  ) {
    this.project = parent.project;
    this.target = parent.target;
    this.service = parent.project.services[name] ?? {};
    this.objectName = objectName(name, Object.keys(parent.project.services));
  }

  /** `services.web`, for messages. */
  private get path(): string {
    return `${pathOf(this.project, this.name)}${this.hook === undefined ? '' : '.pre_start'}`;
  }

  get selector(): Record<string, string> {
    return { [projectLabel]: labelValue(this.project.name), [serviceLabel]: labelValue(this.name) };
  }

  metadata(name = this.objectName): Manifest['metadata'] {
    return { name, namespace: this.target.namespace, labels: this.selector };
  }

  /** A note about a key of the service, such as `deploy.mode`, or about one `item` of the list at that key. */
  note(path: string, message: string, item?: object): void {
    if (this.isInherited(path)) return;
    this.parent.note(positionOf(item) ?? this.positionOf(path), `${this.path}.${path}: ${message}`);
  }

  error(path: string, message: string, item?: object): ComposeError {
    return new ComposeError(positionOf(item) ?? this.positionOf(path), `${this.path}.${path}: ${message}`);
  }

  /** See the function of this name. @throws ComposeError */
  refuseOnServers(path: string, message: string, item?: object): void {
    if (!this.isInherited(path)) refuseOnServers(this.parent, this.error(path, message, item));
  }

  /** For what only Nestor's nodes do. Printed manifests may be meant for them, so those get a note. @throws ComposeError */
  requireNestor(path: string, what: string, wayOut: string): void {
    const message = `only Nestor ${what}; on other clusters, ${wayOut}`;
    if (this.target.hasKubelets === true) throw this.error(path, message);
    if (mayLackNestor(this.target)) this.note(path, message);
  }

  /** Whether this is a hook that has the key from its service, which has reported it. */
  private isInherited(path: string): boolean {
    return this.hook !== undefined && !Object.hasOwn(this.hook, path.split('.')[0] ?? '');
  }

  private positionOf(path: string): Position | undefined {
    let position = positionOf(this.service);
    let mapping: Dictionary<unknown> | undefined = this.service;
    for (const key of path.split('.')) {
      position = positionOf(mapping, key) ?? position;
      mapping = mapping?.[key] as Dictionary<unknown> | undefined;
    }
    return position;
  }
}

/** The metadata of the object for a network, volume, config or secret. */
export function resourceMetadata(
  { project, target, note }: ProjectContext,
  name: string,
  resource: { readonly labels?: Dictionary<string | null> },
): Manifest['metadata'] {
  const { labels, annotations } = splitLabels(resource.labels, (message) =>
    note(positionOf(resource, 'labels'), message),
  );
  return {
    name,
    namespace: target.namespace,
    labels: { ...labels, [projectLabel]: labelValue(project.name) },
    annotations,
  };
}

/** Docker's labels may hold any text. Those that a label of Kubernetes cannot hold become annotations. */
export function splitLabels(
  given: Dictionary<string | null> | undefined,
  note: (message: string) => void,
): { labels: Record<string, string>; annotations: Record<string, string> } {
  const labels: Record<string, string> = {};
  const annotations: Record<string, string> = {};
  for (const [key, value] of Object.entries(given ?? {})) {
    if (isQualifiedName(key).length > 0) note(`the key ${key} is left out, because Kubernetes does not allow it`);
    else (isValidLabelValue(value ?? '').length === 0 ? labels : annotations)[key] = value ?? '';
  }
  return { labels, annotations };
}

/** For a pod that must end. A simulated container whose command is unknown would run for ever. */
export function simulatedEndOf({ isSimulated }: Target): Record<string, string> {
  return isSimulated === true ? { 'nestor.dev/fake-exit-after': '1ms' } : {};
}

/** `512Mi`, with the largest unit that is exact. */
export function byteQuantity(bytes: number): string {
  const power = [3, 2, 1].find((candidate) => bytes > 0 && bytes % 1024 ** candidate === 0) ?? 0;
  return `${bytes / 1024 ** power}${['', 'Ki', 'Mi', 'Gi'][power]}`;
}

export function wholeSeconds(milliseconds: number): number {
  return Math.ceil(milliseconds / 1000);
}

/** Kubernetes would replace `$(NAME)` and `$$`. */
export function literal(text: string): string {
  return text.replace(/\$+(?=\()|\${2,}/g, (dollars) => dollars + dollars);
}
