import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { Readable } from 'node:stream';
import { encodeHeader, endOfArchive, paddingAfter, type WrittenHeader } from '../tar/tar-writer';
import { machinePlatform } from '../registry/platform';
import { type Architecture } from './pause-program';

/** An entry of the image's only layer. Paths are absolute. */
export type ImageFile =
  | { readonly path: string; readonly mode: number; readonly content: Buffer; readonly owner?: number }
  | { readonly path: string; readonly mode: number; readonly source: string; readonly size: number }
  | { readonly path: string; readonly linkTo: string }
  | { readonly path: string; readonly mode: number; readonly isDirectory: true; readonly owner?: number };

export interface LocalImage {
  readonly architecture: Architecture;
  readonly tags: readonly string[];
  readonly files: readonly ImageFile[];
  /** Fields of the image's configuration: Entrypoint, Cmd, Env, Labels … */
  readonly config: Readonly<Record<string, unknown>>;
}

/** The time of the image and of all its files, so that the same content gives the same image. */
const epoch = new Date(0);

/**
 * Creates an image archive in the format of `docker save`, for `POST /images/load`. Streams large files, and fails if the size of
 * one changes meanwhile.
 */
export function dockerArchive(image: LocalImage): Readable {
  return Readable.from(packImage(image), { objectMode: false });
}

export function fileArchive(files: readonly ImageFile[]): Readable {
  return Readable.from(packFiles(files), { objectMode: false });
}

/** The image's configuration, as JSON. Its digest is the image's ID. @param diffId the digest of `fileArchive(image.files)` */
export function formatConfig({ architecture, config }: LocalImage, diffId: string): string {
  return JSON.stringify({
    architecture: machinePlatform(architecture).architecture,
    os: 'linux',
    created: epoch.toISOString(),
    config,
    rootfs: { type: 'layers', diff_ids: [diffId] },
    history: [{ created: epoch.toISOString(), created_by: 'nestor' }],
  });
}

async function* packImage(image: LocalImage): AsyncGenerator<Buffer> {
  const { tags, files } = image;
  const hash = createHash('sha256');
  yield encodeHeader({ path: 'layer.tar', type: 'file', mode: 0o644, size: archiveSize(files) });
  for await (const chunk of packFiles(files)) {
    hash.update(chunk);
    yield chunk;
  }
  const text = formatConfig(image, `sha256:${hash.digest('hex')}`);
  const name = `${createHash('sha256').update(text).digest('hex')}.json`;
  const manifest = JSON.stringify([{ Config: name, RepoTags: tags, Layers: ['layer.tar'] }]);
  yield* packFiles([
    { path: `/${name}`, mode: 0o644, content: Buffer.from(text) },
    { path: '/manifest.json', mode: 0o644, content: Buffer.from(manifest) },
  ]);
}

async function* packFiles(files: readonly ImageFile[]): AsyncGenerator<Buffer> {
  for (const file of files) {
    const header = headerOf(file);
    yield encodeHeader(header);
    let size = 0;
    for await (const chunk of contentOf(file)) {
      size += chunk.length;
      yield chunk;
    }
    if (size !== header.size) throw new Error(`the size of ${file.path} changed while it was being archived`);
    yield paddingAfter(size);
  }
  yield endOfArchive;
}

/** An image may have thousands of small files, for which streams take ten times as long. */
function contentOf(file: ImageFile): AsyncIterable<Buffer> | Buffer[] {
  if (!('source' in file)) return 'content' in file ? [file.content] : [];
  const { source, size } = file;
  return size < 2 ** 18 ? [fs.readFileSync(source)] : fs.createReadStream(source, { highWaterMark: 2 ** 20 });
}

function headerOf(file: ImageFile): WrittenHeader & { readonly size: number } {
  const asBytes = (text: string): string => Buffer.from(text).toString('latin1');
  const path = asBytes(file.path.slice(1));
  if ('linkTo' in file) return { path, type: 'symlink', linkPath: asBytes(file.linkTo), mode: 0o777, size: 0 };
  const mode = file.mode & 0o7777;
  if ('source' in file) return { path, mode, type: 'file', size: file.size };
  const owned = { path, mode, uid: file.owner, gid: file.owner };
  return 'content' in file
    ? { ...owned, type: 'file', size: file.content.length }
    : { ...owned, type: 'directory', size: 0 };
}

function archiveSize(files: readonly ImageFile[]): number {
  let size = endOfArchive.length;
  for (const header of files.map(headerOf))
    size += encodeHeader(header).length + header.size + paddingAfter(header.size).length;
  return size;
}
