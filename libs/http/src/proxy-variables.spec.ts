import { proxyFor } from './proxy-variables';

test.each([
  ['*', 'https://r.example', false],
  ['example.com', 'https://example.com', false],
  ['other, Example.com', 'https://r.example.com:5000', false],
  ['example.com', 'https://badexample.com', true],
  ['.example.com', 'https://example.com', true],
  ['*.example.com', 'https://r.example.com', false],
  ['example.com:443', 'https://example.com', false],
  ['example.com:443', 'https://example.com:5000', true],
  ['10.0.0.0/8', 'https://10.1.2.3:5000', false],
  ['10.0.0.0/8', 'https://11.1.2.3', true],
  ['2.3', 'https://10.1.2.3', true],
  ['fd00:0::1', 'https://[fd00::1]', false],
  ['[fd00::1]:5000', 'https://[fd00::1]', true],
  ['', 'https://localhost:5000', false],
  [',', 'https://r.example', true],
])('with NO_PROXY=%s, %s uses the proxy: %s', (exceptions, url, isUsed) => {
  const proxy = proxyFor(new URL(url), { HTTPS_PROXY: 'proxy.example:3128', no_proxy: exceptions });
  expect(proxy?.origin).toBe(isUsed ? 'http://proxy.example:3128' : undefined);
});

test('each scheme has its own variable, first in upper case', () => {
  const env = { HTTP_PROXY: 'http://upper', http_proxy: 'http://lower' };
  expect(proxyFor(new URL('http://r.example'), env)?.host).toBe('upper');
  expect(proxyFor(new URL('https://r.example'), env)).toBeUndefined();
});

test('refuses another kind of proxy without showing its password', () => {
  expect(() => proxyFor(new URL('https://r.example'), { HTTPS_PROXY: 'ftp://me:secret@proxy' })).toThrow(
    /^HTTPS_PROXY must be the URL of an HTTP or HTTPS proxy, like [^@]*$/,
  );
});
