import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { type Writable } from 'node:stream';
import { settle } from '#testing';
import { copyLog } from './copy-log';

const line = '2026-01-01T00:00:01.000000000Z one\n';

describe('the copy of a log', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(path.join(tmpdir(), 'nestor-copy-'));
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  /** Copies the log of a container that writes one line after the directory is gone. */
  const copy = (signal: AbortSignal, afterWrite: (stop?: AbortSignal) => Promise<void>): Promise<void> => {
    const logs = (_id: string, _options: object, stdout: Writable, _stderr?: Writable, stop?: AbortSignal) => {
      rmSync(directory, { recursive: true });
      stdout.write(line);
      return afterWrite(stop);
    };
    return copyLog({ logs }, 'c1', path.join(directory, '0.log'), signal);
  };

  it('ignores a write that fails after it was stopped', async () => {
    const stop = new AbortController();
    const copied = copy(stop.signal, () => {
      stop.abort();
      return Promise.resolve();
    });
    await expect(copied).resolves.toBeUndefined();
    // An unhandled stream error would fail the test.
    for (let turn = 0; turn < 5; turn++) await settle();
  });

  it('stops reading the log of a running container if a write fails', async () => {
    let reading: AbortSignal | undefined;
    const endless = (stop?: AbortSignal): Promise<void> => {
      reading = stop;
      return new Promise(() => undefined);
    };
    await expect(copy(new AbortController().signal, endless)).rejects.toThrow('ENOENT');
    expect(reading?.aborted).toBe(true);
  });
});
