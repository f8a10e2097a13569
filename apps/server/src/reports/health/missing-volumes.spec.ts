import { type ObjectClient } from '#client';
import { maxReportedRecords } from '#volumes';
import { confirmMissingVolumes, listMissingVolumes } from './missing-volumes';

const volume = { name: 'pvc-1', node: 'a', claim: 'shop/data', path: '', isBound: true };
const failure = { metadata: { namespace: 'shop' }, message: 'the directory /x of volume pvc-1 is missing: restore it' };
const facts = { readyNodes: ['a'], localRecords: { a: {} } };

it.each([
  ['that a pod cannot mount', [failure], facts, [volume]],
  ['that no pod has used yet', [], facts, []],
  ['that has been mounted since the failure', [failure], { ...facts, localRecords: { a: { 'pvc-1': {} } } }, []],
  ['on a node that is down', [failure], { ...facts, readyNodes: [] }, []],
  ['that only another namespace reports', [{ ...failure, metadata: { namespace: 'blog' } }], facts, []],
])('judges a local volume %s', async (_, items, known, expected) => {
  const client = { list: () => Promise.resolve({ items }) } as unknown as ObjectClient;
  expect(await listMissingVolumes(client, [volume], known)).toEqual(expected);
});

it('reports a used volume without a record, although no pod waits for it', async () => {
  const client = { list: () => Promise.resolve({ items: [] }) } as unknown as ObjectClient;
  const used = { ...volume, wasUsed: true };
  expect(await listMissingVolumes(client, [used], facts)).toEqual([used]);
});

it.each([
  ['does not report a used volume', [], false],
  ['reports a volume that a pod cannot mount', [failure], true],
])('%s if its node has reached the limit of records', async (_, items, isReported) => {
  const client = { list: () => Promise.resolve({ items }) } as unknown as ObjectClient;
  const used = { ...volume, wasUsed: true };
  const records = Object.fromEntries(Array.from({ length: maxReportedRecords }, (_, index) => [`other-${index}`, {}]));
  const missing = await listMissingVolumes(client, [used], { ...facts, localRecords: { a: records } });
  expect(missing).toEqual(isReported ? [used] : []);
});

it.each([
  ['has just received the volume', ['pvc-1'], []],
  ['has only other volumes', ['pvc-2'], [volume]],
  ['does not respond', undefined, [volume]],
])('asks a machine that %s', async (_, directories, expected) => {
  expect(await confirmMissingVolumes([volume], () => Promise.resolve(directories))).toEqual(expected);
});
