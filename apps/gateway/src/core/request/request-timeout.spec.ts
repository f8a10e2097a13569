import { checkTimeout } from './request-timeout';

const check = (timeout: string, verb = 'list'): void =>
  checkTimeout(new URLSearchParams({ timeout }), { verb, subresource: '' });

describe('the timeout parameter', () => {
  it.each(['', '0', '0s', '3m', '-3m', '1.5h2µs', '.5s'])('accepts %p', (timeout) => {
    expect(() => check(timeout)).not.toThrow();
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
