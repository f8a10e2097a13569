import * as fc from 'fast-check';
import { element, namedBits, objectIdentifier, readHeader, Tag, time } from './der';

it.each([
  [0, '0400'],
  [127, '047f'],
  [128, '048180'],
  [256, '04820100'],
  [65_536, '0483010000'],
])('writes the length %i in its shortest form', (length, header) => {
  const encoded = element(Tag.OctetString, Buffer.alloc(length));
  expect(encoded.subarray(0, encoded.length - length).toString('hex')).toBe(header);
});

it('finds the contents of an element that it has written', async () => {
  const property = fc.property(fc.uint8Array({ maxLength: 600, size: 'max' }), (bytes) => {
    const der = Buffer.concat([Buffer.of(0), element(Tag.OctetString, bytes), Buffer.of(0)]);
    const { contents, end } = readHeader(der, 1);
    expect(der.subarray(contents, end)).toEqual(Buffer.from(bytes));
  });
  await fc.assert(property);
});

it.each([
  ['2.5.29.37.0', '0604551d2500'],
  ['1.2.840.10045.4.3.2', '06082a8648ce3d040302'],
  ['2.16.840.1.113730.4.1', '06096086480186f8420401'],
])('writes the object identifier %s', (dotted, hex) => {
  expect(objectIdentifier(dotted).toString('hex')).toBe(hex);
});

it.each([
  [0b1, '03020780'],
  [0b110_0001, '03020186'],
  [0b1000_0000, '03020001'],
  [0b1_0001_0000, '0303070880'],
])('ends the named bits %i with the last one that is set', (flags, hex) => {
  expect(namedBits(flags).toString('hex')).toBe(hex);
});

it.each([
  ['2049-12-31T23:59:59.999Z', Tag.UtcTime, '491231235959Z'],
  ['2050-01-01T00:00:00.000Z', Tag.GeneralizedTime, '20500101000000Z'],
])('writes the time %s', (iso, tag, text) => {
  expect(time(Date.parse(iso))).toEqual(element(tag, Buffer.from(text)));
});
