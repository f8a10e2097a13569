// Each pattern matches lines of the form `<subject> <kubelet or nestor>: <fact that only this node has>`.

/** By the first cell of the row in docs/reference/limits.md. */
export const documented: Readonly<Record<string, RegExp>> = {
  'cgroup of a container': /: cgroup \S+:\/PODS\/(besteffort\/|burstable\/)?podUID\/ID$/,
  '`VOLUME` of an image': /^image kubelet: (mount|file) \/v\b/,
  'a command that cannot start': /^(no-program|not-executable) .*(terminated\.(exitCode|reason)|OCI runtime create)/,
  'messages of the runtime':
    /^(invalid-image|no-command|no-profile|not-shared) .*(invalid reference format|no command specified|cannot load seccomp|not a shared mount)/,
  'event `Killing` after a failed probe': /^not-alive .*event Normal Killing/,
  'a pod that waits for a volume': /^(no-map|no-item|wrong-type) nestor: status\.podIP/,
  '`HostToContainer` on a private mount': /^not-a-slave /,
  'annotations `kubernetes.io/config.*`': /kubelet: .*kubernetes\.io\/config\.(seen|source)/,
  'messages of probes': /^(closed-port .*connection refused|unknown-port .*probe errored)/,
  '`lastState` in a finished pod': /^retried nestor: \S+lastState/,
  'capabilities with the prefix `CAP_`': /^capability-prefix \w+: CapEff/,
  'files in `/var/lib/kubelet`':
    /^host \w+: (directory \S+(_state|device-plugins|checkpoints|pod-resources|logs) |pod directory \S+UID\/(volumes |containers|resolv.conf|hostname|plugins\S+wrapped_))/,
  'network of a pod': /^network .*(mtu:|scope link)/,
  'details of crun':
    /^odd-settings \w+: env HOME=|: (mount \/(proc\/\w+|dev\/(shm|console)) |file '?\/dev\/(null|core)|file \/(v|var\/run\/secrets(\/kubernetes.io)?) drwxr-xr-[xt] 0:0|resource \S+ (10:200|5:1) )/,
  '`/var/lib/kubelet` and `/var/log/pods` on the host': /^host \w+: (below the root|log on the host)/,
  'network namespaces and the CRI socket': /^host kubelet: (network namespace|socket)/,
  'port 10250': /^paths \w+: \/metrics\/slis/,
  '`/stats/summary`':
    /^stats\/summary kubelet: .*\.(psi|io|systemContainers|runtime|(node|pods)\.memory\.(\w+Faults|availableBytes))\b/,
  '`/metrics/cadvisor`':
    /^metrics\/cadvisor kubelet: (cadvisor_|machine_(cpu_[ps]|nvm|scrape)|container_(fs_|blkio_|pressure_|cpu_load|file_desc|sockets|tasks|threads_max|ulimits|oom|memory_(failcnt|kernel|total)))/,
  '`/metrics/probes`': /^metrics\/probes kubelet: process_start_time_seconds/,
  'sizes of huge pages': /^node nestor: node\.capacity\.hugepages-1Gi 0$/,
  'Node and `/pods`':
    /^node nestor: .*(nestor\.dev\/|ResourceLimitsIgnored|PodNetworkReplaced|HostFailure)|^pods nestor: \.items\.(kind|apiVersion)/,
};

/** Differences that come from the lab: its kubelet and containerd are older than Nestor's model, and reserve nothing. */
export const incidental: readonly RegExp[] = [
  // The kubelet waits one second for its cache, which is too short in emulation. It then tries again.
  /kubelet: event Warning FailedMount .*failed to sync \w+ cache/,
  // The kubelet's volume manager can ask for a ConfigMap or Secret before the pod's worker has registered it. It then tries again.
  /kubelet: event Warning FailedMount .*object \S+ not registered$/,
  // The kubelet's volume manager can also be the first to create the pod's directory, which then gets the mode 755 instead of 750.
  /^host (kubelet: pod directory \S+\/UID drwxr-xr-x|nestor: pod directory \S+\/UID drwxr-x---) 0:0$/,
  /nestor: \S*(\.user\.linux|status\.(allocatedResources|resources))\./,
  /^node \w+: node\.(allocatable\.|nodeInfo\.(kubelet|containerRuntime)Version)/,
  /^node nestor: node\.(declaredFeatures|features|runtimeHandlers)/,
];
