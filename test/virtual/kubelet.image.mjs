import { buildImage } from './debian-image.mjs';

const forNestor = ['libatomic1', 'nftables', 'iproute2', 'attr', 'crun'];
const forKubelet = ['containerd', 'runc', 'containernetworking-plugins', 'iptables'];

buildImage('kubelet', {
  packages: [...forNestor, ...forKubelet],
  // containerd uses crun too, because emulation makes each start of runc take seconds.
  script: 'systemctl disable containerd; ln -s /usr/bin/crun /usr/local/sbin/runc',
});
