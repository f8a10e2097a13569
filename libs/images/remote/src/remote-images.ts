import { type Readable } from 'node:stream';
import { type ClusterAccess, type DeleteOptions, type ObjectClient } from '#client';
import {
  type Builder,
  formatSize,
  type ImageReporter,
  openArchive,
  type RemovalConfirmation,
  runRemoval,
  withArchives,
  withScratch,
} from '#images/build';
import { shortId, taggedName, type UploadedImage, uploadedImages } from '#images/pins';
import {
  isBusy,
  machinePlatform,
  type Platform,
  runsOn,
  sendArchives,
  type SendOptions,
  sendRootFilesystem,
  type SentImage,
  type UploadRequest,
  type UploadResponse,
  UploadRetries,
  UploadsClient,
} from '#images/uploads';
import {
  type DeepReadonly,
  delay,
  errorMessage,
  hasReason,
  ignoring,
  objectKey,
  systemClock,
  UserError,
} from '#machinery';

/** A laptop has no other server to ask, and its resolver or its line may be slow. */
const connectMs = 15_000;

/** The images that were uploaded to one namespace of a cluster of servers. */
export class RemoteImages {
  /** The IDs of the images that this object has uploaded, by name. */
  readonly uploaded = new Map<string, string>();
  private platforms: readonly Platform[] | undefined;

  constructor(
    /** Replaced when its token is renewed. */
    public access: ClusterAccess,
    readonly namespace: string,
    private readonly reporter: ImageReporter,
    private readonly options: Pick<SendOptions, 'keepsLatest'> = {},
  ) {}

  /** Fails early if an upload of these names would be refused. Resolves with the platforms to upload. */
  async checkUpload(names: readonly string[] = []): Promise<readonly Platform[]> {
    try {
      const { platforms, isMultiPlatform } = await this.commit({ names }, isBusy);
      const preferred = platforms.find((one) => runsOn(one, machinePlatform())) ?? platforms[0] ?? machinePlatform();
      this.platforms = isMultiPlatform ? platforms : [preferred];
      return this.platforms;
    } catch (error) {
      throw this.explain(error);
    }
  }

  /** See `sendArchives`. */
  load(archives: readonly Readable[], names?: readonly string[]): Promise<void> {
    return this.send(async (options, report) => {
      for await (const sent of sendArchives(archives, names, options)) report(sent);
    });
  }

  /** Uploads the builder's images `sources`, one for each platform, as one image with the given names. */
  async copy(builder: Builder, sources: readonly string[], names: readonly string[]): Promise<void> {
    await withArchives(builder, sources, async (...files) =>
      this.load(await Promise.all(files.map((file) => openArchive(file))), names),
    );
  }

  import(archive: Readable, name: string): Promise<void> {
    return this.send(async (options, report) => report(await sendRootFilesystem(archive, name, options)));
  }

  /** Makes a version that was uploaded with `keepsLatest` the latest one of these names. */
  async makeLatest(id: string, names: readonly string[]): Promise<void> {
    const { missing } = await this.commit({ id, names }, () => true).catch((error: unknown) => {
      throw this.explain(error);
    });
    if (missing.length > 0) throw new UserError(`the servers have lost the upload of ${names.join(', ')}; try again`);
  }

  /** Each version of each image, the latest first. */
  async list(client: ObjectClient) {
    return (await this.read(client)).flatMap(({ spec }) =>
      spec.versions.map(({ id, bytes, layers: _, ...details }, index) => {
        return { id, tags: [spec.image], digests: [], sizeBytes: bytes, isLatest: index === 0, ...details };
      }),
    );
  }

  /** Removes nothing if one of the names is unknown, or in use. */
  async remove(client: ObjectClient, names: readonly string[], confirmation: RemovalConfirmation): Promise<void> {
    await this.removeFound(client, confirmation, async () => {
      const all = await this.read(client);
      const images = names.map((name) => {
        const found = all.find(({ spec }) => spec.image === taggedName(name));
        if (found === undefined) throw new UserError(`the namespace ${this.namespace} has no image named ${name}`);
        return found;
      });
      for (const image of images)
        await this.delete(client, image, { dryRun: ['All'] }).catch((error: unknown) => {
          if (!hasReason(error, 'Conflict')) throw error;
          const cause = errorMessage(error).replace(/^.*?": /, '');
          throw new UserError(`no image was removed, because ${cause}; delete or update that object first`);
        });
      return [...new Set(images)];
    });
  }

  /** Removes the images that no workload uses. */
  async prune(client: ObjectClient, confirmation: RemovalConfirmation): Promise<void> {
    await this.removeFound(client, confirmation, async () => {
      const unused: DeepReadonly<UploadedImage>[] = [];
      for (const image of await this.read(client)) {
        try {
          await this.delete(client, image, { dryRun: ['All'] });
          unused.push(image);
        } catch (error) {
          if (!hasReason(error, 'Conflict')) throw error;
          this.reporter.say(`Kept ${image.spec.image}, which is in use`);
        }
      }
      return unused;
    });
  }

  private removeFound(
    client: ObjectClient,
    confirmation: RemovalConfirmation,
    collect: () => Promise<readonly DeepReadonly<UploadedImage>[]>,
  ): Promise<void> {
    return runRemoval(confirmation, {
      place: `the namespace ${this.namespace}`,
      collect,
      identify: ({ spec }) => ({
        name: spec.versions.length > 1 ? `${spec.image}, with its earlier versions` : spec.image,
        id: spec.versions[0]?.id ?? '',
      }),
      apply: async (images) => {
        for (const image of images) {
          await this.delete(client, image);
          this.reporter.say(`Removed ${image.spec.image}`);
        }
      },
    });
  }

  /** Rejects with Conflict if the image is in use, or was just uploaded again. */
  private delete(client: ObjectClient, image: DeepReadonly<UploadedImage>, options: DeleteOptions = {}): Promise<void> {
    const preconditions = { resourceVersion: image.metadata?.resourceVersion };
    return client.delete(uploadedImages, objectKey(image), { ...options, preconditions });
  }

  private async read(client: ObjectClient): Promise<readonly DeepReadonly<UploadedImage>[]> {
    return (await ignoring(client.list(uploadedImages, { namespace: this.namespace }), 'NotFound'))?.items ?? [];
  }

  private async send(work: (options: SendOptions, report: (sent: SentImage) => void) => Promise<void>): Promise<void> {
    const platforms = this.platforms ?? (await this.checkUpload());
    const line = this.reporter.startProgress();
    const note = (message: string): void => {
      line.end();
      this.reporter.sayProblem(`Note: ${this.reporter.escape(message)}`);
    };
    const report = ({ id, names, layers, sentLayers, sentBytes }: SentImage): void => {
      line.end();
      for (const name of names) this.uploaded.set(name, id);
      const sent = `sent ${sentLayers} of ${layers} layers, ${formatSize(sentBytes)}`;
      this.reporter.say(`Uploaded ${names.join(', ')} (${shortId(id)}) to the namespace ${this.namespace}: ${sent}`);
    };
    const onProgress = (bytes: number, share: number): void =>
      line.show(() => `sending ${formatSize(bytes)} (${Math.floor(share * 100)} %)`);
    const options = { ...this.options, connect: () => this.connect(), platforms, clock: systemClock, onProgress, note };
    const upload = (): Promise<void> => withScratch('upload', (scratch) => work({ ...options, scratch }, report));
    try {
      await (this.reporter.duringUpload?.(upload) ?? upload());
    } catch (error) {
      throw this.explain(error);
    } finally {
      line.end();
    }
  }

  /** @param isRetried selects among the temporary failures. The others are reported at once */
  private async commit(request: UploadRequest, isRetried: (error: unknown) => boolean): Promise<UploadResponse> {
    const retries = new UploadRetries();
    const line = this.reporter.startProgress();
    for (;;) {
      try {
        return await new UploadsClient(this.access, this.namespace, { connectMs }).commit(request, { layerBytes: 0 });
      } catch (error) {
        const pause = isRetried(error) ? retries.pauseAfter(error) : undefined;
        if (pause === undefined) throw error;
        line.show(() => (isBusy(error) ? 'Waiting for other uploads to end' : 'Waiting for the servers'));
        await delay(systemClock, pause);
      } finally {
        line.end();
      }
    }
  }

  /** A token may expire during the build or the upload. */
  private async connect(): Promise<UploadsClient> {
    const renewed = await this.access.reload();
    if (renewed.server === this.access.server) this.access = renewed;
    return new UploadsClient(this.access, this.namespace, { connectMs });
  }

  private explain(cause: unknown): UserError {
    if (hasReason(cause, 'NotFound') && !cause.status.details?.kind)
      return new UserError(
        `the cluster at ${this.access.server} takes no uploads; that needs nestor server, in a version that has them. The nodes of docker-compose.yml use this machine's Docker, so docker build is enough for them`,
      );
    const advice = hasReason(cause, 'Forbidden')
      ? '\nThe ClusterRoles edit and nestor:image-uploader allow uploads; -n selects the namespace.'
      : '';
    return new UserError(`cannot upload the image: ${this.reporter.escape(errorMessage(cause))}${advice}`, { cause });
  }
}
