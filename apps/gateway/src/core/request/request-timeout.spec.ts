import { timeoutMs } from './request-timeout';

const check = (timeout: string, verb = 'list'): number | undefined =>
  timeoutMs(new URLSearchParams({ timeout }), { verb, subresource: '' });

describe('the timeout parameter', () => {
  it.each([
    ['', undefined],
    ['0', undefined],
    ['0s', undefined],
    ['-3m', undefined],
    ['.5s', 500],
    ['3m', 60_000],
    ['1.5h2µs', 60_000],
  ])('reads %p as %p ms', (timeout, ms) => {
    expect(check(timeout)).toBe(ms);
  });

  it.each([
    ['invalid', 'invalid duration "invalid"'],
    ['-', 'invalid duration "-"'],
    ['.s', 'invalid duration ".s"'],
    ['5', 'missing unit in duration "5"'],
    ['1h5', 'missing unit in duration "1h5"'],
    ['1d', 'unknown unit "d" in duration "1d"'],
    ['1e3s', 'unknown unit "e" in duration "1e3s"'],
  ])('rejects %p with the error of Go', (timeout, error) => {
    expect(() => check(timeout)).toThrow(`invalid timeout specified in the request URL - time: ${error}`);
  });

  it('is ignored for watches', () => {
    expect(() => check('invalid', 'watch')).not.toThrow();
  });
});
