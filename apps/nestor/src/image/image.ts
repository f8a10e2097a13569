import { createReadStream, statSync } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { dataDirectory, type DataDirectory, hasNamespace } from '#cluster';
import {
  type ImageCredentials,
  type ImageLogins,
  type ImageStatus,
  normalizeImage,
  parseReference,
  type Pruned,
  type RegistryConfig,
} from '#images';
import { taggedName } from '#images/pins';
import { errorMessage, UserError } from '#machinery';
import { RuntimeError } from '#runtime';
import { alignColumns, type OutputOptions, printJson } from '#terminal';
import { type Builder, builders, findBuilder, imageIdIn, withArchive } from './builder';
import {
  commandLogger,
  configOf,
  formatSize,
  type ImageRuntime,
  isEngine,
  runtimeOf,
  withEngine,
  withStore,
} from './cluster-images';
import { type ImageOptions, usesUploads } from './image-options';
import type { RemoteImages } from './remote-images';

export interface PullOptions extends ImageOptions {
  readonly username?: string;
  readonly passwordStdin: boolean;
  readonly plainHttp: boolean;
  readonly skipTlsVerify: boolean;
}

/** The cluster that a command is for. */
interface Target {
  readonly directory: DataDirectory;
  readonly runtime: ImageRuntime;
}

/** Pulls images as the nodes would, and prints the ID of each. */
export async function pullImages(images: readonly string[], options: PullOptions): Promise<void> {
  const { plainHttp, skipTlsVerify } = options;
  const given = await credentialsIn(options);
  const { directory, runtime } = await targetOf(options);
  const { imageLoginsOf, registryAccessOf } = await import('../../../composition/index.js');
  const config = await configOf(directory);
  const logins = imageLoginsOf(config, commandLogger());
  const pullAll = async (pull: (image: string, credentials?: ImageCredentials) => Promise<string>): Promise<void> => {
    for (const image of images) {
      const id = await (given === undefined ? pullWithLogins(image, logins, pull) : pull(image, given));
      console.log(`${image}  ${id}`);
    }
  };
  if (isEngine(runtime)) {
    if (plainHttp || skipTlsVerify)
      throw new UserError(
        `${runtime} pulls for this cluster: instead of the flag, make it an insecure registry in the settings of ${runtime}`,
      );
    return withEngine(directory, (engine) => pullAll((image, credentials) => engine.pull(image, credentials)));
  }
  const { registries: configured = {}, network } = registryAccessOf(config);
  const flagged: RegistryConfig = { ...(plainHttp && { plainHttp }), ...(skipTlsVerify && { skipTlsVerify }) };
  const registries = { ...configured };
  for (const name of images.flatMap((image) => parseReference(image)?.registry ?? []))
    registries[name] = { ...configured[name], ...flagged };
  await withStore(
    directory,
    (store, progress) => pullAll((image, credentials) => store.pull(image, credentials, progress)),
    { registries, network, mirrorLogins: logins },
  );
}

/** Loads archives of `docker save` or in the OCI image layout, and copies the named images of the builder. */
export async function loadImages(
  sources: readonly string[],
  options: ImageOptions & { readonly builder?: Builder },
): Promise<void> {
  const target = (await remoteImagesOf(options)) ?? (await targetOf(options));
  for (const source of sources.length === 0 ? ['-'] : sources) {
    const isFile =
      statSync(source, { throwIfNoEntry: false })?.isDirectory() === false ||
      normalizeImage(source) === undefined ||
      /\.(tar|t?gz|zst)$/.test(source);
    if ('runtime' in target)
      await (isFile ? loadArchive(source, target) : copyImage(await builderFor(target, options), source, target));
    else if (isFile) await target.load(await open(source));
    else await uploadImage(await builderFor({}, options), source, [checkedName(source)], target);
  }
}

/** Undefined if the command acts on this machine's runtime. */
export async function remoteImagesOf(options: ImageOptions): Promise<RemoteImages | undefined> {
  return usesUploads(options) ? (await import('./remote-images.js')).RemoteImages.open(options) : undefined;
}

/** Uploads the builder's image `source` under the given names. */
export async function uploadImage(
  builder: Builder,
  source: string,
  names: readonly string[],
  remote: RemoteImages,
): Promise<void> {
  await requireImage(builder, source);
  await withArchive(builder, withTag(source), async (file) => remote.load(await open(file), names));
}

/** With its registry, because Podman and buildah would add `localhost/` where pods expect `docker.io/`. */
export function checkedName(name: string): string {
  const normalized = taggedName(name);
  if (normalized === undefined)
    throw new UserError(`${name} is not a valid name for an image; use lower case, like app or team/app:v1`);
  return normalized;
}

/** @returns its ID */
async function requireImage(builder: Builder, name: string): Promise<string> {
  const id = await imageIdIn(builder, name);
  if (id === undefined) throw new UserError(`${name} is neither a file nor an image of ${builder}`);
  return id;
}

/** Without a tag, `docker save` would take all tags. */
function withTag(name: string): string {
  return /(:[^/]+|^[0-9a-f]{12,64})$/.test(name) ? name : `${name}:latest`;
}

/** The builder that the user has chosen, or the first that works. The cluster's own engine comes first. */
export function builderFor(
  { runtime }: Partial<Target>,
  { builder }: { readonly builder?: Builder },
): Promise<Builder> {
  const preferred = runtime === 'podman' ? ['podman' as const] : [];
  return findBuilder(builder === undefined ? [...new Set([...preferred, ...builders])] : [builder]);
}

/** Copies an image of the builder to the cluster's runtime, unless that is the same engine. */
export async function copyImage(builder: Builder, name: string, target: Target): Promise<void> {
  const id = await requireImage(builder, name);
  const copy = (): Promise<void> => withArchive(builder, withTag(name), (file) => loadArchive(file, target));
  if (!isEngine(target.runtime)) return copy();
  await withEngine(target.directory, async (engine) => {
    if ((await engine.status(name))?.id !== id) return copy();
    await engine.markAsBuilt(name);
    console.log(`The cluster's engine has ${name}`);
  });
}

async function loadArchive(file: string, { directory, runtime }: Target): Promise<void> {
  if (isEngine(runtime)) {
    const archive = await open(file);
    await withEngine(directory, async (engine) => {
      for (const name of await engine.load(archive)) {
        await engine.markAsBuilt(name);
        console.log(`Loaded ${name}`);
      }
    });
  } else if (hasNamespace(directory)) {
    // Only this step, because builders do not work in the namespace.
    const { runCommandInNamespace } = await import('../../../local/index.js');
    await runCommandInNamespace(directory, ['image', 'load', '--data-dir', directory.root, '--', file]);
  } else {
    const archive = await open(file);
    await withStore(directory, async (store, progress) => {
      for (const id of await store.load(archive, progress))
        console.log(`Loaded ${(await store.status(id))?.tags.join(', ') || id}`);
    });
  }
}

/** Creates an image from an archive of a root file system, like `docker import`. */
export async function importImage(file: string, reference: string | undefined, options: ImageOptions): Promise<void> {
  const remote = await remoteImagesOf(options);
  if (remote !== undefined) {
    if (reference === undefined) throw new UserError('an uploaded image needs a name: nestor image import FILE NAME');
    return remote.import(await open(file), checkedName(reference));
  }
  const { directory, runtime } = await targetOf(options);
  const archive = await open(file);
  if (isEngine(runtime)) return console.log(await withEngine(directory, (engine) => engine.import(archive, reference)));
  await withStore(directory, async (store, progress) =>
    console.log(await store.import(archive, { progress, reference })),
  );
}

/** Prints the images, like `crictl images`. */
export async function listImages(options: ImageOptions & OutputOptions): Promise<void> {
  const remote = await remoteImagesOf(options);
  if (remote !== undefined) return remote.list(options);
  const { directory, runtime } = await targetOf(options);
  if (isEngine(runtime)) return printImages(await withEngine(directory, (engine) => engine.list()), options);
  await withStore(directory, async (store) => printImages(await store.list(), options));
}

/** Removes tags, and each image whose last tag is removed. */
export async function removeImages(images: readonly string[], options: ImageOptions): Promise<void> {
  const remote = await remoteImagesOf(options);
  if (remote !== undefined) return remote.remove(images);
  const { directory, runtime } = await targetOf(options);
  const absent = (image: string): Error => new UserError(`there is no image ${image}`);
  if (isEngine(runtime)) {
    return withEngine(directory, async (engine) => {
      for (const image of images) {
        if ((await engine.status(image)) === undefined) throw absent(image);
        await engine.remove(image);
        console.log(`Removed ${image} from ${runtime}`);
      }
    });
  }
  await withStore(directory, async (store) => {
    for (const image of images) {
      if ((await store.status(image)) === undefined) throw absent(image);
      const { images: gone, freedBytes } = await store.remove(image);
      console.log(gone.length === 0 ? `Untagged ${image}` : `Removed ${image}, ${formatSize(freedBytes)}`);
    }
  });
}

/** Removes untagged images, and with `all` every image that no container uses. */
export async function pruneImages(options: ImageOptions & { readonly all: boolean }): Promise<void> {
  const remote = await remoteImagesOf(options);
  if (remote !== undefined) return remote.prune(options.all);
  const { directory, runtime } = await targetOf(options);
  if (isEngine(runtime)) {
    throw new UserError(
      `this cluster shares the images of ${runtime} with all its other uses, so none was removed. To prune them all: ${runtime} image prune`,
    );
  }
  await withStore(directory, async (store) => console.log(summary(await store.prune(options.all))));
}

async function targetOf({ dataDir }: ImageOptions): Promise<Target> {
  const directory = dataDirectory(dataDir);
  const runtime = await runtimeOf(directory);
  if (runtime === 'fake')
    console.error('Note: simulated pods need no images; this acts on the images of the native runtime');
  return { directory, runtime };
}

/** Tries each login of the machine, and then none. Rejects with the first refusal. */
async function pullWithLogins(
  image: string,
  logins: ImageLogins,
  pull: (image: string, credentials?: ImageCredentials) => Promise<string>,
): Promise<string> {
  const found = await logins.credentialsFor(image).catch((error: unknown) => {
    console.error(`Note: pulling ${image} without a login: ${errorMessage(error)}`);
    return [];
  });
  let refusal: unknown;
  for (const credentials of [...found, undefined]) {
    try {
      return await pull(image, credentials);
    } catch (error) {
      // Some registries hide an image from those who may not pull it.
      if (!(error instanceof RuntimeError && ['image-unauthorized', 'image-not-found'].includes(error.code)))
        throw error;
      refusal ??= error;
    }
  }
  throw refusal;
}

function printImages(images: readonly ImageStatus[], options: OutputOptions): void {
  if (options.output === 'json')
    return printJson(images.map(({ id, tags, digests, sizeBytes }) => ({ id, tags, digests, sizeBytes })));
  const rows = images.flatMap(({ id, tags, digests, sizeBytes }) => {
    const names = tags.length > 0 ? tags : digests.slice(0, 1).map((digest) => digest.replace(/@.*/, ':<none>'));
    const shown = names.length > 0 ? names : ['<none>:<none>'];
    return shown.map((name) => [...splitTag(name), id.slice('sha256:'.length).slice(0, 13), formatSize(sizeBytes)]);
  });
  console.log(
    alignColumns([['IMAGE', 'TAG', 'IMAGE ID', 'SIZE'], ...rows.sort((a, b) => (a.join() < b.join() ? -1 : 1))]),
  );
}

async function credentialsIn({ username, passwordStdin }: PullOptions): Promise<ImageCredentials | undefined> {
  if (username === undefined && !passwordStdin) return undefined;
  if (username === undefined || !passwordStdin) throw new UserError('--username and --password-stdin go together');
  return { username, password: (await text(process.stdin)).replace(/\r?\n$/, '') };
}

async function open(file: string): Promise<Readable> {
  if (file === '-') {
    if (process.stdin.isTTY) throw new UserError('name an archive file, or pipe the archive to standard input');
    return process.stdin;
  }
  await access(file).catch((error: NodeJS.ErrnoException) => {
    throw new UserError(error.code === 'ENOENT' ? `${file} does not exist` : error.message);
  });
  if ((await stat(file)).isDirectory()) throw new UserError(`${file} is a directory, not an archive`);
  return createReadStream(file, { highWaterMark: 256 * 1024 });
}

function splitTag(name: string): [string, string] {
  const colon = name.lastIndexOf(':');
  return [name.slice(0, colon), name.slice(colon + 1)];
}

function summary({ images, freedBytes }: Pruned): string {
  return `Removed ${images.length} ${images.length === 1 ? 'image' : 'images'}, ${formatSize(freedBytes)}`;
}
