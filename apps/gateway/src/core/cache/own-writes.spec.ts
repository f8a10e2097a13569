import { type KubernetesObject } from '#machinery';
import { OwnWrites } from './own-writes';
import { decodeStored, encodeForStore } from './versioned-object';

const key = '/registry/core/configmaps/default/a';
const configMap = (more: object): KubernetesObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'a', resourceVersion: '1', labels: { a: 'b' } },
  ...more,
});
const event = (value: Uint8Array) => ({ key, value, modRevision: 7, createRevision: 7, version: 1, lease: 0n });

describe('OwnWrites', () => {
  it('finds the same object that decoding the event would return', () => {
    const writes = new OwnWrites();
    const object = configMap({ data: { größe: 'ü', n: 2n ** 60n } });
    const value = encodeForStore(object);
    writes.begin(key, object, value);
    const found = writes.find(event(value));
    expect(found).toEqual(decodeStored(key, value, 7));
    expect(found?.encode('', '').toString()).toBe(decodeStored(key, value, 7).encode('', '').toString());
    expect(Object.isFrozen((found!.object as { data?: object }).data)).toBe(true);
  });

  it.each([
    ['an absent field', { data: undefined }],
    ['a number that JSON rounds', { data: { n: 1e300 } }],
    ['an integer that is stored as a double', { data: { n: 10n ** 20n + 1n } }],
    ['a bigint that is decoded as a number', { data: { n: 1n } }],
  ])('leaves an object with %s to the decoder', (_what, more) => {
    const writes = new OwnWrites();
    const object = configMap(more);
    const value = encodeForStore(object);
    writes.begin(key, object, value);
    expect(writes.find(event(value))).toBeUndefined();
  });

  it('ignores events of other writers, and of writes that have ended', () => {
    const writes = new OwnWrites();
    const object = configMap({ data: { a: 'b' } });
    const value = encodeForStore(object);
    const end = writes.begin(key, object, value);
    expect(writes.find(event(encodeForStore(configMap({ data: { a: 'c' } }))))).toBeUndefined();
    end();
    expect(writes.find(event(value))).toBeUndefined();
  });
});
