import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type DataDirectory } from '#cluster';
import { type Build, type ServicePlan, type Warn } from '#compose';
import { UserError } from '#terminal';
import { imageIdIn } from '../image/builder';
import { runtimeOf } from '../image/cluster-images';
import { builderFor, copyImage } from '../image/image';
import { buildImage } from '../image/image-build';

export interface BuildRequest {
  readonly directory: DataDirectory;
  /** `--build`: also images that exist. */
  readonly isForced: boolean;
  /** The IDs of the images that the project's services run now. */
  readonly runningIds: ReadonlySet<string>;
  readonly warn: Warn;
}

/** Builds the missing images, and brings them to the cluster. Resolves with the image ID of each service that has `build`. */
export async function buildImages(
  services: readonly Pick<ServicePlan, 'name' | 'build'>[],
  request: BuildRequest,
): Promise<Map<string, string>> {
  const { directory, isForced, runningIds, warn } = request;
  const ids = new Map<string, string>();
  const target = { directory, runtime: await runtimeOf(directory) };
  if (target.runtime === 'fake') {
    warn(undefined, 'nothing is built, because the pods of this cluster are simulated');
    return ids;
  }
  const builder = await builderFor(target, {}).catch((error: unknown) => {
    if (isForced || !(error instanceof UserError)) throw error;
    warn(
      undefined,
      'nothing is built, because neither Docker, Podman nor buildah works; nestor image load adds images',
    );
  });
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
