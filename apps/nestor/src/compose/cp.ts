import { lstatSync, realpathSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, posix, resolve } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { errorMessage, UserError } from '#machinery';
import { type ClusterOptions, withRunningProject } from './cluster';
import { ContainerFiles } from './container-files';
import { requireRunningPods } from './exec';
import { packFiles, unpackFiles, walkTree } from './file-archive';

interface CopyOptions extends ClusterOptions {
  readonly index?: number;
  readonly archive?: boolean;
  readonly followLink?: boolean;
}

/** Copies to all replicas of a service, or from its first one, by the rules of `docker cp`. */
export async function cp(source: string, destination: string, options: CopyOptions): Promise<void> {
  const [from, to] = [parseLocation(source), parseLocation(destination)];
  const service = from.service ?? to.service;
  if (service === undefined || (from.service && to.service))
    throw new UserError('exactly one of source and destination must have the form SERVICE:PATH');
  await withRunningProject(options, async (objects, { access }) => {
    const pods = await requireRunningPods(objects, service, options);
    if (source === '-' && pods.length > 1) throw new UserError('standard input goes to only one replica; add --index');
    try {
      for (const pod of from.service ? [pods[0]] : pods)
        await (from.service ? download : upload)(await ContainerFiles.open(access, pod), from.path, to.path, options);
    } catch (error) {
      throw error instanceof UserError ? error : new UserError(`cannot copy ${source}: ${errorMessage(error)}`);
    }
  });
}

function parseLocation(given: string): { service?: string; path: string } {
  const [, service, path = ''] = (!isAbsolute(given) && /^([^.:][^:]*):\/*(.*)$/s.exec(given)) || [];
  return service === undefined ? { path: given } : { service, path: `/${path}` };
}

async function upload(container: ContainerFiles, source: string, target: string, options: CopyOptions): Promise<void> {
  if (source === '-') return container.extract(target, process.stdin);
  const file = options.followLink === true ? realpathSync(source) : source;
  const isTree = lstatSync(file).isDirectory();
  const goesInside = await container.isDirectory(target);
  if (!goesInside && !isTree && target.endsWith('/')) throw new UserError(`the container has no directory ${target}`);
  if (!goesInside && isTree) await container.run(['mkdir', target]);
  const inside = basename(source) === '..' || !goesInside ? '.' : basename(source);
  const [directory, name] = goesInside || isTree ? [target, inside] : [posix.dirname(target), posix.basename(target)];
  await container.extract(
    directory,
    packFiles(walkTree(name, file), options.archive ? 'as on this machine' : undefined),
  );
}

async function download(
  container: ContainerFiles,
  source: string,
  target: string,
  options: CopyOptions,
): Promise<void> {
  const read = async <T>(words: string[], consume: (output: PassThrough) => Promise<T>): Promise<T> => {
    const stdout = new PassThrough();
    const running = container.run(words, { stdout }).then(() => stdout.end());
    return (await Promise.all([consume(stdout), running]))[0];
  };
  const path = options.followLink === true ? (await read(['readlink', '-f', source], text)).trimEnd() : source;
  const name = posix.basename(path) || '.';
  const pack = ['tar', '-cf', '-', '-C', posix.dirname(path), '--', name];
  if (target === '-') {
    await container.run(pack, { stdout: process.stdout });
    return;
  }
  const goesInside = statSync(target, { throwIfNoEntry: false })?.isDirectory() === true;
  if (!goesInside && target.endsWith('/') && !(await container.isDirectory(source)))
    throw new UserError(`there is no directory ${target}`);
  const destination = goesInside
    ? join(realpathSync(target), posix.basename(source).replace(/^\.\.$/, ''))
    : resolve(target);
  await read(pack, (archive) => unpackFiles(archive, name, destination));
}
