import { endOfArchive, packFile } from '#images/tar';
import { machinePlatform } from '#images/uploads';
import { digestOf } from '../../engine/runtime/images/made-image';

export const layerOf = (content: string | Buffer): Buffer =>
  Buffer.concat([...packFile('file', Buffer.from(content)), endOfArchive]);

export function configOf(layers: readonly Buffer[], architecture = machinePlatform().architecture): Buffer {
  return Buffer.from(
    JSON.stringify({
      os: 'linux',
      architecture,
      rootfs: { type: 'layers', diff_ids: layers.map((layer) => digestOf(layer)) },
    }),
  );
}
