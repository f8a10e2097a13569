import { mkdtempSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { volumeDirectory, volumesOfNode, writeData } from './volume-data';

const pods = mkdtempSync(path.join(tmpdir(), 'nestor-csi-'));
afterAll(() => rmSync(pods, { recursive: true }));

it('lists the other volumes of a node after a power failure has emptied the record of one', async () => {
  const data = { driverName: 'disks', volumeHandle: 'one', volumeLifecycleMode: 'Persistent' } as const;
  const [intact, emptied] = ['a', 'b'].map((pod) => volumeDirectory(path.join(pods, pod), 'data'));
  await writeData(intact!, data);
  await writeData(emptied!, data);
  truncateSync(path.join(emptied!, 'vol_data.json'));
  expect(await volumesOfNode(pods)).toEqual([data]);
});
