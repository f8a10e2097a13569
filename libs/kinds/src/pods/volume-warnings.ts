import { type Volume, type VolumeProjection } from '#api';
import { type DeepReadonly, goQuote } from '#machinery';

interface File {
  readonly path: string;
  /** Within a projected volume: what provides the file. */
  readonly source?: string;
}

/** Warns about files of a volume that have the same path, or of which one would be the directory of the other. */
export function overlapWarnings({ name, configMap, secret, downwardAPI, projected }: DeepReadonly<Volume>): string[] {
  const sources: readonly (readonly [string, readonly File[] | undefined])[] = [
    [`ConfigMap ${goQuote(configMap?.name ?? '')}`, configMap?.items],
    [`Secret ${goQuote(secret?.secretName ?? '')}`, secret?.items],
    ['DownwardAPI', downwardAPI?.items],
    ['Projected', projected?.sources?.flatMap(filesOf)],
  ];
  return sources.flatMap(([kind, files = []]) =>
    overlaps(files).map((pair) => `volume ${goQuote(name)} (${kind}): overlapping paths: ${pair}`),
  );
}

function filesOf({ configMap, secret, downwardAPI, serviceAccountToken }: DeepReadonly<VolumeProjection>): File[] {
  const from = (source: string, files: readonly File[] = []): File[] => files.map(({ path }) => ({ path, source }));
  return [
    ...from(`ConfigMap ${goQuote(configMap?.name ?? '')}`, configMap?.items),
    ...from(`Secret ${goQuote(secret?.name ?? '')}`, secret?.items),
    ...from('DownwardAPI', downwardAPI?.items),
    ...from('ServiceAccountToken', serviceAccountToken && [serviceAccountToken]),
  ];
}

/** Each file is compared with all before it, so only the first ones are. */
const maximumFiles = 200;

function overlaps(given: readonly File[]): string[] {
  const files = given.slice(0, maximumFiles).map(({ path, source }) => {
    const plain = path.endsWith('/') ? path.slice(0, -1) : path;
    return { directory: `${plain}/`, text: source === undefined ? goQuote(plain) : `${goQuote(plain)} (${source})` };
  });
  return files.flatMap(({ directory, text }, index) =>
    files
      .slice(0, index)
      .filter((other) => other.directory.startsWith(directory) || directory.startsWith(other.directory))
      .map((other) => `${text} with ${other.text}`),
  );
}
