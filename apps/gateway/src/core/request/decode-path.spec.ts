import { decodePath } from './decode-path';

describe('decodePath', () => {
  it.each([
    ['/api/v1/pods', '/api/v1/pods'],
    ['/a%2Fb', '/a/b'],
    ['/%E8%AE%BE', '/设'],
    ['/设%E8%AE%BE', '/设设'],
    ['/%FF', '/\ufffd'],
    ['/%00', '/\0'],
  ])('decodes %s', (path, decoded) => expect(decodePath(path)).toBe(decoded));

  it.each(['/%', '/%A', '/%GG', '/%%41'])('rejects the malformed escape in %s', (path) =>
    expect(decodePath(path)).toBeUndefined(),
  );
});
