import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dataDirectory, type DataDirectory } from '#cluster';
import { RisksNotAcceptedError } from '#plans';
import { exportCluster } from './export-cluster';

let directory: DataDirectory;
let notes: string[];

beforeEach(() => {
  directory = dataDirectory(mkdtempSync(join(tmpdir(), 'nestor-export-')));
  notes = [];
  const records = join(directory.nodes, 'one', 'volume-records');
  for (const folder of [directory.pki, records]) mkdirSync(folder, { recursive: true });
  writeFileSync(directory.clusterFile, JSON.stringify({ name: 'abcd1234', plan: 0 }));
  writeFileSync(join(records, 'pvc-1'), '{}');
});
afterEach(() => rmSync(directory.root, { recursive: true }));

function save(accept?: string[]): Promise<void> {
  const request = { config: { text: '', files: {} }, runtime: 'fake', images: 'none', pause: true, accept } as const;
  return exportCluster(
    directory,
    request,
    async () => undefined,
    (note) => notes.push(note),
  );
}

it('saves no snapshot that lacks the data of a volume', async () => {
  await expect(save(['incomplete-volume:pvc-2'])).rejects.toThrow(RisksNotAcceptedError);
});

it('saves the rest if the user has accepted that for the volume', async () => {
  await save(['incomplete-volume:pvc-1']);
  expect(notes).toEqual([expect.stringContaining('lacks data of the volume pvc-1')]);
});
