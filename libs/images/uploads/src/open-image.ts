import { readAtMost } from '#machinery';
import { digestOf } from '../../src/content/digest';
import { parseConfig } from '../../src/image-config';
import { type ImageContent, type SizedStream } from '../../src/image-service';
import { decompress } from '../../src/layers/decompress';
import { maxConfigBytes, parseJson } from '../../src/registry/manifest';
import { type Platform } from '../../src/registry/platform';
import { ContentError } from '../../src/registry/registry-error';

/** Reads and verifies the configuration of an image. @param openBlob is called for the layers only when they are needed */
export async function openImage(
  id: string,
  openBlob: (digest: string) => Promise<SizedStream>,
): Promise<ImageContent & { readonly platform: Platform }> {
  const tooLarge = (): Error => new ContentError(`the configuration is larger than ${maxConfigBytes} bytes`);
  const config = await readAtMost(decompress((await openBlob(id)).content), maxConfigBytes, tooLarge);
  if (digestOf(config) !== id) throw new ContentError(`the configuration ${id} is damaged`);
  const { os, architecture } = parseJson(config, 'configuration');
  const platform = { os: String(os), architecture: String(architecture) };
  return { config, platform, layers: parseConfig(config).diffIds, openLayer: openBlob };
}
