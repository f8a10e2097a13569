import { newPersistentVolume, newReplicatedVolume } from './new-volume';
import { type CopyStatus, type ReplicatedVolume, type VolumeSpec } from './objects';
import { chooseYielding } from './retention';

const day = (n: number): string => `2030-01-0${n}T00:00:00Z`;

/** It reserves 2 bytes on the node `a`. */
function volume(name: string, spec: Partial<VolumeSpec> = {}, copy: Partial<CopyStatus> = {}): ReplicatedVolume {
  const plain = newReplicatedVolume(newPersistentVolume(name, {}, {}), { claim: `default/${name}`, primary: 'a' });
  const copies = { a: { generation: 1, primary: 'a', ...copy } };
  return { ...plain, spec: { ...plain.spec, bytes: 1, ...spec }, status: { copies } };
}

const [old, young] = [volume('old', { deletedAt: day(1) }), volume('young', { deletedAt: day(2) })];
const oldWith = (copy: Partial<CopyStatus>) => volume('old', { deletedAt: day(1) }, copy);

it.each<[string, ReplicatedVolume[], number, string[] | undefined]>([
  ['nothing while there is room', [old], 2, []],
  ['the oldest first', [young, old], 2, ['old']],
  ['as many as needed', [young, old], 4, ['old', 'young']],
  ['nothing if all are not enough', [old, volume('live')], 4, undefined],
  ['nothing more while nodes are deleting', [volume('old', { isDeleted: true }), young], 2, []],
  ['no volume with a VolumeSnapshot', [oldWith({ named: { 'snapshot-1': 's' } }), young], 2, ['young']],
  ['no source of a clone', [old, volume('clone', { source: { volume: 'old' } })], 2, undefined],
  [
    'no volume that a recovery has put in doubt',
    [volume('old', { deletedAt: day(1), awaitsPrimary: true }), young],
    2,
    ['young'],
  ],
])('chooseYielding takes %s', (_, all, needed, expected) => {
  const pool = { metadata: { name: 'a' }, status: { allocatableBytes: 4, unknownVolumes: [] } };
  expect(chooseYielding(pool, needed, all)?.map(({ metadata }) => metadata.name)).toEqual(expected);
});
