import { execFile } from 'node:child_process';
import { chmod, copyFile, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type NestorCluster } from '../../tools/nestor';

const run = promisify(execFile);

export interface LocalImage {
  readonly name: string;
  /** A program of this machine, which the image has in /usr/local/bin, with its libraries. */
  readonly program: string;
  /** A directory whose `node_modules` the image has in /app. */
  readonly modulesOf?: string;
}

/** Makes an image from files of this machine, and imports it into a cluster on the native runtime. */
export async function importImage(cluster: NestorCluster, { name, program, modulesOf }: LocalImage): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), 'nestor-image-'));
  const [root, archive] = [join(directory, 'root'), join(directory, 'image.tar')];
  const add = async (source: string, target: string): Promise<void> => {
    await mkdir(join(root, dirname(target)), { recursive: true });
    await copyFile(source, join(root, target));
  };
  try {
    await add(program, join('/usr/local/bin', basename(program)));
    // A Go program may need the loader although ldd lists nothing for it.
    for (const library of [...(await librariesOf('/bin/sh')), ...(await librariesOf(program))])
      await add(library, library);
    await mkdir(join(root, 'app'));
    // Programs that run as other users write here.
    await chmod(join(root, 'app'), 0o777);
    const modules = modulesOf === undefined ? [] : ['-C', modulesOf, 'node_modules'];
    await run('tar', ['-cf', archive, '--transform=s,^node_modules,app/&,S', '-C', root, '.', ...modules]);
    await cluster.nestor('image', 'import', archive, name);
  } finally {
    await rm(directory, { recursive: true });
  }
}

async function librariesOf(program: string): Promise<string[]> {
  // ldd fails for some programs that are linked statically.
  const { stdout } = await run('ldd', [program]).catch(() => ({ stdout: '' }));
  return stdout.match(/\/\S+(?= \(0x)/g) ?? [];
}
