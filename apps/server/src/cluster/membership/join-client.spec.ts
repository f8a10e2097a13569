import { version } from '#cluster';
import { createCa, publicKeyPin } from '#pki';
import { type Hello } from '#servers-api/operations';
import { checkHello } from './join-client';

describe('the first response of a server', () => {
  let [pinned, other] = ['', ''];
  beforeAll(async () => {
    pinned = (await createCa('kubernetes', 0)).certificatePem;
    other = (await createCa('kubernetes', 0)).certificatePem;
  });
  const check = (hello: Partial<Hello>): string =>
    checkHello(
      { version, time: 100_000, caPem: pinned, ...hello },
      '10.0.0.11',
      publicKeyPin(pinned),
      [99_000, 109_000],
    );

  it('yields only the pinned CA', () => {
    expect(check({ caPem: `${other}\n${pinned}` })).toBe(pinned.trim());
    expect(() => check({ caPem: other })).toThrow('the CA of 10.0.0.11 is not the one in the token');
  });

  it('is refused from another version', () => {
    expect(() => check({ version: '10.0.0' })).toThrow('too old: the cluster runs 10.0.0');
    expect(() => check({ version: '0.0.9' })).toThrow("newer than the cluster's 0.0.9");
  });

  it('is refused if the clocks differ by more than the duration of the request explains', () => {
    expect(check({ time: 113_000 })).toBe(pinned.trim());
    expect(() => check({ time: 169_000 })).toThrow('is 60 s behind the clock of 10.0.0.11');
    expect(() => check({ time: 39_000 })).toThrow('is 60 s ahead of the clock of 10.0.0.11');
  });
});
