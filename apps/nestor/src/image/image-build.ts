import { basename, resolve } from 'node:path';
import { asAdministrator, ask, dataDirectory } from '#cluster';
import { normalizeImage } from '#images';
import { UserError } from '#machinery';
import { build, type Builder } from './builder';
import { isEngine, runtimeOf, withEngine } from './cluster-images';
import { builderFor, checkedName, copyImage, remoteImagesOf, uploadImage } from './image';
import { type ImageOptions } from './image-options';
import { restartWorkloads, type Uploads } from './restart-workloads';

export interface BuildOptions extends ImageOptions {
  readonly builder?: Builder;
  readonly tag?: readonly string[];
  readonly restart: boolean;
  /** The flags for the builder, as it takes them. */
  readonly builderFlags: readonly string[];
}

/** Builds an image with Docker, Podman or buildah, brings it to the cluster's runtime, and restarts the workloads that use it. */
export async function buildImage(context: string, options: BuildOptions): Promise<void> {
  const names = (options.tag ?? [nameOfDirectory(context)]).map(checkedName);
  const args = [...names.map((name) => `--tag=${name}`), ...options.builderFlags, '--', context];
  const remote = await remoteImagesOf(options);
  if (remote === undefined) return buildForThisMachine(names, args, options);
  await remote.checkUpload(names);
  const builder = await builderFor({}, options);
  await build(builder, args);
  await uploadImage(builder, names[0] ?? '', names, remote);
  if (options.restart) await restart(options, names, remote);
}

async function buildForThisMachine(
  names: readonly string[],
  args: readonly string[],
  { context: _, ...options }: BuildOptions,
): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  const target = { directory, runtime: await runtimeOf(directory) };
  const isReady = async (): Promise<boolean> => (await ask(directory.socket, 'report'))?.phase === 'ready';
  // Loads the API client during the build. If the API fails, the restart reports it.
  if (options.restart && (await isReady()))
    asAdministrator(options, (client) => client.raw({ method: 'GET', path: '/version' })).catch(() => undefined);
  const builder = await builderFor(target, options);
  await Promise.all([
    build(builder, args),
    // Loads the engine's client meanwhile. If the engine is down, the copy reports it.
    isEngine(target.runtime) && withEngine(directory, (engine) => engine.status(names[0] ?? '')).catch(() => undefined),
  ]);
  console.log(`Built ${names.join(', ')} with ${builder}`);
  if (target.runtime === 'undecided' && builder !== 'buildah')
    return console.log(
      `There is no cluster yet. One on ${builder} has the image; for another: nestor image load ${names[0]}`,
    );
  if (target.runtime !== 'fake') for (const name of names) await copyImage(builder, name, target);
  if (!options.restart) return;
  if (!(await isReady())) return console.log('The cluster is not running, so no workload was restarted');
  await restart(options, names);
}

async function restart(options: ImageOptions, names: readonly string[], uploads?: Uploads): Promise<void> {
  const { lines, failures } = await asAdministrator(options, (client) =>
    restartWorkloads(client, names, Date.now(), uploads),
  );
  if (lines.length + failures.length === 0) console.log('No workload uses it yet');
  for (const line of lines) console.log(line);
  if (failures.length > 0) throw new UserError(failures.join('\n'));
}

function nameOfDirectory(context: string): string {
  const name = basename(resolve(context)).toLowerCase();
  if (context.includes('://') || normalizeImage(name) === undefined)
    throw new UserError(`${context} gives the image no name; choose one with -t`);
  return name;
}
