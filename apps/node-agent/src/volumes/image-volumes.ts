import fs from 'node:fs/promises';
import path from 'node:path';
import { type ImageStatus } from '#images';
import { type DeepReadonly } from '#machinery';
import { type ImageVolumeSource } from '#api';
import { ignoreMissing } from '#host';
import { type ContainerRuntime } from '#runtime';
import { type ContainerSpec, type PodObject } from '../pod-model/pod-containers';
import { type MountedVolume } from './volume';

const folder = 'kubernetes.io~image';

type ImageMounter = Pick<ContainerRuntime, 'mountImage' | 'unmountImage'>;

interface ImageVolumeRequest {
  readonly pod: PodObject;
  readonly container: ContainerSpec;
  readonly runtime: ImageMounter;
  /** `<pods>/<uid>`. Absent: containers are simulated, and nothing is mounted. */
  readonly podDirectory: string | undefined;
  /** Makes an image present, by its pull policy. */
  ensureImage(source: DeepReadonly<ImageVolumeSource>): Promise<ImageStatus>;
}

/**
 * Pulls and mounts the image volumes of one container (KEP-4639). This happens when the container starts, not when the pod's other volumes are set up, because a
 * failed pull is reported as the waiting reason of the containers that use the volume. May be repeated. Rejects like `ensureImage`.
 */
export async function setUpImageVolumes(request: ImageVolumeRequest): Promise<ReadonlyMap<string, MountedVolume>> {
  const { pod, container, runtime, podDirectory } = request;
  const mounted = new Map<string, MountedVolume>();
  for (const { name, image } of pod.spec?.volumes ?? []) {
    if (image === undefined || !container.volumeMounts?.some((mount) => mount.name === name)) continue;
    const { id } = await request.ensureImage(image);
    if (podDirectory === undefined) continue;
    const directory = path.join(podDirectory, 'volumes', folder, name);
    await fs.mkdir(directory, { recursive: true, mode: 0o750 });
    await runtime.mountImage(id, directory);
    mounted.set(name, { hostPath: directory, isReadOnly: true });
  }
  return mounted;
}

/** Unmounts the image volumes that a pod has on this host, so that their images may be removed. */
export async function tearDownImageVolumes(runtime: ImageMounter, podDirectory: string): Promise<void> {
  const parent = path.join(podDirectory, 'volumes', folder);
  const entries = (await fs.readdir(parent).catch(ignoreMissing)) ?? [];
  for (const name of entries) await runtime.unmountImage(path.join(parent, name));
}
