import fs from 'node:fs/promises';
import path from 'node:path';
import { getOrCreate, KeyedMutex } from '#machinery';
import { ignoreMissing } from '#host';
import { type PodAddresses } from '../pod-model/downward';
import { type PodObject, uidOf } from '../pod-model/pod-containers';
import { contentVolumes } from './content-volumes';
import { inlineCsi } from './csi/volume-request';
import { directoryVolumes } from './directory-volumes';
import { releaseVolumes } from './exclusive-use';
import { tearDownImageVolumes } from './image-volumes';
import { removeTree } from './mounts';
import { podLogs } from './pod-logs-volume';
import {
  asVolumeError,
  type MountedVolume,
  VolumeError,
  VolumePending,
  type VolumePlugin,
  type VolumeServices,
  withoutUnusedVolumes,
} from './volume';

/** How many volumes of a type the pods of this node use, and how many are mounted. */
export interface VolumeCount {
  /** For example `kubernetes.io/configmap`. */
  readonly plugin: string;
  readonly wanted: number;
  readonly mounted: number;
}

/**
 * Sets up the volumes of this node's pods, in `<pods>/<uid>/volumes/<type>/<name>`. A restarted agent needs none of the
 * state in memory. Operations on the same pod never overlap.
 */
export class VolumeManager {
  private readonly plugins: readonly VolumePlugin[];
  private readonly mounted = new Map<string, Map<string, MountedVolume>>();
  /** By pod. An update can coincide with the start of the pod, which sets up the same volumes. */
  private readonly mutex = new KeyedMutex();

  constructor(
    private readonly podsDirectory: string,
    private readonly services: VolumeServices,
  ) {
    this.plugins = [...contentVolumes(services), podLogs(services), ...directoryVolumes(services), inlineCsi(services)];
  }

  podDirectory(uid: string): string {
    return path.join(this.podsDirectory, uid);
  }

  /**
   * Sets up all volumes of a pod, and updates the content of live ones. Rejects at the first volume
   * that fails, with `VolumeError`, or that is not there yet, with `VolumePending`.
   * @param onStale called if an update fails; the volume keeps its old content
   */
  setUp(
    pod: PodObject,
    addresses: PodAddresses,
    onStale: (error: VolumeError) => void,
  ): Promise<ReadonlyMap<string, MountedVolume>> {
    return this.mutex.run(uidOf(pod), () => this.setUpAll(pod, addresses, onStale));
  }

  /** Whether the pod has volumes that are updated while it runs, or an emptyDir that a restarted agent has to find to measure it. */
  hasLiveVolumes(pod: PodObject): boolean {
    const mounted = this.mounted.get(uidOf(pod));
    return (pod.spec?.volumes ?? []).some(
      (volume) =>
        mounted?.get(volume.name)?.refreshAt !== undefined ||
        (volume.emptyDir !== undefined && mounted?.has(volume.name) !== true) ||
        this.plugins.some((plugin) => plugin.isLive && plugin.handles(volume)),
    );
  }

  /** How many volumes these pods have, by type. */
  count(pods: readonly PodObject[]): readonly VolumeCount[] {
    const counts = new Map<string, { wanted: number; mounted: number }>();
    for (const pod of pods.map(withoutUnusedVolumes)) {
      const mounted = this.mountedFor(uidOf(pod));
      for (const volume of pod.spec?.volumes ?? []) {
        const plugin = this.plugins.find((candidate) => candidate.handles(volume));
        if (plugin === undefined) continue;
        const count = getOrCreate(counts, nameOf(plugin), () => ({ wanted: 0, mounted: 0 }));
        count.wanted++;
        if (mounted.has(volume.name)) count.mounted++;
      }
    }
    return [...counts].map(([plugin, count]) => ({ plugin, ...count }));
  }

  /** The volumes that are mounted for a pod, by their name in the pod. */
  mountedFor(uid: string): ReadonlyMap<string, MountedVolume> {
    return this.mounted.get(uid) ?? new Map<string, MountedVolume>();
  }

  /**
   * Unmounts and removes the volumes of a pod whose containers have ended, and lets other pods and nodes use its claims. Its termination
   * logs stay. Idempotent.
   */
  release(uid: string): Promise<void> {
    return this.mutex.run(uid, () => this.releaseAll(uid));
  }

  /** Removes the pod's directory and mounts. Host paths stay. */
  tearDown(uid: string): Promise<void> {
    return this.mutex.run(uid, async () => {
      await this.releaseAll(uid);
      await removeTree(this.podDirectory(uid));
    });
  }

  /** UIDs of pods with a directory on this host. */
  async podsOnDisk(): Promise<readonly string[]> {
    return (await fs.readdir(this.podsDirectory).catch(ignoreMissing)) ?? [];
  }

  private async setUpAll(
    pod: PodObject,
    addresses: PodAddresses,
    onStale: (error: VolumeError) => void,
  ): Promise<ReadonlyMap<string, MountedVolume>> {
    const podDirectory = this.podDirectory(uidOf(pod));
    await fs.mkdir(podDirectory, { recursive: true, mode: 0o750 });
    const mounted = getOrCreate(this.mounted, uidOf(pod), () => new Map<string, MountedVolume>());
    for (const volume of pod.spec?.volumes ?? []) {
      // Mounted when a container that uses it starts: see image-volumes.ts.
      if (volume.image !== undefined) continue;
      const plugin = this.plugins.find((candidate) => candidate.handles(volume));
      if (plugin === undefined) throw new VolumeError(volume.name, 'no volume plugin matched');
      const previous = mounted.get(volume.name);
      const isDue = plugin.isLive || this.services.clock.now() >= (previous?.refreshAt ?? Infinity);
      if (previous !== undefined && !isDue) {
        await previous.verify?.().catch((error: unknown) => {
          throw asVolumeError(error, volume.name);
        });
        continue;
      }
      try {
        const context = { pod, volume, podDirectory, addresses, previous };
        mounted.set(volume.name, await this.measure(plugin, () => plugin.setUp(context)));
      } catch (error) {
        if (error instanceof VolumePending) throw error;
        const failure = asVolumeError(error, volume.name);
        if (previous === undefined) throw failure;
        onStale(failure);
      }
    }
    return mounted;
  }

  private async measure<T>(plugin: VolumePlugin, setUp: () => Promise<T>): Promise<T> {
    const { clock, metrics } = this.services;
    const startedAt = clock.monotonic();
    const report = (hasFailed: boolean): void =>
      metrics?.volumeMount(nameOf(plugin), (clock.monotonic() - startedAt) / 1000, hasFailed);
    try {
      const result = await setUp();
      report(false);
      return result;
    } catch (error) {
      if (!(error instanceof VolumePending)) report(true);
      throw error;
    }
  }

  private async releaseAll(uid: string): Promise<void> {
    const directory = this.podDirectory(uid);
    this.mounted.delete(uid);
    await removeTree(path.join(directory, 'volume-subpaths'));
    await this.services.csi?.unmount(directory);
    await releaseVolumes(directory);
    await tearDownImageVolumes(this.services.runtime, directory);
    await removeTree(path.join(directory, 'volumes'));
  }
}

/** Upstream's name of a plugin: `kubernetes.io/configmap`. */
function nameOf({ folder }: VolumePlugin): string {
  return folder.replace('~', '/');
}
