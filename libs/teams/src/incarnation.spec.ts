import { type KubernetesObject } from '#machinery';
import { belongsTo, continueIncarnation, incarnationOf, restoredFromAnnotation } from './incarnation';

function namespace(uid: string, createdAt: number, mark?: string): KubernetesObject {
  const annotations = mark === undefined ? undefined : { [restoredFromAnnotation]: mark };
  return { metadata: { name: 'staging', uid, creationTimestamp: new Date(createdAt).toISOString(), annotations } };
}

function restore(saved: KubernetesObject, savedAt: number, uid: string, createdAt: number): KubernetesObject {
  return namespace(uid, createdAt, continueIncarnation(namespace(uid, createdAt), saved, savedAt));
}

const shop = namespace('shop', 1000);
const restored = restore(shop, 2000, 'restored', 9000);

it.each([
  ['its own UID, whatever the clock said', { namespaceUid: 'restored', time: 0 }, true],
  ['the UID that it was restored from, also after the backup', { namespaceUid: 'shop', time: 3000 }, true],
  ['another UID, whatever the clock said', { namespaceUid: 'blog', time: 9500 }, false],
  ['no UID, from before the first creation', { time: 999 }, false],
  ['no UID, from before the backup', { time: 1500 }, true],
  ['no UID, from between the backup and the restore', { namespaceUid: null, time: 5000 }, false],
  ['no UID, from after the restore', { time: 9000 }, true],
])('decides whether a restored namespace owns a record with %s', (_, origin, isOwn) => {
  expect(belongsTo(incarnationOf(restored), origin)).toBe(isOwn);
});

it('gives nothing to a namespace that does not exist', () => {
  expect(belongsTo(incarnationOf(undefined), { time: 1 })).toBe(false);
});

it('keeps the past through repeated restores, up to a limit', () => {
  let current = shop;
  for (let round = 1; round <= 30; round++)
    current = restore(current, round * 2000, `uid-${round}`, round * 2000 + 1000);
  const uids = incarnationOf(current).map(({ uid }) => uid);
  expect(uids).toEqual(Array.from({ length: 21 }, (_, index) => `uid-${30 - index}`));
});

it('keeps the later end when an older backup is restored into the same namespace', () => {
  expect(continueIncarnation(restored, shop, 1500)).toBe(restored.metadata?.annotations?.[restoredFromAnnotation]);
});

it.each([
  ['was copied from another Namespace', restored.metadata?.annotations?.[restoredFromAnnotation]],
  ['is no JSON', '{'],
  ['has no end', '{"uid":"blog","earlier":[{"uid":"shop","from":0,"until":1e999}]}'],
])('inherits nothing from an annotation that %s', (_, mark) => {
  expect(incarnationOf(namespace('blog', 5000, mark))).toEqual([{ uid: 'blog', from: 5000, until: Infinity }]);
});
