import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dropOpenLine } from './drop-open-line';

it('removes the entries of a line that has no end yet', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'nestor-copy-'));
  const file = join(directory, 'copy');
  const time = '2026-12-23T10:00:00.000000000Z';
  const whole = `${time} stdout F one\n`;
  try {
    await dropOpenLine(file);
    for (const rest of ['', `${time} stdout P two`, `${time} stdout P two\n${time} stdout P three\n`]) {
      writeFileSync(file, whole + rest);
      await dropOpenLine(file);
      expect(readFileSync(file, 'utf8')).toBe(whole);
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});
