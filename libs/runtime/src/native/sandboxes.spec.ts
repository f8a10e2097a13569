import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Layout } from './layout';
import { preparePause } from './sandboxes';

const directory = mkdtempSync(path.join(tmpdir(), 'nestor-pause-'));
afterAll(() => rmSync(directory, { recursive: true }));

it('replaces a pause program that a power failure has emptied, and leaves an intact one alone', async () => {
  const layout = new Layout(directory);
  const program = path.join(layout.pause, 'pause');
  await preparePause(layout);
  const [code, { mtimeMs }] = [readFileSync(program), statSync(program)];
  await preparePause(layout);
  expect(statSync(program).mtimeMs).toBe(mtimeMs);
  truncateSync(program);
  await preparePause(layout);
  expect(readFileSync(program)).toEqual(code);
});
