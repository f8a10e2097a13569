import { Inject, Injectable } from '@nestjs/common';
import { type PodCondition } from '#api';
import { type ImageDetails, isUploadName } from '#images';
import { type ImageInspection, inspectAnnotation, inspectedCondition } from '#images/pins';
import { type Clock, errorMessage, findCondition, goQuote, withTransitionTime } from '#machinery';
import { type ContainerRuntime, type ContainerStatus, RuntimeError } from '#runtime';
import { repositoryOf } from '../../images/image-name';
import { isBuiltIn, isNeverPulled } from '../../images/local-images';
import { CLOCK, RUNTIME } from '../../tokens';
import { type PodWorker } from './pod-worker';

type Outcome = Pick<PodCondition, 'status' | 'reason' | 'message'>;

/** The author of an image decides the size of its declarations, and every watcher of the pod receives them. */
const maxMessageBytes = 16 * 1024;

/** Reports what the image of a pod's first container declares, for clients that cannot read the image themselves. */
@Injectable()
export class ImageInspector {
  constructor(
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** Whether the pod asks for an inspection that it has not got, and that the runtime can make. */
  isDue({ current, imageInspection }: PodWorker): boolean {
    const isRequested = current.metadata?.annotations?.[inspectAnnotation] === 'true';
    return isRequested && imageInspection === undefined && this.runtime.inspectImage !== undefined;
  }

  /** Sets `worker.imageInspection` once the pod has its image. Rejects only while the runtime is unavailable. */
  async inspect(worker: PodWorker, containers: readonly ContainerStatus[]): Promise<void> {
    const { spec, status } = worker.current;
    worker.imageInspection = findCondition(status, inspectedCondition);
    if (worker.imageInspection !== undefined) return;
    // Only an image that `ImageManager` has granted to the pod: the node may also have the uploads of other namespaces.
    // After a restart of the agent, the container tells which image that was.
    const created = containers.find(({ name }) => name === spec?.containers[0]?.name);
    const image = worker.firstImage ?? (created && { id: created.imageId, name: created.image });
    if (image === undefined) return;
    const outcome = await this.outcomeOf(spec?.containers[0]?.image ?? '', image.id, isUploadName(image.name ?? ''));
    worker.imageInspection = withTransitionTime(status, { type: inspectedCondition, ...outcome }, this.clock.now());
  }

  private async outcomeOf(name: string, id: string, isUpload: boolean): Promise<Outcome> {
    try {
      const details = await this.runtime.inspectImage?.(id, name);
      if (details === undefined) throw new Error('the node no longer has it');
      const { volumes, healthcheck } = details;
      const digest = isUpload ? undefined : registryDigest(name, details);
      const message = JSON.stringify({ digest, volumes, healthcheck } satisfies ImageInspection);
      const size = Buffer.byteLength(message);
      if (size <= maxMessageBytes) return { status: 'True', message };
      const problem = `the VOLUME and HEALTHCHECK of the image ${goQuote(name)} have ${size} bytes; the limit is ${maxMessageBytes}`;
      return { status: 'False', reason: 'TooLarge', message: problem };
    } catch (error) {
      if (error instanceof RuntimeError && error.code === 'unavailable') throw error;
      const message = `cannot inspect the image ${goQuote(name)}: ${errorMessage(error)}`;
      return { status: 'False', reason: 'InspectFailed', message };
    }
  }
}

function registryDigest(name: string, details: ImageDetails): string | undefined {
  const [, named] = name.split('@');
  if (named !== undefined) return named;
  if (isBuiltIn(name) || isNeverPulled(name, details)) return undefined;
  if (details.pulledDigest !== undefined) return details.pulledDigest;
  const [only, ...others] = details.digests.filter((digest) => repositoryOf(digest) === repositoryOf(name));
  // One of several digests may be the manifest of this platform alone, which other nodes cannot run.
  return others.length === 0 ? only?.split('@')[1] : undefined;
}
