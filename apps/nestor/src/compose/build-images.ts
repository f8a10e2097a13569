import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Build, type ServicePlan, type Warn } from '#compose';
import { hasReason, UserError } from '#machinery';
import { build as runBuilder, type Builder, imageIdIn } from '../image/builder';
import { runtimeOf } from '../image/cluster-images';
import { builderFor, checkedName, copyImage, uploadImage } from '../image/image';
import { buildImage } from '../image/image-build';
import { type Cluster } from './cluster';

type Services = readonly Pick<ServicePlan, 'name' | 'build'>[];

export interface BuildRequest {
  /** `access` is needed only without `directory`. */
  readonly cluster: Partial<Cluster>;
  readonly namespace: string;
  /** `--build`: also images that exist. */
  readonly isForced: boolean;
  /** The IDs of the images that the project's services run now. */
  readonly runningIds: ReadonlySet<string>;
  readonly warn: Warn;
}

/** Builds the missing images, and brings them to the cluster. Resolves with the image ID of each service that has `build`. */
export async function buildImages(services: Services, request: BuildRequest): Promise<Map<string, string>> {
  const {
    cluster: { directory },
    isForced,
    runningIds,
    warn,
  } = request;
  if (directory === undefined) return buildAndUpload(services, request);
  const ids = new Map<string, string>();
  const target = { directory, runtime: await runtimeOf(directory) };
  if (target.runtime === 'fake') {
    warn(undefined, 'nothing is built, because the pods of this cluster are simulated');
    return ids;
  }
  const builder = await findOptionalBuilder(target, request);
  if (builder === undefined) return ids;
  const done = new Set<string>();
  for (const { name, build } of services) {
    const image = build?.tags[0];
    if (build === undefined || image === undefined) continue;
    const existing = await imageIdIn(builder, image);
    if (!done.has(image)) {
      if (existing === undefined || isForced || build.isAlwaysBuilt)
        await withBuildFiles(build, (builderFlags) =>
          buildImage(build.context, {
            dataDir: directory.root,
            builder,
            tag: build.tags,
            restart: false,
            builderFlags,
          }),
        );
      else if (!runningIds.has(existing)) await copyImage(builder, image, target);
    }
    done.add(image);
    ids.set(name, (await imageIdIn(builder, image)) ?? '');
  }
  return ids;
}

/** Always builds, because an image that happens to be on this machine may be older than the files. */
async function buildAndUpload(services: Services, request: BuildRequest): Promise<Map<string, string>> {
  const {
    cluster: { access },
    namespace,
    isForced,
    warn,
  } = request;
  const ids = new Map<string, string>();
  const builder = await findOptionalBuilder({}, request);
  if (access === undefined || builder === undefined) return ids;
  const remote = new (await import('../image/remote-images.js')).RemoteImages(access, namespace);
  const builds = new Map(services.flatMap(({ build }) => (build ? [[checkedName(build.tags[0] ?? ''), build]] : [])));
  try {
    await remote.checkUpload([...builds.keys()]);
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    if (!hasReason(error.cause, 'NotFound') && (isForced || !hasReason(error.cause, 'Forbidden'))) throw error;
    warn(undefined, `nothing is built, so push ${[...builds.keys()].join(', ')} to a registry: ${error.message}`);
    return ids;
  }
  // All builds come first, so that a failed one leaves the cluster unchanged.
  for (const build of builds.values()) {
    const tags = build.tags.map((tag) => `--tag=${checkedName(tag)}`);
    await withBuildFiles(build, (flags) => runBuilder(builder, [...tags, ...flags, '--', build.context]));
  }
  for (const [image, { tags }] of builds) await uploadImage(builder, image, tags.map(checkedName), remote);
  for (const { name, build } of services)
    if (build !== undefined) ids.set(name, (await imageIdIn(builder, build.tags[0] ?? '')) ?? '');
  return ids;
}

function findOptionalBuilder(
  target: Parameters<typeof builderFor>[0],
  { isForced, warn }: BuildRequest,
): Promise<Builder | void> {
  return builderFor(target, {}).catch((error: unknown) => {
    if (isForced || !(error instanceof UserError)) throw error;
    warn(
      undefined,
      'nothing is built, because neither Docker, Podman nor buildah works; nestor image load adds images',
    );
  });
}

/** Calls `use` with the builder's flags, while an inline Dockerfile and the secrets are in a private directory. */
async function withBuildFiles(build: Build, use: (flags: readonly string[]) => Promise<void>): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'nestor-build-'));
  const flags = [...build.flags];
  const write = async (content: string | Buffer): Promise<string> => {
    const file = join(directory, `file-${flags.length}`);
    await writeFile(file, content, { mode: 0o600 });
    return file;
  };
  try {
    if (build.inlineDockerfile !== undefined) flags.push(`--file=${await write(build.inlineDockerfile)}`);
    for (const [id, content] of Object.entries(build.secrets))
      flags.push(`--secret=id=${id},src=${await write(content)}`);
    await use(flags);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
