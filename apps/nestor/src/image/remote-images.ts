import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Readable } from 'node:stream';
import { type ClusterAccess, type ObjectClient } from '#client';
import { readCredentials, withCluster } from '#cluster';
import { shortId, taggedName, type UploadedImage, uploadedImages } from '#images/pins';
import {
  machinePlatform,
  type Platform,
  sendArchive,
  type SendOptions,
  sendRootFilesystem,
  type SentImage,
  UploadsClient,
} from '#images/uploads';
import { type DeepReadonly, errorMessage, hasReason, ignoring, objectKey, systemClock, UserError } from '#machinery';
import { alignColumns, type OutputOptions, printJson, ProgressLine, terminalText } from '#terminal';
import { formatSize } from './cluster-images';
import { type ImageOptions } from './image-options';

/** The images that were uploaded to one namespace of a cluster of servers. Methods print their results. */
export class RemoteImages {
  /** The IDs of the images that this object has uploaded, by name. */
  readonly uploaded = new Map<string, string>();
  private platform: Platform | undefined;

  constructor(
    private access: ClusterAccess,
    readonly namespace: string,
  ) {}

  static async open(options: ImageOptions): Promise<RemoteImages> {
    const access = await readCredentials(options);
    return new RemoteImages(access, options.namespace ?? (access.namespace || 'default'));
  }

  /** Fails early if an upload of these names would be refused. @returns the platform of the nodes */
  async checkUpload(names: readonly string[] = []): Promise<Platform> {
    try {
      const { platforms } = await new UploadsClient(this.access, this.namespace).commit({ names });
      return (this.platform = platforms[0] ?? machinePlatform());
    } catch (error) {
      throw this.explain(error);
    }
  }

  /** @param names replace the names in the archive */
  load(archive: Readable, names?: readonly string[]): Promise<void> {
    return this.send(async (options, report) => {
      for await (const sent of sendArchive(archive, names, options)) report(sent);
    });
  }

  import(archive: Readable, name: string): Promise<void> {
    return this.send(async (options, report) => report(await sendRootFilesystem(archive, name, options)));
  }

  async list({ output }: OutputOptions): Promise<void> {
    const versions = (await withCluster(this.access, (client) => this.read(client))).flatMap(({ spec }) =>
      spec.versions.map(({ id, bytes, uploadedAt, uploadedBy }, index) => {
        return {
          id,
          tags: [spec.image],
          digests: [],
          sizeBytes: bytes,
          isLatest: index === 0,
          uploadedAt,
          uploadedBy,
        };
      }),
    );
    if (output === 'json') return printJson(versions);
    const rows = versions.map(({ id, tags, sizeBytes, isLatest, uploadedAt, uploadedBy }) =>
      [...tags, isLatest ? 'latest' : 'earlier', shortId(id), formatSize(sizeBytes), uploadedAt, uploadedBy].map(
        terminalText,
      ),
    );
    console.log(alignColumns([['IMAGE', 'VERSION', 'IMAGE ID', 'SIZE', 'UPLOADED', 'BY'], ...rows]));
  }

  remove(names: readonly string[]): Promise<void> {
    return withCluster(this.access, async (client) => {
      const all = await this.read(client);
      const images = names.map((name) => {
        const found = all.find(({ spec }) => spec.image === taggedName(name));
        if (found === undefined) throw new UserError(`the namespace ${this.namespace} has no image named ${name}`);
        return found;
      });
      for (const image of new Set(images)) await remove(client, image);
    });
  }

  async prune(isAll: boolean): Promise<void> {
    if (!isAll)
      return console.log(
        'The servers remove unused earlier versions themselves. --all removes the names that no workload uses.',
      );
    await withCluster(this.access, async (client) => {
      for (const image of await this.read(client)) {
        await remove(client, image).catch((error: unknown) => {
          if (!hasReason(error, 'Conflict')) throw error;
          console.log(`Kept ${image.spec.image}, which is in use`);
        });
      }
    });
  }

  private async read(client: ObjectClient): Promise<readonly DeepReadonly<UploadedImage>[]> {
    return (await ignoring(client.list(uploadedImages, { namespace: this.namespace }), 'NotFound'))?.items ?? [];
  }

  private async send(work: (options: SendOptions, report: (sent: SentImage) => void) => Promise<void>): Promise<void> {
    const platform = this.platform ?? (await this.checkUpload());
    const line = new ProgressLine(systemClock, process.stderr);
    const warn = (message: string): void => {
      line.end();
      console.error(`Note: ${terminalText(message)}`);
    };
    const report = ({ id, names, layers, sentLayers, sentBytes }: SentImage): void => {
      line.end();
      for (const name of names) this.uploaded.set(name, id);
      const sent = `sent ${sentLayers} of ${layers} layers, ${formatSize(sentBytes)}`;
      console.log(`Uploaded ${names.join(', ')} (${shortId(id)}) to the namespace ${this.namespace}: ${sent}`);
    };
    const onProgress = (bytes: number): void => line.show(() => `sending ${formatSize(bytes)}`);
    const connect = (): Promise<UploadsClient> => this.connect();
    try {
      await withScratch((scratch) =>
        work({ connect, platform, scratch, clock: systemClock, onProgress, warn }, report),
      );
    } catch (error) {
      throw this.explain(error);
    } finally {
      line.end();
    }
  }

  /** A token may expire during the build or the upload. */
  private async connect(): Promise<UploadsClient> {
    const renewed = await this.access.reload();
    if (renewed.server === this.access.server) this.access = renewed;
    return new UploadsClient(this.access, this.namespace);
  }

  private explain(cause: unknown): UserError {
    if (hasReason(cause, 'NotFound') && !cause.status.details?.kind)
      return new UserError(
        `the cluster at ${this.access.server} takes no uploads; that needs nestor server, in a version that has them`,
      );
    const advice = hasReason(cause, 'Forbidden')
      ? '\nThe ClusterRoles edit and nestor:image-uploader allow uploads; -n selects the namespace.'
      : '';
    return new UserError(`cannot upload the image: ${terminalText(errorMessage(cause))}${advice}`, { cause });
  }
}

/** Rejects with Conflict if the image is in use, or was just uploaded again. */
async function remove(client: ObjectClient, image: DeepReadonly<UploadedImage>): Promise<void> {
  await client.delete(uploadedImages, objectKey(image), {
    preconditions: { resourceVersion: image.metadata?.resourceVersion },
  });
  console.log(`Removed ${image.spec.image}`);
}

/** The directory is as large as the image, so Ctrl-C removes it too. An upload can stop at any point. */
async function withScratch(use: (directory: string) => Promise<void>): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-upload-'));
  const clean = (): void => rmSync(directory, { recursive: true, force: true });
  const exit = (signal: NodeJS.Signals): never => process.exit(signal === 'SIGINT' ? 130 : 143);
  process.once('exit', clean).once('SIGINT', exit).once('SIGTERM', exit);
  try {
    await use(directory);
  } finally {
    process.off('exit', clean).off('SIGINT', exit).off('SIGTERM', exit);
    clean();
  }
}
