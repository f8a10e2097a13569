import { randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import { readPrivateFile, writeFileAtomically } from '#host';
import { type Clock, Semaphore } from '#machinery';
import { BlobStore } from '../../src/content/blob-store';
import { digestOf, hashFor, parseDigest } from '../../src/content/digest';
import { parseObject } from '../../src/logins/login-program';
import { DistributionError } from './distribution-error';
import {
  describeManifest,
  findManifest,
  liveDigests,
  type ManifestRecord,
  withManifest,
  withoutTags,
} from './repositories';

const maxUploads = 64;
/** Manifests and tags together. Each push rewrites their list. */
const maxEntries = 20_000;
/** An upload may pause this long. For as long, blobs and manifests are kept for the tag that a push sends last. */
const pushMs = 10 * 60_000;

export interface StorageOptions {
  /** Used by one process at a time. */
  readonly directory: string;
  readonly maxBytes: number;
  /** Tells a client how to get more space. */
  readonly adviceWhenFull: string;
  readonly clock: Clock;
}

interface Upload {
  readonly file: string;
  size: number;
  /** Infinity while a request writes to it. */
  lastUsedAt: number;
}

/**
 * The blobs, manifests and tags of a registry. What it has acknowledged survives a crash. When it is full, it removes what no tag
 * refers to, and then refuses pushes. Methods reject with `DistributionError` for bad requests.
 */
export class RegistryStorage {
  readonly blobs: BlobStore;
  private readonly indexFile: string;
  private readonly uploadDirectory: string;
  private readonly uploads = new Map<string, Upload>();
  /** Serializes changes of the blobs and of `records`. */
  private readonly changes = new Semaphore(1);
  private records: readonly ManifestRecord[] = [];
  private blobBytes = 0;

  private constructor(private readonly options: StorageOptions) {
    this.blobs = new BlobStore(options.directory);
    this.indexFile = path.join(options.directory, 'manifests.json');
    this.uploadDirectory = path.join(options.directory, 'uploads');
  }

  /** Creates the directory if necessary, and removes unfinished uploads. */
  static async open(options: StorageOptions): Promise<RegistryStorage> {
    const storage = new RegistryStorage(options);
    const { blobs, indexFile, uploadDirectory } = storage;
    const text = await readPrivateFile(indexFile);
    const { version, manifests } = text === undefined ? { version: 1, manifests: [] } : (parseObject(text) ?? {});
    if (version !== 1 || !Array.isArray(manifests))
      throw new Error(`${indexFile} is damaged or has an unsupported version`);
    storage.records = manifests as unknown as ManifestRecord[];
    await blobs.open();
    await blobs.cleanPartials(Infinity);
    await fs.rm(uploadDirectory, { recursive: true, force: true });
    await fs.mkdir(uploadDirectory, { mode: 0o700 });
    for (const { size } of await blobs.list()) storage.blobBytes += size;
    return storage;
  }

  repositories(): string[] {
    return [...new Set(this.records.map(({ repository }) => repository))].sort();
  }

  tags(repository: string): string[] {
    const own = this.records.filter((one) => one.repository === repository);
    if (own.length === 0) throw new DistributionError('NAME_UNKNOWN', 'repository name not known to registry');
    return own.flatMap(({ tags }) => tags).sort();
  }

  /** @param reference a tag or a digest */
  manifest(repository: string, reference: string): ManifestRecord {
    const found = findManifest(this.records, repository, reference);
    if (found === undefined) throw new DistributionError('MANIFEST_UNKNOWN', 'manifest unknown');
    return found;
  }

  /** @returns its digest */
  async putManifest(repository: string, reference: string, body: Buffer, contentType?: string): Promise<string> {
    const algorithm = parseDigest(reference)?.algorithm;
    const digest = digestOf(body, algorithm);
    if (algorithm !== undefined && digest !== reference) throw wrongDigest(reference, digest);
    if (algorithm === undefined && !/^\w[\w.-]{0,127}$/.test(reference))
      throw new DistributionError('MANIFEST_INVALID', 'invalid tag');
    const described = describeManifest(body, contentType);
    await this.makeRoom(body.length);
    await this.changes.run(async () => {
      for (const needed of described.references) {
        if ((await this.blobs.size(needed)) === undefined)
          throw new DistributionError('MANIFEST_BLOB_UNKNOWN', `the manifest needs ${needed}, which was not pushed`);
      }
      const isNew = (await this.blobs.size(digest)) === undefined;
      await this.blobs.write(body, digest);
      if (isNew) this.blobBytes += body.length;
      const tags = algorithm === undefined ? [reference] : [];
      const pushedAt = this.options.clock.now();
      await this.save(withManifest(this.records, { repository, digest, tags, pushedAt, ...described }));
    });
    return digest;
  }

  /** Removes a tag, or a manifest with all its tags. */
  deleteManifest(repository: string, reference: string): Promise<void> {
    return this.changes.run(() => {
      const found = this.manifest(repository, reference);
      return this.save(
        found.digest === reference
          ? this.records.filter((one) => one !== found)
          : this.records.map((one) => withoutTags(one, repository, [reference])),
      );
    });
  }

  /** @returns the ID of the upload */
  async startUpload(): Promise<string> {
    await this.expireUploads();
    if (this.uploads.size >= maxUploads)
      throw new DistributionError('TOOMANYREQUESTS', `${maxUploads} uploads are unfinished; try again later`);
    const id = randomUUID();
    const file = path.join(this.uploadDirectory, id);
    this.uploads.set(id, { file, size: 0, lastUsedAt: this.options.clock.now() });
    return id;
  }

  uploadSize(id: string): number {
    return this.upload(id).size;
  }

  /** Appends to an upload and returns its size. A `digest` completes the upload, and a failure cancels it. */
  async append(id: string, chunks: AsyncIterable<Buffer>, digest?: string): Promise<number> {
    const upload = this.upload(id);
    if (upload.lastUsedAt === Infinity)
      throw new DistributionError('BLOB_UPLOAD_INVALID', 'another request is writing to this upload');
    upload.lastUsedAt = Infinity;
    try {
      const file = await fs.open(upload.file, 'a', 0o600);
      try {
        for await (const chunk of chunks) {
          upload.size += chunk.length;
          await this.makeRoom(0);
          await file.appendFile(chunk);
        }
        if (digest !== undefined) await file.datasync();
      } finally {
        await file.close();
      }
      if (digest !== undefined) await this.commit(id, upload, digest);
      upload.lastUsedAt = this.options.clock.now();
      return upload.size;
    } catch (error) {
      await this.cancelUpload(id);
      throw error;
    }
  }

  /** Does nothing if there is no such upload. */
  async cancelUpload(id: string): Promise<void> {
    const upload = this.uploads.get(id);
    this.uploads.delete(id);
    if (upload !== undefined) await fs.rm(upload.file, { force: true });
  }

  private upload(id: string): Upload {
    const upload = this.uploads.get(id);
    if (upload === undefined) throw new DistributionError('BLOB_UPLOAD_UNKNOWN', 'blob upload unknown to registry');
    return upload;
  }

  private async commit(id: string, { file, size }: Upload, digest: string): Promise<void> {
    const hash = hashFor(digest);
    for await (const chunk of createReadStream(file, { highWaterMark: 1 << 20 })) hash.update(chunk as Buffer);
    const found = `${parseDigest(digest)?.algorithm}:${hash.digest('hex')}`;
    if (found !== digest) throw wrongDigest(digest, found);
    await this.changes.run(async () => {
      const replaced = (await this.blobs.size(digest)) ?? 0;
      await this.blobs.adopt(file, digest);
      this.blobBytes += size - replaced;
      this.uploads.delete(id);
    });
  }

  private async makeRoom(bytes: number): Promise<void> {
    const { maxBytes, adviceWhenFull } = this.options;
    const exceeded = (): string | undefined => {
      const uploading = [...this.uploads.values()].reduce((sum, { size }) => sum + size, 0);
      if (this.blobBytes + uploading + bytes > maxBytes) return `${Math.ceil(maxBytes / 2 ** 20)} MiB`;
      const entries = bytes === 0 ? 0 : this.records.reduce((sum, { tags }) => sum + 1 + tags.length, 0);
      return entries >= maxEntries ? `${maxEntries} manifests and tags` : undefined;
    };
    if (exceeded() === undefined) return;
    await this.expireUploads();
    await this.changes.run(() => this.collectGarbage());
    const limit = exceeded();
    if (limit !== undefined)
      throw new DistributionError('DENIED', `the registry is full (${limit}): ${adviceWhenFull}`);
  }

  private async collectGarbage(): Promise<void> {
    const since = this.options.clock.now() - pushMs;
    const live = liveDigests(this.records, since);
    // The list first, so that it never names a missing blob.
    await this.save(this.records.filter(({ digest }) => live.has(digest)));
    for (const { digest, size, modifiedAt } of await this.blobs.list()) {
      if (live.has(digest) || modifiedAt > since) continue;
      await this.blobs.remove(digest);
      this.blobBytes -= size;
    }
  }

  private async expireUploads(): Promise<void> {
    const since = this.options.clock.now() - pushMs;
    for (const [id, { lastUsedAt }] of this.uploads) if (lastUsedAt < since) await this.cancelUpload(id);
  }

  private async save(manifests: readonly ManifestRecord[]): Promise<void> {
    await writeFileAtomically(this.indexFile, `${JSON.stringify({ version: 1, manifests })}\n`);
    this.records = manifests;
  }
}

function wrongDigest(expected: string, found: string): DistributionError {
  return new DistributionError('DIGEST_INVALID', `the content has the digest ${found}, not ${expected}`);
}
