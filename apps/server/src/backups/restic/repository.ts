import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { compareVersions } from '#cluster';
import { type FolderView, removeDirectory } from '#host';
import { isObject, tryParseJson } from '#machinery';
import { readDiskSpace } from '../disk-reserve';
import { type WriteChunk } from '../location';
import { type LocationOptions } from '../open-location';
import { connectToRepository } from './connection';
import { findShortage, listPartialPacks } from './reserve';
import { ResticError, type ResticInvocation, type ResticProcess, shortageError, startRestic } from './restic-process';

/** Some fields of what `restic snapshots --json` prints. */
export interface ResticSnapshot {
  readonly id: string;
  /** `restic copy` and `restic tag` give a snapshot a new ID. This is its first one. */
  readonly original?: string;
  readonly hostname: string;
  readonly tags?: readonly string[];
}

export interface SnapshotLabels {
  /** restic compares the files with the last snapshot of the same host and paths. */
  readonly host: string;
  readonly tags: readonly string[];
}

export interface WrittenSnapshot {
  /** restic 0.14 prints only the first eight digits. */
  readonly id: string;
  /** The new data, before compression. */
  readonly addedBytes: number;
  /** restic's messages, if it could not read some files. */
  readonly errors?: string;
}

/** Calls `use` with the repository, which need not exist yet. */
export async function withRepository<T>(
  settings: LocationOptions,
  use: (repository: ResticRepository) => Promise<T>,
): Promise<T> {
  const { options, env, directory } = await connectToRepository(settings);
  const cache = settings.cacheFolder ?? (await mkdtemp(join(tmpdir(), 'nestor-restic-')));
  const location = settings.location.replace(/(?<=[^/:])\/+$/, '');
  const invocation = {
    options: [...options, '--cache-dir', cache, '--cleanup-cache'],
    env,
    directory,
    location,
    signal: settings.signal,
  };
  try {
    return await use(new ResticRepository(invocation));
  } finally {
    if (settings.cacheFolder === undefined) await removeDirectory(cache);
  }
}

/**
 * The commands of restic 0.14 and later. Those that only read take no lock, so a restore works with credentials that cannot write, and
 * despite the locks of machines that are gone. All reject with a `ResticError`.
 */
export class ResticRepository {
  readonly location: string;

  constructor(private readonly invocation: ResticInvocation) {
    this.location = invocation.location;
  }

  /** Whether the installed restic has this version or a later one. */
  async isAtLeast(wanted: string): Promise<boolean> {
    const [version = '0.0.0'] = /\d+\.\d+\.\d+/.exec((await this.run(['version'])).output) ?? [];
    return compareVersions(version, wanted) >= 0;
  }

  /** Otherwise a restore writes the holes of sparse files as zeros. */
  restoresHoles(): Promise<boolean> {
    return this.isAtLeast('0.15.0');
  }

  /** Rejects if the repository is in a directory whose disk has less than its reserve. */
  async requireReserve(): Promise<void> {
    const { directory } = this.invocation;
    const shortage = directory === undefined ? undefined : await findShortage(directory);
    if (shortage !== undefined) throw shortageError(`cannot write to ${this.location}`, shortage);
  }

  /** Whether the repository is in a directory whose disk has less than twice its reserve. A stopped restic frees some space as it ends. */
  async isNearReserve(): Promise<boolean> {
    const { directory } = this.invocation;
    if (directory === undefined) return false;
    const { freeBytes, reserveBytes } = await readDiskSpace(directory);
    return freeBytes < 2 * reserveBytes;
  }

  /** @param like the repository whose chunker parameters to copy, so that equal data is deduplicated between both */
  async create(like?: ResticRepository): Promise<void> {
    if (like === undefined) await this.run(['init']);
    else await this.readingFrom(like).run(['init', '--copy-chunker-params']);
  }

  /** Reads only the data that this repository lacks, and skips the snapshots that it has already. */
  async copy(source: ResticRepository, snapshots: readonly string[]): Promise<void> {
    await this.despiteStaleLocks(() => this.readingFrom(source).run(['copy', '--no-lock', ...snapshots]));
  }

  /** Undefined if there is no repository. */
  async listSnapshots(tag: string): Promise<ResticSnapshot[] | undefined> {
    try {
      const { output } = await this.run(['snapshots', '--no-lock', '--json', '--tag', tag]);
      return (JSON.parse(output) as ResticSnapshot[] | null) ?? [];
    } catch (error) {
      if (error instanceof ResticError && error.failure === 'no-repository') return undefined;
      throw error;
    }
  }

  /** Saves all that the view has. */
  async saveView(view: FolderView, labels: SnapshotLabels, options: readonly string[] = []): Promise<WrittenSnapshot> {
    const args = [...backupArguments(labels), ...options, '.'];
    return parseResult(await this.despiteStaleLocks(() => this.run(args, view)));
  }

  /**
   * Saves one file with what `produce` writes. restic starts with the first chunk.
   * @returns undefined if there was none
   */
  async saveStream(
    file: string,
    labels: SnapshotLabels,
    produce: (write: WriteChunk) => Promise<void>,
  ): Promise<WrittenSnapshot | undefined> {
    let restic: ResticProcess | undefined;
    let output = Promise.resolve('');
    try {
      await produce(async (chunk) => {
        if (restic === undefined) {
          restic = startRestic([...backupArguments(labels), '--stdin', '--stdin-filename', file], this.invocation);
          output = text(restic.stdout);
        }
        const { stdin, ended } = restic;
        const failure = await new Promise((resolve) => stdin.write(chunk, resolve));
        if (failure) await ended.then(() => Promise.reject(failure as Error));
      });
    } catch (error) {
      // At the end of its input, restic would save the truncated file.
      restic?.stop();
      await restic?.ended.catch(() => undefined);
      throw error;
    }
    if (restic === undefined) return undefined;
    restic.stdin.end();
    return parseResult({ ...(await restic.ended), output: await output });
  }

  /** The content of a file, or a folder as a tar archive. */
  async *dump(snapshot: string, path: string): AsyncGenerator<Buffer> {
    const restic = startRestic(['dump', '--no-lock', snapshot, path], this.invocation);
    restic.stdin.end();
    try {
      yield* restic.stdout as AsyncIterable<Buffer>;
      await restic.ended;
    } finally {
      restic.stop();
      await restic.ended.catch(() => undefined);
    }
  }

  /** Puts these folders of a snapshot below `target`, with their whole paths. */
  async restore(snapshot: string, paths: readonly string[], target: string): Promise<void> {
    const sparse = (await this.restoresHoles()) ? ['--sparse'] : [];
    const included = paths.flatMap((path) => ['--include', path]);
    await this.run(['restore', '--no-lock', snapshot, '--target', target, ...sparse, ...included]);
  }

  /** Checks that all snapshots have their data, and reads one of `parts` shares of it. Nothing may prune meanwhile. */
  async check(part: number, parts: number): Promise<void> {
    await this.run(['check', '--no-lock', '--with-cache', '--read-data-subset', `${part}/${parts}`]);
  }

  async forget(snapshots: readonly string[]): Promise<void> {
    if (snapshots.length > 0) await this.despiteStaleLocks(() => this.run(['forget', ...snapshots]));
  }

  /** Frees the storage of data that no snapshot references any more. */
  async prune(): Promise<void> {
    const { directory } = this.invocation;
    const limit = directory === undefined ? [] : await limitRepacking(directory);
    const partialPacks = directory === undefined ? [] : await listPartialPacks(directory);
    await this.despiteStaleLocks(() => this.run(['prune', ...limit])).catch(async (error: unknown) => {
      if (!(error instanceof ResticError) || error.failure !== 'no-space') throw error;
      // A full location has no room for the packs that a prune writes anew. This only deletes those that are wholly unused.
      await this.run(['prune', '--max-repack-size', '0']);
    });
    // The prune had the exclusive lock, so whoever was writing these files before has ended.
    for (const file of partialPacks) await rm(file, { force: true });
  }

  /** Also removes the locks of processes that still run. A repository that does not exist yet has none. */
  async removeAllLocks(): Promise<void> {
    try {
      await this.run(['unlock', '--remove-all']);
    } catch (error) {
      if (!(error instanceof ResticError && error.failure === 'no-repository')) throw error;
    }
  }

  /** For the commands that open two repositories. Both must have been opened with the same settings. */
  private readingFrom({ invocation: source }: ResticRepository): ResticRepository {
    const env = {
      ...source.env,
      ...this.invocation.env,
      RESTIC_FROM_REPOSITORY: source.env['RESTIC_REPOSITORY']!,
      RESTIC_FROM_PASSWORD_FILE: source.env['RESTIC_PASSWORD_FILE']!,
    };
    const options = [...source.options, ...this.invocation.options];
    return new ResticRepository({
      ...this.invocation,
      env,
      options,
      location: `${source.location} or ${this.location}`,
    });
  }

  /** restic calls a lock stale if its process on this machine has ended, or if it has not been renewed for 30 minutes. */
  private async despiteStaleLocks<T>(attempt: () => Promise<T>): Promise<T> {
    try {
      return await attempt();
    } catch (error) {
      if (!(error instanceof ResticError && error.failure === 'locked')) throw error;
      await this.run(['unlock']);
      return attempt();
    }
  }

  private async run(args: readonly string[], view?: FolderView): Promise<{ output: string; errors?: string }> {
    const restic = startRestic(args, { ...this.invocation, view });
    restic.stdin.end();
    const [output, { errors }] = await Promise.all([text(restic.stdout), restic.ended]);
    return { output, errors };
  }
}

/** A prune writes new packs before it deletes the old ones. It may borrow half of the reserve, so that it also works on a disk that is almost full. */
async function limitRepacking(directory: string): Promise<string[]> {
  const { freeBytes, reserveBytes } = await readDiskSpace(directory);
  return ['--max-repack-size', String(Math.max(0, Math.floor(freeBytes - reserveBytes / 2)))];
}

function backupArguments({ host, tags }: SnapshotLabels): string[] {
  return ['backup', '--json', '--host', host, ...tags.flatMap((tag) => ['--tag', tag])];
}

function parseResult({ output, errors }: { output: string; errors?: string }): WrittenSnapshot {
  const summary = output
    .split('\n')
    .map(tryParseJson)
    .findLast((message) => isObject(message) && message['message_type'] === 'summary');
  if (!isObject(summary) || typeof summary['snapshot_id'] !== 'string')
    throw new ResticError('other', `restic has saved no snapshot: ${errors ?? 'it does not say why'}`);
  return { id: summary['snapshot_id'], addedBytes: Number(summary['data_added']), errors };
}
