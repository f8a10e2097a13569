import { seededRandom } from '#testing';
import { aescbc, aesgcm, secretbox } from './ciphers';
import { decrypt, encrypt, identity, type Provider } from './providers';

const ciphers = { aescbc, aesgcm, secretbox };
const key = Buffer.from('/registry/core/secrets/default/a', 'latin1');
const value = Buffer.from('{"kind":"Secret"}');

function provider(name: keyof typeof ciphers, ...keys: readonly [name: string, fill: number][]): Provider {
  return {
    prefix: `k8s:enc:${name}:v1:`,
    keys: keys.map(([keyName, fill]) => ({ name: keyName, cipher: ciphers[name](Buffer.alloc(32, fill)) })),
    unknownKey: 'no matching key was found for the provided AES transformer',
  };
}

describe.each(['aescbc', 'aesgcm', 'secretbox'] as const)('%s', (name) => {
  it('returns any value that it has encrypted', () => {
    const random = seededRandom(1);
    for (let length = 0; length < 200; length++) {
      const bytes = Buffer.from(Array.from({ length }, () => Math.floor(random() * 256)));
      const stored = encrypt([provider(name, ['key1', 7])], bytes, key);
      expect(
        Buffer.from(stored)
          .subarray(0, 9 + name.length + 8)
          .toString(),
      ).toBe(`k8s:enc:${name}:v1:key1:`);
      const { value: opened, isStale } = decrypt([provider(name, ['key1', 7])], stored, key);
      expect(Buffer.compare(opened, bytes)).toBe(0);
      expect(isStale).toBe(false);
    }
  });

  it('refuses a value that is damaged or was encrypted with another key', () => {
    const stored = Buffer.from(encrypt([provider(name, ['key1', 7])], value, key));
    const attempt = (found: readonly Provider[], data: Uint8Array) => () => decrypt(found, data, key);
    expect(attempt([provider(name, ['key2', 7])], stored)).toThrow(/no matching key was found/);
    expect(attempt([identity], stored)).toThrow('no matching prefix found');
    expect(attempt([provider(name, ['key1', 7])], stored.subarray(0, 30))).toThrow(/shorter than the required size/);
    // AES-CBC has no authentication, so that another key is only noticed by the padding.
    if (name !== 'aescbc')
      expect(attempt([provider(name, ['key1', 8])], stored)).toThrow(
        /message authentication failed|output array was not large enough/,
      );
  });

  it('recognises values that have to be written again', () => {
    const old = encrypt([provider(name, ['key1', 7])], value, key);
    const isStale = (found: readonly Provider[], data: Uint8Array) => decrypt(found, data, key).isStale;
    expect(isStale([provider(name, ['key2', 8], ['key1', 7])], old)).toBe(true);
    expect(isStale([identity, provider(name, ['key1', 7])], old)).toBe(true);
    expect(isStale([provider(name, ['key1', 7]), identity], value)).toBe(true);
    expect(isStale([identity, provider(name, ['key1', 7])], value)).toBe(false);
  });
});

it('finds the key among providers whose keys have the same name', () => {
  const stored = encrypt([provider('aesgcm', ['key1', 7])], value, key);
  const { value: opened, isStale } = decrypt(
    [provider('aesgcm', ['key1', 8]), provider('aesgcm', ['key1', 7])],
    stored,
    key,
  );
  expect(Buffer.from(opened).toString()).toBe(value.toString());
  expect(isStale).toBe(true);
});

it('ties values of AES-GCM to their object', () => {
  const providers = [provider('aesgcm', ['key1', 7])];
  const stored = encrypt(providers, value, key);
  const other = Buffer.from('/registry/core/secrets/default/b');
  expect(() => decrypt(providers, stored, other)).toThrow('cipher: message authentication failed');
});

describe('values that kube-apiserver has stored', () => {
  const zeros = ['key1', 0] as const;
  it.each([
    [
      'aescbc',
      'secrets/default/s1',
      'Secret',
      'azhzOmVuYzphZXNjYmM6djE6a2V5MTrb2DXaJ0MtGmtGaYX9uVJMDOVpcWfsCS3qKLSqRl/HU4i5h+E+3rWRL9O+I39WoeXsv0CfX4o+4IXJ49Eftgn0j6wE6kLW42lmItXs8fSkpfd1jt/hF73jpHv3J4u6AQs8TPrWv9zFZXZjfuprOG7OVytPbwOt2RPmAXwQ5MuqBXKwUeT+8iEFDVvwuDNdpPT5A/2UEhSqPvqwXHpv9D8Cq4OoAoKiLp99lRpM92tNvpihCp/L7IPN0aD5eYtv+8cYUSIl6D+d+5EaDphu1B7mnbk16DTj9OAmrqGfndOTAgT1utxoRIT1Edd8QHc76LE=',
    ],
    [
      'aesgcm',
      'configmaps/default/c1',
      'ConfigMap',
      'azhzOmVuYzphZXNnY206djE6a2V5MTq05aQ3BZ1zfixrUmurOTIbpCmp915kwmDnhGVG6z+eKAjeNTRHX0PSUIiRgsssYziwUJN/aMeGBclzYY1cjkog3Gqn5pX1D7cBQAbiemwShZ2tzD5D+nSD9pgXZBaxmbNYWubornWTFITiefjUSQYmWO7nWoHSum2v0FvWoe0vtWXk4W7CdMRWzXzEYShe1NeKeMsb9OrGocIgLMpg9ZZDIKrSYL7ioxt5XN2JH17mbdqhwgS7lpjJ7NfoBXqeexqyVhjgZlqJyK7lW/7tU5Gd4BigfE/Mt0L72iSdoQ==',
    ],
    [
      'secretbox',
      'serviceaccounts/default/default',
      'ServiceAccount',
      'azhzOmVuYzpzZWNyZXRib3g6djE6a2V5MToOrpSWkFNRmi0QpE0MMDg5rR9pdIMvb5iKQ+bK4pZOXVuo04M1VAV4hsudztwFjZ7DoazgAEjhvL+os9qMQ62POr9fgVLYv7YFDAen39yrEfK+RNxUjT8LD4y8rQX9lAFryL7LTYb4OWJCG2kxe+/z1zs/mL9w3oE96ZAyf6TmaOM7F0qWCETx3QcHmmd04CmP29ec',
    ],
  ] as const)('can be decrypted: %s', (name, path, kind, data) => {
    const stored = Buffer.from(data, 'base64');
    const { value: opened } = decrypt([provider(name, [...zeros])], stored, Buffer.from(`/registry/${path}`));
    expect(Buffer.from(opened).toString('latin1')).toMatch(new RegExp(`^k8s\\0.*${kind}`, 's'));
  });
});
