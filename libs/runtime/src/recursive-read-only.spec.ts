import { engineSupportsRecursiveReadOnly, supportsRecursiveReadOnly } from './recursive-read-only';

test.each([
  ['runc', '1.1.5+ds1', '6.1.0-18-amd64', true],
  ['runc', '1.0.3', '6.1.0', false],
  ['crun', '1.14', '5.12', true],
  ['crun', '1.14', '5.4.0', false],
  ['crun', '', '6.1.0', false],
  ['youki', '9.0', '6.1.0', false],
])('%s %s on Linux %s supports recursive read-only mounts: %s', (name, version, kernel, expected) => {
  expect(supportsRecursiveReadOnly(name, version, kernel)).toBe(expected);
});

test.each([
  ['1.44', 'runc', '6.1.0', true],
  ['1.41', 'runc', '6.1.0', false],
  ['1.47', 'runsc', '6.1.0', false],
  ['1.47', 'runc', '5.10.0', false],
])('an engine with API %s and %s on Linux %s supports them: %s', (api, name, kernel, expected) => {
  expect(engineSupportsRecursiveReadOnly(api, name, kernel)).toBe(expected);
});
