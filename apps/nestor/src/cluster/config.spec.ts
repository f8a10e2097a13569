import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { dataDirectory, serverDirectory } from '#cluster';
import { printConfig } from './config';

let dataDir: string;

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'nestor-config-'));
});

afterEach(() => {
  jest.restoreAllMocks();
  rmSync(dataDir, { recursive: true });
});

it('notes that a key of servers has no effect, except on a server', async () => {
  jest.spyOn(console, 'log').mockImplementation();
  const notes = jest.spyOn(console, 'error').mockImplementation();
  writeFileSync(dataDirectory(dataDir).configFile, 'firewall: true\n');
  await printConfig({ dataDir });
  expect(notes.mock.calls.join()).toContain('firewall has no effect without nestor server');

  notes.mockClear();
  const { serverFile } = serverDirectory(dataDir);
  mkdirSync(dirname(serverFile), { recursive: true });
  writeFileSync(serverFile, '{}');
  await printConfig({ dataDir });
  expect(notes.mock.calls.join()).not.toContain('has no effect');
});
