import fs from 'node:fs/promises';
import path from 'node:path';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, hasReason, type Timer } from '#machinery';
import { readPrivateFile, writeFileAtomically } from '#pki';
import { exists } from '#process/host';
import { type Logger } from '#telemetry';
import { localPath, type RemovalState } from '#volumes';
import { type NodeConfig } from '../config';
import { volumesFolder } from '../node/volumes-directory';
import { CLIENT, CLOCK, CONFIG, LOGGER } from '../tokens';
import { openToAll } from './fs-group';
import { removeTree } from './mounts';

const retryMs = 10_000;

/** Has a `UsedVolume` for each volume that a pod has had. Not in `volumesFolder`, which may be a disk that is not mounted. */
const recordsFolder = 'volume-records';

interface UsedVolume {
  /** The path in the PersistentVolume. */
  readonly path: string;
  /** Where the data is. Relative to the node's directory if it is inside, so that it may move with the data directory. */
  readonly location: string;
}

/**
 * The directory of a volume of the class `local-path`, which is created at its first use. The path in a PersistentVolume cannot
 * change, so it is outdated after the data directory has moved. Rejects if the volume may have had data and its directory is missing.
 */
export async function locateLocalVolume(
  nodeDirectory: string,
  volume: { readonly name: string; readonly path: string; readonly isInUse: boolean },
): Promise<string> {
  const own = path.resolve(nodeDirectory, volumesFolder, volume.name);
  const recordFile = path.join(nodeDirectory, recordsFolder, volume.name);
  const record = JSON.parse((await readPrivateFile(recordFile)) ?? '{}') as Partial<UsedVolume>;
  const recorded = record.path === volume.path ? record.location : undefined;
  const directory = path.resolve(nodeDirectory, recorded ?? ((await exists(volume.path)) ? volume.path : own));
  if (!(await exists(directory))) {
    if (recorded !== undefined || volume.isInUse || volume.path !== own) {
      throw new Error(
        `the directory ${directory} of volume ${volume.name} is missing: restore it, or create it to start with an empty volume`,
      );
    }
    // Keeps other users of the host out.
    await fs.mkdir(path.dirname(directory), { recursive: true, mode: 0o750 });
    await fs.mkdir(directory, { recursive: true });
  }
  // Containers may run as any user.
  if (await isEmpty(directory)) await openToAll(directory);
  if (recorded === undefined) {
    const location = directory === own ? path.join(volumesFolder, volume.name) : directory;
    await fs.mkdir(path.dirname(recordFile), { recursive: true, mode: 0o750 });
    await writeFileAtomically(recordFile, JSON.stringify({ path: volume.path, location } satisfies UsedVolume));
  }
  return directory;
}

async function isEmpty(directory: string): Promise<boolean> {
  for await (const _ of await fs.opendir(directory)) return false;
  return true;
}

/** Removes the directories of deleted volumes, as the volume controller requests by annotations of the Node. */
@Injectable()
export class DeletedVolumes implements OnModuleDestroy {
  private running: Promise<void> = Promise.resolve();
  private timer?: Timer;
  private isStopped = false;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** To be called with each version of this agent's Node. */
  follow(node: DeepReadonly<Node>): void {
    const names = requestedRemovals(node);
    if (names.length === 0 || this.isStopped) return;
    // A response that is on its way makes this harmless: there is nothing left to remove.
    this.running = this.running.then(() => this.remove(node, names));
  }

  async onModuleDestroy(): Promise<void> {
    this.isStopped = true;
    this.timer?.cancel();
    await this.running;
  }

  private async remove(node: DeepReadonly<Node>, names: readonly string[]): Promise<void> {
    if (this.isStopped) return;
    const { client, clock, logger } = this;
    const { nodeName, directory: nodeDirectory, usesHostFilesystem } = this.config;
    try {
      if (usesHostFilesystem) {
        for (const name of names) {
          await removeTree(path.join(nodeDirectory, volumesFolder, name));
          await fs.rm(path.join(nodeDirectory, recordsFolder, name), { force: true });
        }
      }
      const done: RemovalState = 'done';
      const annotations = Object.fromEntries(names.map((name) => [`${localPath.removal}${name}`, done]));
      await client.patch(resources.nodes, { namespace: '', name: nodeName }, 'merge', { metadata: { annotations } });
    } catch (error) {
      if (hasReason(error, 'NotFound')) return;
      logger.warn({ err: error, volumes: names }, 'directories of deleted volumes not removed');
      this.timer?.cancel();
      if (!this.isStopped) this.timer = clock.setTimer(retryMs, () => this.follow(node));
    }
  }
}

/** Names of volumes. Leaves out names that would lead to another directory. */
export function requestedRemovals({ metadata }: DeepReadonly<Node>): string[] {
  const requested: RemovalState = 'requested';
  return Object.entries(metadata?.annotations ?? {})
    .filter(([name, state]) => name.startsWith(localPath.removal) && state === requested)
    .map(([name]) => name.slice(localPath.removal.length))
    .filter((name) => /^[a-z0-9][a-z0-9.-]*$/.test(name));
}
