import { type DataDirectory, hasNamespace } from '#cluster';
import { type CopyHost, type CopyRecord, followWorktree } from '#compose/engine';
import { readOptional, writeFileAtomically } from '#host';
import { errorMessage, UserError } from '#machinery';
import { withHostMutex } from '#process';
import { ChildExit, terminalReporter } from '#terminal';
import type { VolumeRequest } from '../../local';

/** Keeps the copies of Compose projects on a cluster of `nestor up`. */
export class LocalCopyHost implements CopyHost {
  constructor(private readonly directory: DataDirectory) {}

  async readRecords(): Promise<CopyRecord[]> {
    return (await this.readFile()).map((copy) => followWorktree(copy, process.cwd()));
  }

  /** A damaged file is an error, because a command would otherwise take the directory of a copy for that of the original. */
  private async readFile(): Promise<CopyRecord[]> {
    const { copiesFile } = this.directory;
    const text = await readOptional(copiesFile);
    try {
      return text === undefined ? [] : [...(JSON.parse(text) as { copies: CopyRecord[] }).copies];
    } catch (error) {
      throw new UserError(
        `${copiesFile} is damaged (${errorMessage(error)}); delete it, and run up --copy NAME again in the directory of each copy`,
      );
    }
  }

  updateRecords(change: (records: readonly CopyRecord[]) => readonly CopyRecord[]): Promise<void> {
    const { copiesFile } = this.directory;
    return withHostMutex(copiesFile, async () => {
      const copies = change(await this.readRecords());
      const text = `${JSON.stringify({ copies }, undefined, 2)}\n`;
      if (text !== (await readOptional(copiesFile))) await writeFileAtomically(copiesFile, text);
    });
  }

  exclusively(namespace: string, work: () => Promise<void>): Promise<void> {
    return withHostMutex(`${this.directory.copiesFile} ${namespace}`, work);
  }

  /** Waits for snapshots and other copies, which pause and resume the same containers. */
  copyVolumes(pairs: Parameters<CopyHost['copyVolumes']>[0]): Promise<number> {
    return withHostMutex(this.directory.restore, () => this.runOnVolumes({ copy: pairs }));
  }

  measureVolumes(names: readonly string[]): Promise<Record<string, number>> {
    return this.runOnVolumes({ measure: names });
  }

  async removeImages(names: readonly string[]): Promise<void> {
    if (names.length === 0) return;
    const { directory } = this;
    const { ClusterImages } = await import('../../local/images.js');
    const { checkedName, removeFromBuilder } = await import('#images/build');
    const images = await ClusterImages.open(directory, terminalReporter);
    if (images.runtime === 'fake') return;
    const present: string[] = [];
    for (const name of names.map(checkedName)) if (await images.inspect(name)) present.push(name);
    if (present.length > 0 && !images.isEngine && hasNamespace(directory)) await this.removeInNamespace(present);
    else if (present.length > 0)
      await images.remove(present, {
        dialog: { say: (text) => terminalReporter.say(text), confirm: async () => true },
        flags: {},
      });
    const builder = await images.findBuilder();
    for (const name of names.map(checkedName)) await removeFromBuilder(builder, name);
  }

  private async removeInNamespace(names: readonly string[]): Promise<void> {
    const { runCommandInNamespace } = await import('../../local/index.js');
    const command = ['image', 'rm', '--yes', '--data-dir', this.directory.root, '--', ...names];
    await runCommandInNamespace(this.directory, command).catch((error: unknown) => {
      throw error instanceof ChildExit ? new UserError('nestor image rm has failed') : error;
    });
  }

  private async runOnVolumes<Result>(request: VolumeRequest): Promise<Result> {
    return (await import('../../local/index.js')).requestVolumeWork<Result>(this.directory, request);
  }
}
