import { type Writable } from 'node:stream';
import { type ClusterAccess, type ObjectClient } from '#client';
import {
  ComposeError,
  loadProject,
  locateFiles,
  type Project,
  projectNameOf,
  type ProjectOptions,
  type Note,
} from '#compose';
import { type Builder, type BuildRequest, type ImageReporter } from '#images/build';
import { type PlanDialog } from '#plans';
import { type CopyHost, type CopyRecord } from './copy-host';
import { type ProjectObjects } from './project-objects';

/** Where the engine reports progress. Results are returned instead. */
export interface Reporter extends ImageReporter {
  readonly note: Note;
  /** These get what containers write. The engine never ends them. */
  readonly stdout: Writable;
  readonly stderr: Writable;
}

/** The images of a cluster on this machine. */
export interface LocalImages {
  /** `fake` if the pods are simulated. */
  readonly runtime: string;
  /** Whether Docker or Podman stores the images. */
  readonly isEngine: boolean;
  findBuilder(): Promise<Builder>;
  /** Also copies the image to the cluster. */
  build(builder: Builder, request: BuildRequest): Promise<unknown>;
  copy(builder: Builder, name: string): Promise<void>;
  /** Undefined if this machine does not have the image. */
  inspect(image: string): Promise<LocalImage | undefined>;
}

interface LocalImage {
  readonly id: string;
  readonly volumes: readonly string[];
  /** `80/tcp` */
  readonly exposedPorts?: readonly string[];
  readonly healthcheck?: object;
}

/** What the engine can do besides the API, if the cluster is on this machine. */
export interface LocalCluster {
  /** Whether this machine is a server of `nestor server`. */
  readonly isServer: boolean;
  /** Absent on a server. */
  readonly copies?: CopyHost;
  openImages(): Promise<LocalImages>;
  /** Resolves with false if it has failed, and has told the user why. */
  pullImage(image: string): Promise<boolean>;
  /** Where this machine has the ports that pods publish on all addresses of the node. Undefined: on all addresses, too. */
  readListenAddress(): Promise<string | undefined>;
}

export interface Cluster {
  readonly client: ObjectClient;
  /** For logs and exec, which the client does not offer. */
  readonly access: ClusterAccess;
  readonly local?: LocalCluster;
}

/** Whether deploys are releases: on all clusters except that of `nestor up` on this machine. */
export function isProductionCluster({ local }: Pick<Cluster, 'local'>): boolean {
  return local?.isServer !== false;
}

/** One project on one cluster. */
export interface Session {
  readonly cluster: Cluster;
  readonly objects: ProjectObjects;
  readonly reporter: Reporter;
  /** Asks before a command deletes data. Absent if nobody can answer. */
  readonly prompt?: Partial<Omit<PlanDialog, 'say'>>;
  /** Called when a release begins, with what the user needs to know if the command is interrupted, and with undefined when it has ended. */
  readonly onRelease?: (afterInterruption: string | undefined) => void;
  /** How the user has selected the project. */
  readonly source: ProjectOptions;
  /** Set if `objects` are those of a copy. */
  readonly copy?: CopyRecord;
  /** Undefined if no file was read. */
  readonly project?: Project;
}

/** How the JSON output of commands names a project. */
export function identifyProject({ objects, copy }: Session): { project: string; copy?: string; namespace: string } {
  return { project: objects.project, ...(copy && { copy: copy.name }), namespace: objects.namespace };
}

/** How messages name a project. */
export function describeProject({ objects, copy }: Pick<Session, 'objects' | 'copy'>): string {
  return copy === undefined ? objects.project : `the copy ${copy.name} of ${objects.project}`;
}

/** What a rollout needs. The release controller has no files, no terminal and no connection besides the bus. */
export interface ApiSession {
  readonly cluster: Pick<Cluster, 'client' | 'local'>;
  readonly objects: ProjectObjects;
  readonly reporter: Pick<Reporter, 'say' | 'note' | 'startProgress' | 'escape'>;
}

/** For `runPlan`. */
export function planDialog({ reporter, prompt }: Pick<Session, 'reporter' | 'prompt'>): PlanDialog {
  const { confirm = async () => false, isInteractive, offer } = prompt ?? {};
  return { say: (text) => reporter.say(text), confirm, isInteractive, offer };
}

export interface FoundProject {
  readonly name: string;
  /** Undefined if the whole project is meant: as in Docker, a name without a file selects everything that has this name. */
  readonly files?: readonly string[];
  readonly project?: Project;
}

/**
 * Reads a project for the commands that act on what runs. A mistake in a file is only a note, so that it cannot keep services running.
 * @param deletesVolumes makes the mistake an error, because only the file can tell which volumes are meant
 */
export function findProject(source: ProjectOptions, deletesVolumes = false): FoundProject {
  const silent = { ...source, note: () => undefined };
  if (source.projectName && source.files === undefined) return { name: projectNameOf(silent) };
  let files = source.files;
  try {
    files = locateFiles(silent);
    const project = loadProject(silent, [], { readsEnvFiles: false });
    return { name: project.name, files, project };
  } catch (error) {
    if (!(error instanceof ComposeError) || (files && deletesVolumes)) throw error;
    const name = projectNameOf(silent);
    source.note(error.position, error.message);
    return { name, files };
  }
}
