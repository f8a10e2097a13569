import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import { ignoreMissing } from '#host';
import { digestOf, hashFor, parseDigest } from './digest';
import { isOwned, ownerSuffix } from './owner';

/** Stores files by the digest of their content. Files appear atomically. */
export class BlobStore {
  private readonly blobs: string;
  private readonly partials: string;

  constructor(directory: string) {
    this.blobs = path.join(directory, 'blobs');
    this.partials = path.join(directory, 'partial');
  }

  async open(): Promise<void> {
    for (const directory of [path.join(this.blobs, 'sha256'), path.join(this.blobs, 'sha512'), this.partials]) {
      await fs.mkdir(directory, { recursive: true, mode: 0o700 });
    }
  }

  path(digest: string): string {
    const parsed = parseDigest(digest);
    if (parsed === undefined) throw new Error(`invalid digest: ${digest}`);
    return path.join(this.blobs, parsed.algorithm, parsed.hex);
  }

  async size(digest: string): Promise<number | undefined> {
    return (await fs.stat(this.path(digest)).catch(ignoreMissing))?.size;
  }

  read(digest: string): Promise<Buffer> {
    return fs.readFile(this.path(digest));
  }

  /** Whether the content of a stored blob still has its digest. */
  async isIntact(digest: string): Promise<boolean> {
    const hash = hashFor(digest);
    for await (const chunk of createReadStream(this.path(digest))) hash.update(chunk as Buffer);
    return hash.digest('hex') === parseDigest(digest)?.hex;
  }

  /** Stores content unless it exists. @returns its digest */
  async write(content: Buffer, digest = digestOf(content)): Promise<string> {
    if ((await this.size(digest)) !== undefined) return digest;
    const draft = path.join(this.partials, `draft-${randomBytes(8).toString('hex')}.${ownerSuffix}`);
    await fs.writeFile(draft, content, { mode: 0o600, flush: true });
    await this.adopt(draft, digest);
    return digest;
  }

  /** Moves a file, whose digest the caller has checked, into the store. It must be on the same file system. */
  async adopt(file: string, digest: string): Promise<void> {
    await fs.chmod(file, 0o600);
    await fs.rename(file, this.path(digest));
  }

  async remove(digest: string): Promise<void> {
    await fs.rm(this.path(digest), { force: true });
  }

  async list(): Promise<{ readonly digest: string; readonly size: number; readonly modifiedAt: number }[]> {
    const found: { digest: string; size: number; modifiedAt: number }[] = [];
    for (const algorithm of ['sha256', 'sha512']) {
      for (const hex of await fs.readdir(path.join(this.blobs, algorithm))) {
        const stats = await fs.stat(path.join(this.blobs, algorithm, hex)).catch(ignoreMissing);
        if (stats !== undefined)
          found.push({ digest: `${algorithm}:${hex}`, size: stats.size, modifiedAt: stats.mtimeMs });
      }
    }
    return found;
  }

  /**
   * Takes ownership of the partial download of a blob. Resolves with its path, at which there may be no file. Each call
   * gets another path, because the nodes of one process may download the same blob at the same time.
   */
  async claimPartial(digest: string): Promise<string> {
    const free = this.partialPath(digest);
    const mine = `${free}.${randomBytes(8).toString('hex')}.${ownerSuffix}`;
    await fs.rename(free, mine).catch(ignoreMissing);
    return mine;
  }

  /** Gives up ownership of a partial download, so that another process can resume it. */
  async releasePartial(claimed: string, digest: string): Promise<void> {
    await fs.rename(claimed, this.partialPath(digest)).catch(ignoreMissing);
  }

  /**
   * Releases the partial downloads of processes that have ended, and removes those that were last modified before `before`
   * (milliseconds since the epoch).
   * @returns the number of bytes freed
   */
  async cleanPartials(before: number): Promise<number> {
    let freed = 0;
    for (const name of await fs.readdir(this.partials)) {
      if (isOwned(name)) continue;
      const file = path.join(this.partials, name);
      const stats = await fs.stat(file).catch(ignoreMissing);
      if (stats === undefined) continue;
      const [base = name] = name.split('.');
      if (stats.mtimeMs < before || base.startsWith('draft-')) {
        await fs.rm(file, { force: true });
        freed += stats.size;
      } else if (base !== name) await fs.rename(file, path.join(this.partials, base)).catch(ignoreMissing);
    }
    return freed;
  }

  private partialPath(digest: string): string {
    return path.join(this.partials, digest.replace(':', '-'));
  }
}
