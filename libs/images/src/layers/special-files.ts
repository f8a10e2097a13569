import fs from 'node:fs/promises';
import { runProgram } from '#host';

export interface SpecialFile {
  readonly type: 'character' | 'block' | 'fifo';
  readonly major: number;
  readonly minor: number;
}

/**
 * Creates devices, FIFOs and whiteouts with the program `mknod`, because Node has no API for them. They are created under
 * generated names in `directory`, and then renamed or linked to their path, so that no name from an image becomes an argument.
 * `directory` must be on the file system of the layer, outside of it.
 */
export class SpecialFiles {
  private count = 0;
  private whiteout: Promise<string> | undefined;

  constructor(private readonly directory: string) {}

  async make(path: Buffer, { type, major, minor }: SpecialFile): Promise<void> {
    const made = await this.mknod(type === 'fifo' ? ['p'] : [type === 'block' ? 'b' : 'c', `${major}`, `${minor}`]);
    await fs.rename(made, path);
  }

  /**
   * Creates a whiteout, a character device 0/0 (Documentation/filesystems/overlayfs.rst). Like in the kernel, all are hard links
   * to one file.
   */
  async makeWhiteout(path: Buffer): Promise<void> {
    this.whiteout ??= this.mknod(['c', '0', '0']);
    try {
      await fs.link(await this.whiteout, path);
    } catch (error) {
      // The file has the maximum number of links: create another one.
      if ((error as NodeJS.ErrnoException).code !== 'EMLINK') throw error;
      this.whiteout = this.mknod(['c', '0', '0']);
      await fs.link(await this.whiteout, path);
    }
  }

  private async mknod(what: readonly string[]): Promise<string> {
    const path = `${this.directory}/${this.count++}`;
    await runProgram('mknod', ['-m', '600', path, ...what]);
    return path;
  }
}
