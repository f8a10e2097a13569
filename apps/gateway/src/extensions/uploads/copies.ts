import { setMaxListeners } from 'node:events';
import { type BeforeApplicationShutdown, Inject, Injectable } from '@nestjs/common';
import { type ObjectClient } from '#client';
import { blobsOf, uploadedImages } from '#images/pins';
import { BlobFolder, UploadsClient } from '#images/uploads';
import { ApiError, type Clock, errorMessage, getOrCreate, hasReason, ignoring, serviceUnavailable } from '#machinery';
import { type Logger } from '#telemetry';
import { type GatewayConfig } from '../../config';
import { readServerUrls } from '../../core/server-urls';
import { CLIENT, CLOCK, CONFIG, LOGGER } from '../../core/tokens';

export type UploadsConfig = Required<Pick<GatewayConfig, 'uploads' | 'agents'>>;

/** For this long, a server that did not respond is asked last, and not about the layers of a new upload. */
const SUSPECT_MS = 30_000;

/** Keeps blobs on this server, and exchanges them with the gateways of the other servers. */
@Injectable()
export class UploadCopies implements BeforeApplicationShutdown {
  readonly folder: BlobFolder;
  /** Called after a damaged copy was removed. */
  onDamage: (() => void) | undefined;
  private readonly stopping = new AbortController();
  private readonly fetches = new Map<string, Promise<void>>();
  private readonly silentAt = new Map<string, number>();

  constructor(
    @Inject(CONFIG) private readonly config: UploadsConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    this.folder = new BlobFolder(config.uploads.directory, clock);
    setMaxListeners(0, this.stopping.signal);
  }

  async beforeApplicationShutdown(): Promise<void> {
    this.stopping.abort();
    await Promise.allSettled(this.fetches.values());
  }

  /** Removes the blobs of an earlier namespace with this name. Every request for a namespace's blobs must begin with it. */
  assign(namespace: string, uid: string): Promise<void> {
    return this.folder.assign(namespace, uid, async () => {
      const { items = [] } = (await ignoring(this.client.list(uploadedImages, { namespace }), 'NotFound')) ?? {};
      return blobsOf(items.flatMap(({ spec }) => spec.versions));
    });
  }

  /** Removes this server's copy if it is damaged. */
  async verify(namespace: string, digest: string): Promise<void> {
    if (!(await this.folder.removeIfDamaged(namespace, digest))) return;
    this.logger.error({ namespace, digest }, 'removed a damaged layer of an uploaded image');
    this.onDamage?.();
  }

  /**
   * Resolves when this server has the blob.
   * @throws ServiceUnavailable with the cause at each server, or RequestEntityTooLarge if the disk is full
   */
  async fetch(namespace: string, digest: string, { skipsSilentServers = false } = {}): Promise<void> {
    if ((await this.folder.size(namespace, digest)) !== undefined) return;
    const key = `${namespace}/${digest}`;
    await getOrCreate(this.fetches, key, () =>
      this.fetchFromAny(namespace, digest, skipsSilentServers).finally(() => this.fetches.delete(key)),
    );
  }

  /**
   * Asks all other servers to fetch the blobs, and resolves when the first has them. Does nothing on the only server.
   * @throws ServiceUnavailable with the cause at each server
   */
  async copyToAnotherServer(namespace: string, digests: readonly string[]): Promise<void> {
    const peers = await this.peers();
    if (peers.length === 0) return;
    await Promise.any(peers.map((peer) => this.clientOf(peer, namespace).copy(digests))).catch(
      ({ errors }: AggregateError) => {
        const causes = peers.map((peer, index) => describeFailure(peer, errors[index]));
        throw serviceUnavailable(`no other server could store a copy of the image: ${causes.join('; ')}`);
      },
    );
  }

  private async fetchFromAny(namespace: string, digest: string, skipsSilentServers: boolean): Promise<void> {
    const isSuspect = (peer: string): boolean =>
      this.clock.monotonic() - (this.silentAt.get(peer) ?? -Infinity) < SUSPECT_MS;
    const peers = await this.peers();
    const causes: string[] = [];
    for (const peer of [
      ...peers.filter((one) => !isSuspect(one)),
      ...(skipsSilentServers ? [] : peers.filter(isSuspect)),
    ]) {
      try {
        const { content } = await this.clientOf(peer, namespace).download(digest, { isLocal: true });
        return await this.folder.write(namespace, digest, content).finally(() => content.destroy());
      } catch (error) {
        if (hasReason(error, 'RequestEntityTooLarge')) throw error;
        if (!(error instanceof ApiError)) this.silentAt.set(peer, this.clock.monotonic());
        if (!hasReason(error, 'NotFound')) causes.push(describeFailure(peer, error));
      }
    }
    throw serviceUnavailable(
      causes.length > 0
        ? `cannot fetch the layer ${digest}: ${causes.join('; ')}`
        : `the layer ${digest} is damaged or missing on all servers; upload the image again`,
    );
  }

  private async peers(): Promise<string[]> {
    const { file, gateway } = this.config.uploads.cluster;
    return (await readServerUrls(file, gateway)).slice(1);
  }

  private clientOf(server: string, namespace: string): UploadsClient {
    const { caPem: ca, certificatePem: cert, keyPem: key } = this.config.agents();
    return new UploadsClient({ server, ca, cert, key }, namespace, { signal: this.stopping.signal });
  }
}

function describeFailure(peer: string, error: unknown): string {
  return error instanceof ApiError ? `${peer}: ${error.message}` : errorMessage(error);
}
