import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { encodeHeader, endOfArchive, packDirectory, packFile } from '#images/tar';
import { unpackFiles } from './file-archive';

const reporter = { escape: (text: string) => text, sayProblem: () => undefined };

it.each(['data/../outside', 'data/link/outside', '/outside'])('refuses to unpack %s', async (name) => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-cp-'));
  const link = encodeHeader({ path: 'data/link', type: 'symlink', linkPath: '..', mode: 0o777 });
  const archive = Readable.from([packDirectory('data'), link, ...packFile(name, Buffer.from('x')), endOfArchive]);
  await expect(unpackFiles(archive, 'data', join(directory, 'copy'), reporter)).rejects.toThrow(
    'outside the copied directory',
  );
  expect(readdirSync(directory)).toEqual(['copy']);
  rmSync(directory, { recursive: true });
});
