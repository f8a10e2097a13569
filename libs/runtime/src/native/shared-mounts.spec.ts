import { findUnsharedMount } from './shared-mounts';

const mountinfo = `1 0 8:1 / / rw shared:1 - ext4 /dev/a rw
2 1 0:2 / /my\\040data rw - tmpfs none rw
3 1 0:3 / /slave rw master:2 - tmpfs none rw
4 1 0:4 / /twice rw - tmpfs none rw
5 4 0:5 / /twice rw shared:3 master:2 - tmpfs none rw
`;

it.each([
  ['/slaves', undefined],
  ['/twice/a', undefined],
  ['/my data/a', '/my data'],
  ['/slave', '/slave'],
])('finds the mount of %s if it is not shared', (file, expected) => {
  expect(findUnsharedMount(mountinfo, file)).toBe(expected);
});
