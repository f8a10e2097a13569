import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { status } from './status';

const dataDir = mkdtempSync(join(tmpdir(), 'nestor-status-'));
afterAll(() => rmSync(dataDir, { recursive: true }));

it('advises a start in the background if no cluster is running', async () => {
  await expect(status({ dataDir, isRemote: false })).rejects.toThrow(
    `start it with: nestor up --detach --data-dir ${dataDir}`,
  );
});
