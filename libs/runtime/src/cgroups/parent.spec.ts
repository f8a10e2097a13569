import { cgroupOf, cgroupParentOf } from './parent';

test("names a cluster's control group in the notation of the cgroup driver", () => {
  expect(cgroupParentOf('c', 'cgroupfs')).toBe(cgroupOf('c'));
  expect(cgroupParentOf('c', 'systemd')).toBe('nestor-c.slice');
  expect(cgroupParentOf('c', 'none')).toBeUndefined();
});
