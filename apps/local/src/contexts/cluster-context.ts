import { existsSync, unwatchFile, watchFile } from 'node:fs';
import { readFile, realpath } from 'node:fs/promises';
import { getSystemErrorMap } from 'node:util';
import { parse } from 'yaml';
import { kubeconfigPaths } from '#client';
import { commandFor, contextNameOf, type ContextReport, type DataDirectory, pathDigest } from '#cluster';
import { writeFileAtomically } from '#host';
import { UserError } from '#machinery';
import { type ClusterEntries } from './kubeconfig-document';
import { editKubeconfig, isReserved, readKubeconfigDocument } from './kubeconfig-files';

/** Certificates are renewed long before they expire. */
const WATCH_INTERVAL_MS = 10_000;

export interface ContextOptions {
  readonly mergeKubeconfig: boolean;
  readonly switchContext: boolean;
}

/** `context` is undefined if no file that kubectl reads has the context. */
export interface MergeResult {
  readonly context: ContextReport | undefined;
  readonly contextNotes: readonly string[];
}

/**
 * The context of a cluster in the user's kubeconfig. It needs only `<data directory>/kubeconfig`, and not the running cluster. A
 * kubeconfig that cannot be changed is no error: it stays as it is, and a note says why.
 */
export class ClusterContext {
  constructor(
    private readonly directory: DataDirectory,
    private readonly env: NodeJS.ProcessEnv = process.env,
  ) {}

  /** Adds or updates the context in the file that kubectl would add one to, and updates it in the files of earlier merges. */
  async merge({ mergeKubeconfig, switchContext }: ContextOptions): Promise<MergeResult> {
    if (!mergeKubeconfig) return { context: undefined, contextNotes: [] };
    const paths = kubeconfigPaths(this.env);
    const usable = await withoutReserved(paths, this.env);
    const file = usable.find(existsSync) ?? usable.at(-1);
    const notes = await this.update(file);
    if (file === undefined) return { context: undefined, contextNotes: notes };
    try {
      const entries = await this.entries();
      // An entry in this file would hide one of the same name in a later file.
      const elsewhere = await this.foreignNames(usable.filter((path) => path !== file));
      await this.remember(file);
      const context = await editKubeconfig(file, (document): ContextReport => {
        const wanted = contextNameOf(this.directory, this.env);
        document.adopt(entries, wanted);
        const taken = new Set([...elsewhere, ...document.foreignNames(entries.dataDir)]);
        let free = wanted;
        while (taken.has(free)) free = `${free}-${pathDigest(this.directory)}`;
        const name = document.set(entries, free);
        if (switchContext) document.useContext(name);
        const isFirst = (paths.find(existsSync) ?? file) === file;
        return { name, file, isCurrent: isFirst && document.currentContext === name };
      });
      return { context, contextNotes: notes };
    } catch (error) {
      const next = `Correct that and run ${commandFor(this.directory, 'up')} again, or start with --no-merge-kubeconfig`;
      return {
        context: undefined,
        contextNotes: [
          ...notes,
          `the context was not added to ${file}, which is unchanged: ${causeOf(error)}. ${next}`,
        ],
      };
    }
  }

  /** Updates the merged contexts whenever the cluster rewrites its kubeconfig, until the signal aborts. */
  follow(signal: AbortSignal, note: (text: string) => void): void {
    if (signal.aborted) return;
    const { kubeconfig } = this.directory;
    const listener = (): void => {
      this.update().then(
        (notes) => notes.forEach((text) => note(text)),
        (error: unknown) => note(`cannot update the context: ${String(error)}`),
      );
    };
    watchFile(kubeconfig, { interval: WATCH_INTERVAL_MS, persistent: false }, listener);
    signal.addEventListener('abort', () => unwatchFile(kubeconfig, listener), { once: true });
  }

  /** Removes the context from the files that kubectl reads, and from those of earlier merges. @returns the files that had it */
  async remove(): Promise<{ files: string[]; notes: string[] }> {
    const files: string[] = [];
    const remembered = await this.remembered();
    const dataDir = await this.dataDir();
    const notes: string[] = [];
    for (const file of await withoutReserved([...new Set([...remembered, ...kubeconfigPaths(this.env)])], this.env)) {
      try {
        if (await editKubeconfig(file, (document) => document.remove(dataDir))) files.push(file);
      } catch (error) {
        if (!remembered.includes(file)) continue;
        const next =
          'Correct that, and remove its entries with kubectl config delete-context, delete-cluster and delete-user';
        notes.push(`the context was not removed from ${file}, which is unchanged: ${causeOf(error)}. ${next}`);
      }
    }
    return { files, notes };
  }

  /**
   * Updates the files of earlier merges. Does not bring back a context that the user has deleted, and does not change the current one.
   * @returns notes
   */
  async update(except?: string): Promise<string[]> {
    const notes: string[] = [];
    for (const file of (await this.remembered()).filter((path) => path !== except)) {
      try {
        const entries = await this.entries();
        await editKubeconfig(file, (document) => document.update(entries));
      } catch (error) {
        const next = `Correct that and run ${commandFor(this.directory, 'up')} again`;
        notes.push(`the context was not updated in ${file}, which is unchanged: ${causeOf(error)}. ${next}`);
      }
    }
    return notes;
  }

  private async entries(): Promise<ClusterEntries> {
    const { clusters, users } = parse(await readFile(this.directory.kubeconfig, 'utf8')) as {
      clusters: [Pick<ClusterEntries, 'cluster'>];
      users: [Pick<ClusterEntries, 'user'>];
    };
    return { dataDir: await this.dataDir(), cluster: clusters[0].cluster, user: users[0].user };
  }

  /** Without links, so that each cluster has one. */
  private async dataDir(): Promise<string> {
    const { root } = this.directory;
    return existsSync(root) ? realpath(root) : root;
  }

  private async foreignNames(paths: readonly string[]): Promise<string[]> {
    const dataDir = await this.dataDir();
    const documents = await Promise.allSettled(paths.map(readKubeconfigDocument));
    // A file that cannot be read has no entries that work.
    return documents.flatMap((read) => (read.status === 'fulfilled' ? read.value.foreignNames(dataDir) : []));
  }

  /** `KUBECONFIG` may have another value when the cluster is purged. */
  private async remember(file: string): Promise<void> {
    const files = await this.remembered();
    if (files.includes(file)) return;
    await writeFileAtomically(this.directory.contextsFile, `${[...files.filter(existsSync), file].join('\n')}\n`);
  }

  private async remembered(): Promise<string[]> {
    const { contextsFile } = this.directory;
    return existsSync(contextsFile) ? (await readFile(contextsFile, 'utf8')).split('\n').filter(Boolean) : [];
  }
}

async function withoutReserved(paths: readonly string[], env: NodeJS.ProcessEnv): Promise<string[]> {
  const reserved = await Promise.all(paths.map((path) => isReserved(path, env)));
  return paths.filter((_, index) => !reserved[index]);
}

/** Rethrows errors that the user cannot fix. */
function causeOf(error: unknown): string {
  if (error instanceof UserError) return error.message;
  const { errno = 0, path } = error as NodeJS.ErrnoException;
  const [, words] = getSystemErrorMap().get(errno) ?? [];
  if (words === undefined) throw error;
  return path === undefined ? words : `${words} (${path})`;
}
