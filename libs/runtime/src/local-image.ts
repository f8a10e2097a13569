import { dockerArchive, type LocalImage, pauseImage, planNodeImage, thisArchitecture } from '#images';
import { errorMessage } from '#machinery';
import { type DockerApi } from './docker/docker-api';
import { type Engine } from './docker/engine';
import { checkProgress, ignoreNotFound } from './docker/errors';

/** Called when the creation of an image begins; not called for existing images. */
export type LocalImageProgress = (activity: string) => void;

const prefix = 'nestor.local/';

/** Whether an image is created on this machine. Such images are never pulled, whatever the pull policy. */
export function isLocalImage(image: string): boolean {
  return image.startsWith(prefix);
}

/**
 * Creates `nestor.local/pause:<hash>` and `nestor.local/node:{latest,<major>}` from this machine's files, unless they exist: each
 * image has a tag with a hash of its content. Safe to call concurrently, also from several processes. Takes a second or two the
 * first time, and milliseconds after that.
 */
export async function ensureLocalImages(
  docker: DockerApi,
  progress: LocalImageProgress = () => undefined,
): Promise<void> {
  await Promise.all([ensurePause(docker), ensureNode(docker, progress)]);
}

/** The local images of one engine. Concurrent calls share one creation. */
export class LocalImages {
  private pausing: Promise<string> | undefined;

  constructor(private readonly engine: Engine) {}

  /** Creates the sandbox image if necessary, and resolves with its name. */
  pause(): Promise<string> {
    this.pausing ??= this.engine.call(ensurePause, 'create-failed').catch((error: unknown) => {
      this.pausing = undefined;
      throw error;
    });
    return this.pausing;
  }

  /** Makes the next call check the images again, after one was found missing. */
  forget(): void {
    this.pausing = undefined;
  }

  ensureAll(): Promise<void> {
    return this.engine.call((docker) => ensureLocalImages(docker), 'create-failed');
  }
}

/** @returns the image's name */
export async function ensurePause(docker: DockerApi, architecture = thisArchitecture()): Promise<string> {
  const image = pauseImage(architecture);
  if (!(await exists(docker, image.key))) await load(docker, image);
  return image.key;
}

async function ensureNode(docker: DockerApi, progress: LocalImageProgress): Promise<void> {
  const plan = await planNodeImage(thisArchitecture());
  const { key, tags } = plan;
  if (await exists(docker, key)) {
    // Another version of Node may have moved the common tags to its own image.
    await Promise.all(tags.map((name) => tag(docker, key, name)));
    return;
  }
  progress('making the image nestor.local/node');
  await load(docker, await plan.build());
}

export async function exists(docker: DockerApi, name: string): Promise<boolean> {
  return (await docker.inspectImage(name).catch(ignoreNotFound)) !== undefined;
}

async function tag(docker: DockerApi, source: string, name: string): Promise<void> {
  const colon = name.lastIndexOf(':');
  await docker.tagImage(source, { repo: name.slice(0, colon), tag: name.slice(colon + 1) });
}

/** The engine reports a failed load in the progress stream, not by the response's status. */
export async function load(docker: DockerApi, image: LocalImage): Promise<void> {
  const response = await docker.loadImage(dockerArchive(image));
  let text = '';
  for await (const chunk of response as AsyncIterable<Buffer>) text += chunk.toString('utf8');
  try {
    text.split('\n').forEach(checkProgress);
  } catch (error) {
    throw new Error(`the engine failed to load the image ${image.tags[0]}: ${errorMessage(error)}`, {
      cause: error,
    });
  }
}
