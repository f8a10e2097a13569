import { type Clock, Semaphore } from '#machinery';
import { ignoreMissing, RuntimeError } from '#host';
import { download } from './download';
import { type ImageCredentials } from './image-service';
import { type BlobStore } from './content/blob-store';
import { chainIds, digestOf, parseDigest } from './content/digest';
import { parseConfig, type ParsedConfig } from './image-config';
import { type ChainLayer, type LayerProgress } from './layers/layer-store';
import { diffIdOf } from './layers/unpack';
import { type ImageLimits } from './options';
import { formatReference, type Reference } from './reference';
import {
  type Descriptor,
  type ImageManifest,
  isIndex,
  maxConfigBytes,
  maxManifestBytes,
  parseManifest,
  selectManifest,
} from './registry/manifest';
import { type Platform } from './registry/platform';
import { type Fetched, type RegistryClient, type Source } from './registry/registry-client';
import { ContentError } from './registry/registry-error';
import { SharedTasks } from './shared-tasks';
import { StallWatch } from './stall-watch';

/** A pull fails after this time without progress. The kubelet's default `image-pull-progress-deadline`. */
const stallMs = 60_000;
/** The number of concurrent layer downloads of a pull (containerd's default `max_concurrent_downloads`). */
const maxDownloads = 3;
const maxIndexDepth = 3;

/** An image whose manifests and configuration have been fetched, but not its layers. */
export interface Resolved {
  /** The digest of the manifest or index that the reference names. */
  readonly digest: string;
  /** The digest of the configuration. */
  readonly id: string;
  readonly parsed: ParsedConfig;
  /** The digests of its manifests, configuration and compressed layers. */
  readonly blobs: readonly string[];
  readonly chain: readonly ChainLayer[];
}

export interface PullerOptions {
  readonly client: RegistryClient;
  readonly blobs: BlobStore;
  readonly platform: Platform;
  readonly limits: ImageLimits;
  readonly clock: Clock;
}

/** Fetches images from registries: manifests and configuration in `resolve`, layers when `ChainLayer.archive` is called. */
export class Puller {
  private readonly downloads = new SharedTasks<string, number>();

  constructor(private readonly options: PullerOptions) {}

  /**
   * @param isKnown the store has an image of this name, so that the manifests are probably there
   * @param listPrivate the image IDs and chain IDs in the store that a registry must not get by merely naming them
   */
  async resolve(
    reference: Reference,
    credentials: ImageCredentials | undefined,
    isKnown: boolean,
    listPrivate: () => Promise<ReadonlySet<string>>,
    signal: AbortSignal,
  ): Promise<Resolved> {
    const { blobs, limits, client } = this.options;
    const source: Source = { reference, ...(credentials === undefined ? {} : { credentials }) };
    const which = reference.digest ?? reference.tag ?? 'latest';
    // The registry is asked in any case, because it decides whether these credentials may have the image.
    const current = isKnown
      ? await this.watched(source, signal, (watched) => client.currentDigest(source, which, watched))
      : undefined;
    const top = (await this.stored(current)) ?? (await this.manifest(source, which, signal));
    const described = [top];
    const manifest = await this.imageManifest(source, described, signal);
    if (manifest.layers.length > limits.layers)
      throw new ContentError(`the image has more than ${limits.layers} layers`);
    if (manifest.config.size > maxConfigBytes)
      throw new ContentError(`the configuration is larger than ${maxConfigBytes} bytes`);
    for (const { body, digest } of described) await blobs.write(body, digest);
    await this.blob(source, manifest.config, signal, () => undefined);
    const parsed = parseConfig(await blobs.read(manifest.config.digest));
    const chain = this.chainOf(source, manifest, parsed);
    await this.requireContent(source, manifest, chain, await listPrivate(), signal);
    return {
      digest: top.digest,
      id: manifest.config.digest,
      parsed,
      blobs: [...described, manifest.config, ...manifest.layers].map(({ digest }) => digest),
      chain,
    };
  }

  /** Downloads the private parts of an image although the store has them. Rejects unless the registry has their content. */
  private async requireContent(
    source: Source,
    { config }: ImageManifest,
    chain: readonly ChainLayer[],
    privateIds: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<void> {
    const { blobs, client, limits } = this.options;
    if (privateIds.has(config.digest))
      await this.watched(source, signal, (watched, moved) => download(client, blobs, source, config, watched, moved));
    for (const layer of chain.filter(({ chainId }) => privateIds.has(chainId))) {
      const { path } = await layer.archive(signal, () => undefined);
      const found = await diffIdOf(path, limits);
      if (found !== layer.diffId) throw new ContentError(`wrong diff id "${found}", expected "${layer.diffId}"`);
    }
  }

  /** Follows indexes to the manifest for this platform. Appends each fetched manifest to `described`. */
  private async imageManifest(source: Source, described: Fetched[], signal: AbortSignal): Promise<ImageManifest> {
    for (let depth = 0; depth < maxIndexDepth; depth++) {
      const last = described.at(-1);
      if (last === undefined) break;
      const manifest = parseManifest(last.body);
      if (!isIndex(manifest)) return manifest;
      const selected = selectManifest(manifest, this.options.platform);
      described.push((await this.stored(selected.digest)) ?? (await this.manifest(source, selected.digest, signal)));
    }
    throw new ContentError('the image index is nested too deeply');
  }

  private chainOf(source: Source, { layers }: ImageManifest, { diffIds }: ParsedConfig): ChainLayer[] {
    if (layers.length !== diffIds.length) throw new ContentError('mismatched image rootfs and manifest layers');
    const chain = chainIds(diffIds);
    const slots = new Semaphore(maxDownloads);
    return layers.map((descriptor, index) => {
      const diffId = diffIds[index] ?? '';
      return {
        diffId,
        chainId: chain[index] ?? '',
        archive: async (signal, progress) => {
          const path = await slots.run(() => this.layer(source, descriptor, diffId, signal, progress));
          return { path, size: descriptor.size };
        },
        reject: () => this.options.blobs.remove(descriptor.digest),
      };
    });
  }

  private layer(
    source: Source,
    descriptor: Descriptor,
    layer: string,
    signal: AbortSignal,
    progress: (progress: LayerProgress) => void,
  ): Promise<string> {
    const { size: total } = descriptor;
    return this.blob(source, descriptor, signal, (current) =>
      progress({ layer, phase: 'downloading', current, total }),
    );
  }

  /** A manifest in the store. Undefined if it is missing or damaged. */
  private async stored(digest: string | undefined): Promise<Fetched | undefined> {
    const { blobs } = this.options;
    if (digest === undefined || ((await blobs.size(digest)) ?? Infinity) > maxManifestBytes) return undefined;
    const body = await blobs.read(digest).catch(ignoreMissing);
    return body !== undefined && digestOf(body, parseDigest(digest)?.algorithm) === digest
      ? { digest, body }
      : undefined;
  }

  private async manifest(source: Source, which: string, signal: AbortSignal): Promise<Fetched> {
    return this.watched(source, signal, (watched) => this.options.client.manifest(source, which, watched));
  }

  /** Fetches a blob unless it exists. Concurrent calls for the same blob share one download. */
  private async blob(
    source: Source,
    descriptor: Descriptor,
    signal: AbortSignal,
    progress: (bytes: number) => void,
  ): Promise<string> {
    const { blobs, client } = this.options;
    return this.downloads.run(descriptor.digest, { signal, progress }, async (shared, report) => {
      const size = await blobs.size(descriptor.digest);
      if (size === descriptor.size) return blobs.path(descriptor.digest);
      // A damaged blob is replaced. If it is intact, the manifest states a wrong size.
      if (size !== undefined && (await blobs.isIntact(descriptor.digest)))
        throw new ContentError(`the blob ${descriptor.digest} has ${size} bytes, not ${descriptor.size}`);
      return this.watched(source, shared, (watched, moved) =>
        download(client, blobs, source, descriptor, watched, (bytes) => {
          moved();
          report(bytes);
        }),
      );
    });
  }

  /** Aborts a transfer without progress. Waiting for a download slot and unpacking do not count. */
  private async watched<T>(
    { reference }: Source,
    signal: AbortSignal,
    work: (signal: AbortSignal, moved: () => void) => Promise<T>,
  ): Promise<T> {
    const stalled = (): Error =>
      new RuntimeError('pull-failed', `pull of ${formatReference(reference)} has not made progress for a minute`);
    const watch = new StallWatch(this.options.clock, stallMs, stalled);
    try {
      return await work(AbortSignal.any([signal, watch.signal]), () => watch.moved());
    } catch (error) {
      if (watch.signal.aborted) throw watch.signal.reason;
      throw error;
    } finally {
      watch.stop();
    }
  }
}
