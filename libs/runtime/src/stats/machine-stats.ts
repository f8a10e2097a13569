import { readFile } from 'node:fs/promises';
import { type MachineStats } from '../container-runtime';

/** CPU times in /proc are in units of 10 ms on all architectures that Node supports (`USER_HZ`, proc(5)). */
const nanosecondsPerTick = 1e7;

/** The usage of this machine. In a container too it covers the whole machine. */
export async function machineStats(now: number): Promise<MachineStats> {
  const [stat, meminfo] = await Promise.all([readFile('/proc/stat', 'utf8'), readFile('/proc/meminfo', 'utf8')]);
  return parseMachineStats(stat, meminfo, now);
}

/** Parses the contents of /proc/stat and /proc/meminfo. */
export function parseMachineStats(stat: string, meminfo: string, now: number): MachineStats {
  // Time of guests is in `user` and `nice`, too.
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] = (/^cpu +(.*)$/m.exec(stat)?.[1] ?? '')
    .split(' ')
    .map(Number);
  const kibibytes = (name: string): number =>
    1024 * Number(new RegExp(`^${name}: +(\\d+)`, 'm').exec(meminfo)?.[1] ?? 0);
  const usage = kibibytes('MemTotal') - kibibytes('MemFree');
  return {
    timestamp: now,
    startedAt: Number(/^btime (\d+)$/m.exec(stat)?.[1] ?? 0) * 1000,
    cpuNanoseconds: (user + nice + system + irq + softirq) * nanosecondsPerTick,
    memoryUsageBytes: usage,
    memoryWorkingSetBytes: Math.max(0, usage - kibibytes('Inactive\\(file\\)')),
    memoryRssBytes: kibibytes('AnonPages'),
    swapUsageBytes: kibibytes('SwapTotal') - kibibytes('SwapFree'),
    swapCapacityBytes: kibibytes('SwapTotal'),
  };
}
