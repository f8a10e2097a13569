import { constants } from 'node:os';

/** The real-time signals as glibc, Docker and containerd number them. */
const [firstRealTime, lastRealTime] = [34, 64];
const numbers = new Map<string, number>([...Object.entries(constants.signals), ['SIGCLD', constants.signals.SIGCHLD]]);

/** The number of a signal, given as `SIGTERM`, `term`, `15` or `SIGRTMIN+3`. Undefined if there is no such signal. */
export function signalNumber(text: string): number | undefined {
  if (/^\d+$/.test(text)) return Number(text) >= 1 && Number(text) <= lastRealTime ? Number(text) : undefined;
  const name = `SIG${text.toUpperCase().replace(/^SIG/, '')}`;
  const [, end, offset = 0] = /^SIGRT(MIN|MAX)([+-]\d+)?$/.exec(name) ?? [];
  if (end === undefined) return numbers.get(name);
  const number = (end === 'MIN' ? firstRealTime : lastRealTime) + Number(offset);
  return number >= firstRealTime && number <= lastRealTime ? number : undefined;
}
