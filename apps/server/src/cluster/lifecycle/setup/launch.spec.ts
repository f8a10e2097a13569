import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverDirectory } from '#cluster';
import { resumeServer } from './launch';

const directory = serverDirectory(mkdtempSync(join(tmpdir(), 'nestor-server-')));
const dialog = { say: jest.fn(), note: jest.fn(), confirm: jest.fn() };
afterAll(() => rmSync(directory.root, { recursive: true }));

it.each([
  [{ address: '10.0.0.2' }, 'has the server a at 10.0.0.1'],
  [{ nodeName: 'b' }, 'has the server a at 10.0.0.1'],
  [{ runtime: 'docker' }, 'with the runtime native'],
])('refuses to resume a server with %j', async (flags, message) => {
  mkdirSync(directory.server, { recursive: true });
  writeFileSync(directory.serverFile, JSON.stringify({ name: 'a', address: '10.0.0.1', runtime: 'native' }));
  await expect(resumeServer(dialog, directory, { ...flags, foreground: true }, AbortSignal.abort())).rejects.toThrow(
    message,
  );
});
