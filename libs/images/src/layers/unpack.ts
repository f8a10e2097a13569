import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { guardFreeSpace } from '../content/free-space';
import { type ImageLimits } from '../options';
import { readTar } from '../tar/tar-reader';
import { counted, decompress, readBlob } from './decompress';
import { UnsafeLayerError } from './layer-tree';
import { type LayerWriter } from './layer-writer';

export interface Unpacked {
  readonly diffId: string;
  /** The total size of the files in the archive. */
  readonly bytes: number;
}

const maxXattrBytes = 16 * 2 ** 20;

export interface UnpackOptions {
  readonly limits: ImageLimits;
  readonly signal?: AbortSignal;
  /** Called with the number of compressed bytes read. */
  readonly progress: (bytes: number) => void;
}

/** Unpacks a layer, which may be compressed. Rejects with `UnsafeLayerError`, `TarError` or an error of the decompressor. */
export function unpack(
  path: string,
  writer: LayerWriter,
  { limits, signal, progress }: UnpackOptions,
): Promise<Unpacked> {
  return unpackTar(decompress(counted(readBlob(path, signal), progress)), writer, limits, dirname(path));
}

/** Unpacks an uncompressed layer. @param disk a directory on the file system whose free space the layer uses */
export async function unpackTar(
  tar: AsyncIterable<Buffer>,
  writer: LayerWriter,
  limits: ImageLimits,
  disk: string,
): Promise<Unpacked> {
  const hash = createHash('sha256');
  const checkSpace = guardFreeSpace(disk);
  let unpacked = 0;
  async function* hashed(): AsyncGenerator<Buffer> {
    for await (const chunk of tar) {
      unpacked += chunk.length;
      if (unpacked > limits.layerBytes) throw tooLarge(limits);
      await checkSpace(chunk.length);
      hash.update(chunk);
      yield chunk;
    }
  }
  let bytes = 0;
  let entries = 0;
  let xattrBytes = 0;
  for await (const entry of readTar(hashed())) {
    bytes += entry.header.size;
    entries++;
    for (const value of entry.header.xattrs.values()) xattrBytes += value.length;
    if (bytes > limits.layerBytes) throw tooLarge(limits);
    if (entries > limits.layerEntries)
      throw new UnsafeLayerError(`the layer has more than ${limits.layerEntries} entries`);
    if (xattrBytes > maxXattrBytes) throw new UnsafeLayerError('the layer has too many extended attributes');
    await writer.add(entry);
  }
  return { diffId: `sha256:${hash.digest('hex')}`, bytes };
}

/** The diff ID of a layer, the digest of its uncompressed archive. */
export async function diffIdOf(path: string, limits: ImageLimits): Promise<string> {
  const hash = createHash('sha256');
  let bytes = 0;
  for await (const chunk of decompress(readBlob(path))) {
    bytes += chunk.length;
    if (bytes > limits.layerBytes) throw tooLarge(limits);
    hash.update(chunk);
  }
  return `sha256:${hash.digest('hex')}`;
}

function tooLarge({ layerBytes }: ImageLimits): UnsafeLayerError {
  return new UnsafeLayerError(`the layer is larger than ${layerBytes} bytes`);
}
