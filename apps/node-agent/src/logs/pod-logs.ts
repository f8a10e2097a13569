import fs from 'node:fs/promises';
import path from 'node:path';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { type Clock, type Timer } from '#machinery';
import { exists, ignoreCodes, inodeOf } from '#host';
import { type ContainerRuntime, type ContainerStatus, type PodIdentity } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { type PodObject } from '../pod-model/pod-containers';
import { CLOCK, CONFIG, LOGGER, RUNTIME } from '../tokens';
import { copyLog } from './copy-log';

/** The hostPath under which pods mount the logs of their node, as with the kubelet. */
export const logRoot = '/var/log';
/** Subdirectories for the logs, and for links to them that are named after the containers. */
export const logFolders = { pods: 'pods', containers: 'containers' } as const;
/** How often to check whether linked logs were rotated. */
const relinkMs = 1000;
/** How long the log of a removed container stays, so that log shippers can read it to its end. */
const retentionMs = 30_000;
/** As with containerd, shippers that run in the group root may read the logs. */
const logMode = 0o640;

interface ContainerLog {
  readonly file: string;
  readonly link: string;
  /** The runtime's own file. Absent: the log is copied. */
  readonly source?: string;
  removal?: Timer;
}

/** Whether a volume of the pod has the logs of the node. */
export function mountsPodLogs({ spec }: PodObject): boolean {
  return spec?.volumes?.some(({ hostPath }) => isPodLogs(hostPath?.path)) ?? false;
}

export function isPodLogs(hostPath: string | undefined): boolean {
  if (hostPath === undefined) return false;
  const folder = path.posix.relative(logRoot, path.posix.resolve('/', hostPath));
  return folder === '' || folder in logFolders;
}

/**
 * Provides the logs of a node's containers as files, with the kubelet's names and in CRI's format, while pods such as log shippers mount them.
 * Files of runtimes with that format are linked; other logs are copied.
 */
@Injectable()
export class PodLogs implements OnModuleDestroy {
  private readonly logs = new Map<string, ContainerLog>();
  private use: { readonly abort: AbortController; readonly endWatch: () => void } | undefined;
  private timer: Timer | undefined;
  private scanning: Promise<void> = Promise.resolve();
  private isScanQueued = false;
  /**
   * Receives `pods/<namespace>_<pod>_<uid>/<container>/<restart count>.log`, and links to these files at
   * `containers/<pod>_<namespace>_<container>-<id>.log`.
   */
  private readonly directory: string;

  constructor(
    @Inject(CONFIG) config: Pick<NodeConfig, 'directory'>,
    @Inject(RUNTIME) private readonly runtime: Pick<ContainerRuntime, 'listContainers' | 'logFile' | 'logs' | 'watch'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    this.directory = path.join(config.directory, 'logs');
  }

  /** Starts or stops the provision of files. Existing files stay. */
  setNeeded(isNeeded: boolean): void {
    if (isNeeded === (this.use !== undefined)) return;
    if (!isNeeded) return this.end();
    const scan = (): void => void this.scan();
    const endWatch = this.runtime.watch(({ type }) => {
      if (type === 'started' || type === 'removed') scan();
    }, scan);
    this.use = { abort: new AbortController(), endWatch };
    scan();
  }

  /** Finds new and removed containers. Resolves when their files are there. */
  scan(): Promise<void> {
    if (this.isScanQueued) return this.scanning;
    this.isScanQueued = true;
    this.scanning = this.scanning.then(async () => {
      this.isScanQueued = false;
      try {
        await this.update();
      } catch (error) {
        this.logger.warn({ err: error }, 'cannot provide the logs of pods');
      }
    });
    return this.scanning;
  }

  async onModuleDestroy(): Promise<void> {
    this.end();
    await this.scanning;
  }

  private end(): void {
    this.use?.endWatch();
    this.use?.abort.abort(new Error('no pod mounts the logs'));
    this.use = undefined;
    this.timer?.cancel();
    for (const { removal } of this.logs.values()) removal?.cancel();
    this.logs.clear();
  }

  private async update(): Promise<void> {
    const { runtime, directory, clock } = this;
    const containers = (await runtime.listContainers()).filter(({ state }) => state !== 'created');
    for (const folder of Object.values(logFolders)) {
      await fs.mkdir(path.join(directory, folder), { recursive: true, mode: 0o755 });
    }
    for (const container of containers) {
      if (this.use === undefined) return;
      if (!this.logs.has(container.id)) await this.add(container, this.use.abort.signal);
    }
    if (this.use === undefined) return;
    const present = new Set(containers.map(({ id }) => id));
    for (const [id, log] of this.logs) {
      if (!present.has(id)) log.removal ??= clock.setTimer(retentionMs, () => void this.forget(id));
    }
    await this.removeStale();
    this.relinkLater();
  }

  private async add({ id, pod, name, attempt, state }: ContainerStatus, signal: AbortSignal): Promise<void> {
    const { runtime, directory } = this;
    const log = path.join(logFolders.pods, directoryOf(pod), name, `${attempt}.log`);
    const file = path.join(directory, log);
    const link = path.join(directory, logFolders.containers, `${pod.name}_${pod.namespace}_${name}-${id}.log`);
    const source = runtime.logFile(id);
    await fs.mkdir(path.dirname(file), { recursive: true, mode: 0o755 });
    this.logs.set(id, { file, link, source });
    // The file comes first, because shippers such as rsyslog look at a new link only once.
    if (source === undefined) await fs.appendFile(file, '', { mode: logMode });
    else await linkFile(source, file, this.clock.now());
    // A container that could not be started may have no log.
    if (state === 'exited' && !(await exists(file))) return;
    // The target is a path in the containers that mount the logs.
    await fs.symlink(path.join(logRoot, log), link).catch(ignoreCodes('EEXIST'));
    if (source !== undefined) return;
    copyLog(runtime, id, file, signal).catch((error: unknown) => {
      if (signal.aborted) return;
      this.logger.warn({ err: error, container: id }, 'log not copied');
      // The next scan continues the copy.
      this.logs.delete(id);
    });
  }

  private forget(id: string): Promise<void> {
    this.logs.delete(id);
    return this.scan();
  }

  /** Removes the files of containers that no longer exist. */
  private async removeStale(): Promise<void> {
    const { directory } = this;
    const known = [...this.logs.values()].flatMap(({ file, link }) => [file, link]);
    for (const name of await fs.readdir(directory, { recursive: true })) {
      const found = path.join(directory, name);
      const isUsed = name in logFolders || known.some((file) => found.startsWith(file) || file.startsWith(`${found}/`));
      if (!isUsed) await fs.rm(found, { recursive: true, force: true });
    }
  }

  private relinkLater(): void {
    this.timer?.cancel();
    const linked = [...this.logs.values()].filter(
      ({ source, removal }) => source !== undefined && removal === undefined,
    );
    if (linked.length === 0 || this.use === undefined) return;
    this.timer = this.clock.setTimer(relinkMs, () => {
      // In turn with the scans, so that no file is renamed twice.
      this.scanning = this.scanning
        .then(() => Promise.all(linked.map(({ source = '', file }) => linkFile(source, file, this.clock.now()))))
        .catch((error: unknown) => this.logger.warn({ err: error }, 'log not linked'))
        .then(() => this.relinkLater());
    });
  }
}

function directoryOf({ namespace, name, uid }: PodIdentity): string {
  return `${namespace}_${name}_${uid}`;
}

/** Makes `file` another name of `source`, also after `source` was replaced by a new file. */
async function linkFile(source: string, file: string, now: number): Promise<void> {
  const [wanted, current] = await Promise.all([inodeOf(source), inodeOf(file)]);
  if (wanted === undefined || wanted === current) return;
  await fs.chmod(source, logMode);
  if (current !== undefined) await renameRotated(file, now);
  await fs.link(source, file);
}

/** Renames a log as the kubelet does, so that shippers notice the rotation and can read the rest. Removes older rotated files. */
async function renameRotated(file: string, now: number): Promise<void> {
  const { dir, base } = path.parse(file);
  for (const name of await fs.readdir(dir)) if (name.startsWith(`${base}.`)) await fs.rm(path.join(dir, name));
  const time = new Date(now).toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-');
  await fs.rename(file, `${file}.${time}`);
}
