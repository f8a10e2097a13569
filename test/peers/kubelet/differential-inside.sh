# Prints what a container sees, one fact in each line.
show() { sed "s|^|$1 |"; }
exec 2>&1
# With crun, containerd's AppArmor profile may keep the shell's children from reading /proc/$$, so they inherit these files.
exec 3</proc/self/environ 4<&0 5>&1
tr '\0' '\n' <&3 | show env
echo "process $(id) in $(pwd) on $(hostname)"
grep -E '^(Umask|Groups|SigIgn|Cap|NoNewPrivs|Seccomp:)' /proc/self/status | show status
show limit </proc/self/limits
show oom_score_adj </proc/self/oom_score_adj
for descriptor in 0 1; do readlink /proc/self/fd/$((descriptor + 4)) | tr -d 0-9 | show "descriptor $descriptor"; done
(: >/dev/stdout) && echo 'may open /dev/stdout'
awk '{ for (i = 7; $i != "-"; i++) { sub(/:.*/, "", $i); $6 = $6 "," $i }; print $5, $6, $(i + 1) }' /proc/self/mountinfo | show mount
stat -c '%N %A %u:%g %t,%T' / . /dev /dev/* /etc/* | show file
for directory in /v /var/run/secrets; do
  [ ! -d $directory ] || find $directory -exec stat -c '%N %A %u:%g' {} + | show file
done
df -k /dev/shm /v/memory 2>/dev/null | awk '{ print $6, $2 }' | show size
for file in /etc/hosts /etc/hostname /etc/resolv.conf /v/about/*; do [ ! -f $file ] || grep . $file | show $file; done
grep -E ':(memory|cpu|pids):' /proc/self/cgroup | show cgroup
cd /sys/fs/cgroup
[ ! -e cgroup.controllers ] || show cgroup </proc/self/cgroup
grep -s . cpu/cpu.shares cpu/cpu.cfs_quota_us memory/memory.limit_in_bytes memory/memory.memsw.limit_in_bytes pids/pids.max \
  devices/devices.list cpu.weight cpu.max memory.max memory.swap.max memory.oom.group pids.max | show resource
cd /proc/sys
grep . net/ipv4/ip_unprivileged_port_start net/ipv4/ping_group_range net/ipv4/ip_local_port_range kernel/shm_rmid_forced | show sysctl
