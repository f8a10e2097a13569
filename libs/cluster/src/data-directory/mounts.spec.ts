import { mountsBelow } from '#host';
import { isMountedFrom } from './mounts';

const line = (path: string): string => `36 35 98:0 / ${path} rw,noatime master:1 - ext3 /dev/root rw`;

it('lists the mount points at and below a directory, the deepest first, and unescapes their paths', () => {
  const info = ['/', '/data', '/data/a', '/data/a/b\\040c', '/database/x'].map(line).join('\n');
  expect(mountsBelow(info, '/data')).toEqual(['/data/a/b c', '/data/a', '/data']);
});

it.each([
  ['/pods/a', '/data/v1', true],
  ['/pods/a', '/data/v', false],
  ['/pods/a', '/data/disk', false],
  ['/pods/b', '/data/disk', true],
  ['/pods/c', '/data/v1', undefined],
])('tells whether the mount %s shows a part of %s', (mountPoint, directory, expected) => {
  const mounts = ['8:1 / /', '8:2 /sub /data', '8:3 / /data/disk', '8:2 /sub/v1/x /pods/a', '8:3 /x /pods/b'];
  expect(isMountedFrom(mounts.map((mount) => `1 0 ${mount} rw\n`).join(''), mountPoint, [directory])).toBe(expected);
});
