// What processes use, from Linux's /proc.
import { readdirSync, readFileSync } from 'node:fs';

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
  const ticks = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 15);
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return [...ticks.map((count) => count * 10), ...children.map(treeCpuMilliseconds)].reduce((sum, ms) => sum + ms);
}
