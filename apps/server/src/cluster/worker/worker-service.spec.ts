import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dataDirectory } from '#cluster';
import { createLogger } from '#telemetry';
import { identityDirectory } from './node-process';
import { serveVolumes } from './worker-service';

describe('a new worker with backups', () => {
  const root = mkdtempSync(join(tmpdir(), 'nestor-worker-'));
  afterAll(() => rmSync(root, { recursive: true }));

  it('does not start while no server can say which volumes are bound to it', async () => {
    const directory = dataDirectory(root);
    mkdirSync(identityDirectory(root));
    for (const file of ['ca.crt', 'client.pem']) writeFileSync(join(identityDirectory(root), file), '');
    const serving = serveVolumes({
      directory,
      node: { name: 'worker', cluster: 'test', runtime: 'fake' },
      address: '127.0.0.1',
      servers: ['127.0.0.1'],
      logger: createLogger('test', { level: 'silent' }),
      signal: new AbortController().signal,
      restart: () => undefined,
    });
    await expect(serving).rejects.toThrow('no server responds on port 9345');
    expect(existsSync(directory.nodes)).toBe(false);
  });
});
