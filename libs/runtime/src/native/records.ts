import { randomBytes } from 'node:crypto';
import { chmod, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type ImageConfig } from '#images';
import { ignoreCodes, removeDirectory } from '#host';
import { type ContainerConfig, type ContainerUser, type SandboxConfig } from '../container-runtime';
import { type PodIdentity } from '../stats/pod-stats';
import { type Layout } from './layout';
import { type CniAttachment } from './network/cni/cni-network';
import { type ProcessRef } from './processes';

export interface SandboxRecord {
  readonly id: string;
  readonly config: SandboxConfig;
  readonly createdAt: number;
  /** The pause process; absent if it was never started. */
  readonly pause?: ProcessRef;
  /** The host's user and group ID of the pod's root. Present if the pod has a user namespace. */
  readonly firstHostId?: number;
  /** Its network is not connected yet. */
  readonly isUnfinished?: true;
  /** Present if CNI plugins connect the pod, instead of the built-in network. */
  readonly cni?: CniAttachment;
}

/** The configuration of a container, and whether it was started. Its exit code is in its exit file. */
export interface ContainerRecord {
  readonly id: string;
  readonly sandboxId: string;
  readonly sandbox: SandboxConfig;
  readonly config: ContainerConfig;
  readonly imageId: string;
  /** Directories of the image's layers, lowest first. */
  readonly layers: readonly string[];
  readonly image: ImageConfig;
  readonly stopSignal: string;
  /** Absent in records of older versions. */
  readonly user?: ContainerUser;
  readonly createdAt: number;
  readonly startedAt?: number;
  readonly main?: ProcessRef;
  /** conmon or `perl/supervisor.pl`. */
  readonly supervisor?: ProcessRef;
  /** Why the container could not be started. */
  readonly failure?: { readonly exitCode: number; readonly message: string; readonly at: number };
}

const file = 'record.json';

/** The records of sandboxes and containers: in memory, and in a file for each, which only `load` reads. */
export class NativeRecords {
  readonly sandboxes = new Map<string, SandboxRecord>();
  readonly containers = new Map<string, ContainerRecord>();

  constructor(private readonly layout: Layout) {}

  /**
   * Reads all records.
   * @returns files that are damaged, as after a power failure; their sandboxes and containers count as never created
   */
  async load(): Promise<string[]> {
    const { root, exits, containers, sandboxes } = this.layout;
    await mkdir(root, { recursive: true, mode: 0o700 });
    await chmod(root, 0o700);
    for (const directory of [exits, containers, sandboxes]) {
      await mkdir(directory, { recursive: true, mode: 0o700 });
    }
    return [...(await readAll(sandboxes, this.sandboxes)), ...(await readAll(containers, this.containers))];
  }

  async putSandbox(record: SandboxRecord): Promise<void> {
    await replace(this.layout.sandbox(record.id), record);
    this.sandboxes.set(record.id, record);
  }

  /** Succeeds on a full disk, where a pod must end to free space. The old file only makes a later agent stop the sandbox again. */
  async putStoppedSandbox(record: SandboxRecord): Promise<void> {
    await replace(this.layout.sandbox(record.id), record).catch(ignoreCodes('ENOSPC', 'EDQUOT'));
    this.sandboxes.set(record.id, record);
  }

  async putContainer(record: ContainerRecord): Promise<void> {
    await replace(this.layout.container(record.id), record);
    this.containers.set(record.id, record);
  }

  /** Removes a sandbox's record with its directory. */
  async dropSandbox(id: string): Promise<void> {
    await rm(this.layout.sandbox(id), { recursive: true, force: true });
    this.sandboxes.delete(id);
  }

  async dropContainer(id: string): Promise<void> {
    await removeDirectory(this.layout.container(id));
    await rm(this.layout.exit(id), { force: true });
    this.containers.delete(id);
  }

  containersOf(sandboxId: string): ContainerRecord[] {
    return [...this.containers.values()].filter((record) => record.sandboxId === sandboxId);
  }

  named(pod: PodIdentity, { name, attempt }: Pick<ContainerConfig, 'name' | 'attempt'>): ContainerRecord | undefined {
    return [...this.containers.values()].find(
      ({ sandbox, config }) => sandbox.pod.uid === pod.uid && config.name === name && config.attempt === attempt,
    );
  }
}

export function newId(): string {
  return randomBytes(32).toString('hex');
}

async function replace(directory: string, record: object): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const temporary = path.join(directory, `${file}.new`);
  await writeFile(temporary, JSON.stringify(record), { mode: 0o600 });
  await rename(temporary, path.join(directory, file));
}

/**
 * Reads the record of each directory. One without a record was being created or removed when the agent was killed, and is not in
 * use.
 * @returns the files that cannot be parsed
 */
async function readAll<T extends { readonly id: string }>(
  directory: string,
  records: Map<string, T>,
): Promise<string[]> {
  const unreadable: string[] = [];
  for (const name of await readdir(directory)) {
    const recordFile = path.join(directory, name, file);
    try {
      const record = JSON.parse(await readFile(recordFile, 'utf8')) as T;
      records.set(record.id, record);
    } catch (error) {
      if (error instanceof SyntaxError) unreadable.push(recordFile);
      else if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
  return unreadable;
}
