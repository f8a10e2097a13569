# Prints what a privileged DaemonSet sees of the pod with the UID $1. The host's root directory is /host.
show() { sed "s|^|$1 |"; }
list() { find "$@" -exec stat -c '%N %A %u:%g' {} +; }
exec 2>&1
list /var/log/pods/*_$1 /var/log/containers/observed_* | show log
cut -d' ' -f2- /var/log/containers/observed_* | awk '{ print $1, $2, length($3) }' | show entry
ls /var/log/pods/*_chatty_*/main | show rotated
ls /host/var/log/containers/observed_* 2>/dev/null | show 'log on the host'
list /var/lib/kubelet/ -maxdepth 1 | show directory
list /var/lib/kubelet/pods/$1 | show 'pod directory'
ls -d /host/var/lib/kubelet/pods/$1 2>/dev/null | show 'below the root'
awk -v uid=$1 '$2 ~ "^/var/lib/kubelet/pods/" uid { print $2, $3 }' /proc/mounts | show mount
for group in $(find /host/sys/fs/cgroup -maxdepth 5 -name "pod$1" 2>/dev/null); do
  (cd $group && grep -s . cpu.shares cpu.cfs_quota_us memory.limit_in_bytes cpu.weight cpu.max memory.max) | show 'pod cgroup'
done
ls /host/run/netns 2>/dev/null | cut -c1-4 | show 'network namespace'
ls /host/run/containerd/containerd.sock 2>/dev/null | show socket
mkdir /var/lib/kubelet/plugins/test && mount -t tmpfs driver /var/lib/kubelet/plugins/test
grep -q ^driver /proc/1/mounts && echo 'a Bidirectional mount reaches the host'
umount /var/lib/kubelet/plugins/test
