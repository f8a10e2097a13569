import { redirectKubeletPath } from './kubelet-paths';

it.each([
  ['/var/lib/kubelet/', '/node'],
  ['/var/lib//kubelet/plugins/a/csi.sock', '/node/plugins/a/csi.sock'],
  ['/var/lib/kubelet/own-data', undefined],
  ['/var/lib/kubelet/pods/../../other', undefined],
  ['/var/lib/kubelet-other/pods', undefined],
  ['/var/lib', undefined],
])('redirects %s to %s', (file, expected) => {
  expect(redirectKubeletPath({ directory: '/node', kubeletDirectory: '/var/lib/kubelet' }, file)).toBe(expected);
});
