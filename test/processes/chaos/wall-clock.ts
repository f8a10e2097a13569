import fs from 'node:fs';
import path from 'node:path';
import { fakeTimeLibrary } from '../../tools/requirements';

const SHARED_MEMORY = '/dev/shm';

/**
 * The wall clock of a process, which can be changed while it runs. libfaketime is preloaded and reads the offset from a file. The
 * monotonic clock is not affected.
 */
export class WallClock {
  private readonly file: string;

  constructor(directory: string) {
    this.file = path.join(directory, 'clock');
  }

  /** Deletes the shared memory that libfaketime leaves behind when a process is killed. */
  static removeAbandonedMemory(): void {
    for (const name of fs.readdirSync(SHARED_MEMORY)) {
      const [, pid] = /faketime_(?:shm|sem)_(\d+)$/.exec(name) ?? [];
      if (pid !== undefined && !fs.existsSync(`/proc/${pid}`))
        fs.rmSync(path.join(SHARED_MEMORY, name), { force: true });
    }
  }

  /** The environment that the process needs. */
  get env(): Record<string, string> {
    this.set(0);
    return {
      LD_PRELOAD: fakeTimeLibrary(),
      FAKETIME_TIMESTAMP_FILE: this.file,
      FAKETIME_NO_CACHE: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
    };
  }

  /** @param seconds offset from the real time */
  set(seconds: number): void {
    // Rename the file into place, because the process may read it at any time.
    fs.writeFileSync(`${this.file}.new`, `${seconds < 0 ? '' : '+'}${seconds}`);
    fs.renameSync(`${this.file}.new`, this.file);
  }
}
