// What processes use, from Linux's /proc.
import { readdirSync, readFileSync } from 'node:fs';

export function withChildren(pid) {
  return [pid, ...readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean)];
}

export function residentMegabytes(pids) {
  const sizes = pids.map((pid) => /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]);
  return sizes.reduce((sum, size) => sum + Number(size) / 1024, 0);
}

/** Of all threads. `schedstat` counts nanoseconds, and `stat` only hundredths of a second. */
export function cpuMilliseconds(pids) {
  const threads = pids.flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`));
  return threads.reduce((sum, thread) => sum + Number.parseInt(readFileSync(`${thread}/schedstat`, 'utf8')) / 1e6, 0);
}

/** To sockets and files. */
export function bytesWritten(pid) {
  return Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))[1]);
}

/** Of a process and its descendants, including those that have ended. The resolution is 10 ms. */
export function treeCpuMilliseconds(pid) {
  const [, ...children] = withChildren(pid);
  return children.reduce((sum, child) => sum + treeCpuMilliseconds(child), reapedCpuMilliseconds(pid));
}

/** Of a process and those of its descendants that have ended. The resolution is 10 ms. */
export function reapedCpuMilliseconds(pid) {
  const ticks = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 15);
  return ticks.reduce((sum, count) => sum + count * 10, 0);
}

/** Of all processes that have run in the control group of this one. */
export function cgroupCpuMilliseconds(pid) {
  const groups = readFileSync(`/proc/${pid}/cgroup`, 'utf8');
  const v1 = /\bcpuacct\b[^:]*:(.*)/.exec(groups)?.[1];
  if (v1 !== undefined) return readFileSync(`/sys/fs/cgroup/cpuacct${v1}/cpuacct.usage`, 'utf8') / 1e6;
  const statistics = readFileSync(`/sys/fs/cgroup${/^0::(.*)/m.exec(groups)[1]}/cpu.stat`, 'utf8');
  return /^usage_usec (\d+)/m.exec(statistics)[1] / 1e3;
}
