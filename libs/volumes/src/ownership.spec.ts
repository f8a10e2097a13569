import { type ObjectReference } from '#api';
import { areBound, boundVolumeOf } from './ownership';

const identity = { namespace: 'shop', name: 'data', uid: 'claim-1' };

it.each<[string, boolean, string | undefined, ObjectReference | undefined]>([
  ['name each other', true, 'disk', identity],
  ['are joined only by the claim', false, 'disk', undefined],
  ['are joined only by the volume', false, undefined, identity],
  ['are apart, because the claim has another volume', false, 'other', identity],
  ['are in different namespaces', false, 'disk', { ...identity, namespace: 'blog' }],
  ['share a name with an earlier claim', false, 'disk', { ...identity, uid: 'claim-0' }],
  ['are only reserved for each other', false, 'disk', { ...identity, uid: undefined }],
])('decides whether a claim and a volume that %s are bound: %s', (_, expected, volumeName, claimRef) => {
  const claim = { metadata: identity, spec: { volumeName }, status: { phase: 'Bound' } };
  const volume = { metadata: { name: 'disk' }, spec: { claimRef }, status: { phase: 'Bound' } };
  expect(areBound(claim, volume)).toBe(expected);
  expect(boundVolumeOf(claim, () => volume)).toBe(expected ? volume : undefined);
});

it('does not take two missing UIDs for equal ones', () => {
  const key = { namespace: 'shop', name: 'data' };
  const volume = { metadata: { name: 'disk' }, spec: { claimRef: key } };
  expect(areBound({ metadata: key, spec: { volumeName: 'disk' } }, volume)).toBe(false);
});
