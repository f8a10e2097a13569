import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Build, type ServicePlan } from '#compose';
import { buildForPlatforms, checkedName, findBuilder, imageIdIn, withPrivateTags, withScratch } from '#images/build';
import { type Pins } from '#images/pins';
import { UserError } from '#machinery';
import { type Cluster, type LocalCluster, type Reporter, type Session } from '../state/session';

type Services = readonly Pick<ServicePlan, 'name' | 'build'>[];

interface BuildOptions {
  /** `access` is not needed for the cluster of `nestor up` on this machine. */
  readonly cluster: Partial<Cluster>;
  readonly namespace: string;
  /** `--build`: also images that exist. */
  readonly isForced: boolean;
  /** The IDs of the images that the project's services run now. */
  readonly runningIds: ReadonlySet<string>;
  /** The uploads are only for pods with a pin, until `publishUploads` makes them the latest versions of their names. */
  readonly keepsLatest?: boolean;
  readonly reporter: Reporter;
}

export interface BuiltImages {
  /** The image ID of each service that has `build`. */
  readonly imageIds: ReadonlyMap<string, string>;
  /** The uploaded versions. Empty for the cluster of `nestor up`, whose images have no versions. */
  readonly pins: Pins;
}

/** Builds the missing images, and brings them to the cluster. */
export async function buildImages(services: Services, request: BuildOptions): Promise<BuiltImages> {
  const { local } = request.cluster;
  if (local?.isServer === false) return { imageIds: await buildHere(services, local, request), pins: new Map() };
  const pins = await buildAndUpload(services, request);
  const imageIds = new Map<string, string>();
  for (const { name, build } of services) {
    const id = build && pins.get(checkedName(build.tags[0] ?? ''));
    if (id !== undefined) imageIds.set(name, id);
  }
  return { imageIds, pins };
}

/** Makes the built versions the latest ones, which each later rollout gets. */
export async function publishUploads({ cluster, objects, reporter }: Session, pins: Pins): Promise<void> {
  if (pins.size === 0 || cluster.access === undefined) return;
  const { RemoteImages } = await import('#images/remote');
  const remote = new RemoteImages(cluster.access, objects.namespace, reporter);
  const namesById = Map.groupBy(pins.keys(), (name) => pins.get(name)!);
  await Promise.all([...namesById].map(([id, names]) => remote.makeLatest(id, names)));
}

async function buildHere(services: Services, local: LocalCluster, request: BuildOptions): Promise<Map<string, string>> {
  const { isForced, runningIds, reporter } = request;
  const ids = new Map<string, string>();
  const images = await local.openImages();
  if (images.runtime === 'fake') {
    reporter.note(undefined, 'nothing is built, because the pods of this cluster are simulated');
    return ids;
  }
  const mustBuild = isForced || services.some(({ build }) => build?.isAlwaysBuilt);
  // As in Docker, an image that exists is not built again, and one that is missing fails its service.
  const builder = await images.findBuilder().catch((error: unknown) => {
    if (mustBuild || !(error instanceof UserError)) throw error;
    reporter.note(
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
        await withScratch('build', async (directory) => images.build(builder, await prepareBuild(build, directory)));
      else if (!runningIds.has(existing)) await images.copy(builder, image);
    }
    done.add(image);
    ids.set(name, (await imageIdIn(builder, image)) ?? '');
  }
  return ids;
}

/** Always builds, because an image that happens to be on this machine may be older than the files. */
async function buildAndUpload(services: Services, request: BuildOptions): Promise<Pins> {
  const { cluster, namespace, keepsLatest, reporter } = request;
  if (cluster.access === undefined) throw new Error('an upload needs access to the cluster');
  const builds = new Map(services.flatMap(({ build }) => (build ? [[checkedName(build.tags[0] ?? ''), build]] : [])));
  const refuse = (error: unknown): never => {
    if (!(error instanceof UserError)) throw error;
    const otherWay =
      'To deploy images that were uploaded or pushed to a registry before, run nestor compose up --no-build';
    const problem = `cannot build ${[...builds.keys()].join(', ')} for this cluster, so nothing was changed`;
    throw new UserError(`${problem}: ${error.message}\n${otherWay}`, { cause: error });
  };
  const builder = await findBuilder().catch(refuse);
  const { RemoteImages } = await import('#images/remote');
  const remote = new RemoteImages(cluster.access, namespace, reporter, { keepsLatest });
  const platforms = await remote.checkUpload([...builds.keys()]).catch(refuse);
  await withPrivateTags(builder, reporter, async (privateTags) => {
    // All builds come first, so that a failed one leaves the cluster unchanged.
    const built = new Map<Build, string[]>();
    for (const build of builds.values())
      await withScratch('build', async (directory) => {
        built.set(
          build,
          await buildForPlatforms(privateTags, await prepareBuild(build, directory), platforms, reporter),
        );
      });
    for (const [{ tags }, sources] of built) await remote.copy(builder, sources, tags.map(checkedName));
  });
  return remote.uploaded;
}

/** Writes an inline Dockerfile and the secrets to a private directory. Resolves with the request for the builder. */
async function prepareBuild(build: Build, directory: string) {
  const flags = [...build.flags];
  const write = async (content: string | Buffer): Promise<string> => {
    const file = join(directory, `file-${flags.length}`);
    await writeFile(file, content, { mode: 0o600 });
    return file;
  };
  if (build.inlineDockerfile !== undefined) flags.push(`--file=${await write(build.inlineDockerfile)}`);
  for (const [id, content] of Object.entries(build.secrets))
    flags.push(`--secret=id=${id},src=${await write(content)}`);
  return { context: build.context, names: build.tags.map(checkedName), flags };
}
