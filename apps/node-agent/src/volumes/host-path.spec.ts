import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkHostPath } from './host-path';

describe('a hostPath on a node whose agent runs in a container', () => {
  let root: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'nestor-host-'));
    mkdirSync(join(root, 'only-on-host'));
    mkdirSync(join(root, 'var'));
    symlinkSync('/only-on-host', join(root, 'var/absolute'));
    symlinkSync('../../../only-on-host', join(root, 'var/relative'));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it.each(['/only-on-host', '/var/absolute', '/var/relative'])(
    'is checked and created in %s of the host',
    async (folder) => {
      writeFileSync(join(root, 'only-on-host/file'), '');
      const hostPath = `${folder}/file`;
      expect(await checkHostPath({ path: hostPath, type: 'File' }, root)).toEqual({ hostPath, isReadOnly: false });
      await checkHostPath({ path: `${folder}/new/data` }, root);
      expect(existsSync(join(root, 'only-on-host/new/data'))).toBe(true);
    },
  );

  it('does not exist because the container has it', async () => {
    await expect(checkHostPath({ path: '/etc', type: 'Directory' }, root)).rejects.toThrow('/etc is not a directory');
  });

  it('is rejected if its links form a loop', async () => {
    symlinkSync('/loop', join(root, 'loop'));
    await expect(checkHostPath({ path: '/loop' }, root)).rejects.toThrow('too many levels of symbolic links');
  });
});
