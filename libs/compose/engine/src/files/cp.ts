import { lstatSync, realpathSync, statSync } from 'node:fs';
import { basename, isAbsolute, join, posix, resolve } from 'node:path';
import { PassThrough, type Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { errorMessage, UserError } from '#machinery';
import { requireRunningPods } from '../state/replicas';
import { type Reporter, type Session } from '../state/session';
import { ContainerFiles } from './container-files';
import { packFiles, unpackFiles, walkTree } from './file-archive';

export interface CopyOptions {
  /** The archive, if the source is `-`. */
  readonly stdin?: Readable;
  readonly index?: number;
  readonly archive?: boolean;
  readonly followLink?: boolean;
}

interface Copy {
  readonly service: string;
  readonly isDownload: boolean;
  /** The source as the user has written it. */
  readonly source: string;
  readonly from: string;
  readonly to: string;
}

/** Reads the arguments of `cp`. */
export function parseCopy(source: string, destination: string): Copy {
  const [from, to] = [parseLocation(source), parseLocation(destination)];
  const service = from.service ?? to.service;
  if (service === undefined || (from.service && to.service))
    throw new UserError('exactly one of source and destination must have the form SERVICE:PATH');
  return { service, isDownload: from.service !== undefined, source, from: from.path, to: to.path };
}

/** Copies to all replicas of a service, or from its first one, by the rules of `docker cp`. */
export async function copyFiles(
  session: Session,
  { service, isDownload, source, from, to }: Copy,
  options: CopyOptions,
): Promise<void> {
  const pods = await requireRunningPods(session, service, options.index);
  if (source === '-' && pods.length > 1) throw new UserError('standard input goes to only one replica; add --index');
  try {
    if (isDownload) await download(await ContainerFiles.open(session, pods[0]), from, to, options, session.reporter);
    else for (const pod of pods) await upload(await ContainerFiles.open(session, pod), from, to, options);
  } catch (error) {
    throw error instanceof UserError ? error : new UserError(`cannot copy ${source}: ${errorMessage(error)}`);
  }
}

function parseLocation(given: string): { service?: string; path: string } {
  const [, service, path = ''] = (!isAbsolute(given) && /^([^.:][^:]*):\/*(.*)$/s.exec(given)) || [];
  return service === undefined ? { path: given } : { service, path: `/${path}` };
}

async function upload(container: ContainerFiles, source: string, target: string, options: CopyOptions): Promise<void> {
  if (options.stdin !== undefined) return container.extract(target, options.stdin);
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
  reporter: Reporter,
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
    await container.run(pack, { stdout: reporter.stdout });
    return;
  }
  const goesInside = statSync(target, { throwIfNoEntry: false })?.isDirectory() === true;
  if (!goesInside && target.endsWith('/') && !(await container.isDirectory(source)))
    throw new UserError(`there is no directory ${target}`);
  const destination = goesInside
    ? join(realpathSync(target), posix.basename(source).replace(/^\.\.$/, ''))
    : resolve(target);
  await read(pack, (archive) => unpackFiles(archive, name, destination, reporter));
}
