import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ResticRepository } from './repository';

// The progress of restic is read from /proc.
(process.platform === 'linux' ? describe : describe.skip)('the removal of all locks', () => {
  let folder: string;

  function unlockWithError(message: string): Promise<void> {
    writeFileSync(join(folder, 'restic'), `#!/bin/sh\necho '${message}' >&2; exit 1`, { mode: 0o755 });
    return new ResticRepository({ options: [], env: {}, location: 'restic:/r', signal: undefined }).removeAllLocks();
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'nestor-restic-'));
    jest.replaceProperty(process, 'env', { ...process.env, PATH: `${folder}:${process.env['PATH']}` });
  });
  afterEach(() => {
    jest.restoreAllMocks();
    rmSync(folder, { recursive: true });
  });

  it('succeeds before the first backup has created the repository', async () => {
    const message = 'Fatal: unable to open config file: stat /r/config: no such file or directory';
    await expect(unlockWithError(message)).resolves.toBeUndefined();
  });

  it('fails with a wrong key', async () => {
    await expect(unlockWithError('Fatal: wrong password or no key found')).rejects.toMatchObject({
      failure: 'wrong-key',
    });
  });
});
