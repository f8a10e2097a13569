import { type Clock, systemClock } from '#machinery';
import { silentLogger } from '#telemetry';
import { superviseProcess } from './supervised-process';

/** Runs a shell script. Resolves with the first `count` delays before its restarts, which it skips. */
async function delaysOf(argv: [string, ...string[]], count: number) {
  const delays: number[] = [];
  const lines: string[] = [];
  let onLast!: () => void;
  const last = new Promise<void>((resolve) => (onLast = resolve));
  const clock: Clock = {
    ...systemClock,
    monotonic: () => 0,
    setTimer: (ms, callback) => {
      if (delays.length < count && delays.push(ms) === count) onLast();
      return systemClock.setTimer(delays.length < count ? 0 : ms, callback);
    },
  };
  const command = () => ({ argv, env: process.env, hasChannel: false });
  const log = { write: (line: string) => void lines.push(line) };
  const supervised = superviseProcess({ name: 'test', command, log, clock, logger: silentLogger() });
  supervised.start();
  await last;
  await supervised.stop();
  return { delays, lines, supervised };
}

describe('a supervised process', () => {
  it('is restarted with exponential back-off, and its last words are kept', async () => {
    const { delays, lines, supervised } = await delaysOf(['sh', '-c', 'echo the port is in use >&2; exit 3'], 7);
    expect(delays).toEqual([500, 1000, 2000, 4000, 8000, 15_000, 15_000]);
    expect(lines[0]).toBe('the port is in use\n');
    expect(supervised).toMatchObject({ pid: undefined, restarts: 7, lastExit: 'exit code 3: the port is in use' });
  });

  it('is tried again if its program is missing', async () => {
    const { supervised } = await delaysOf(['/missing/program'], 2);
    expect(supervised.lastExit).toBe('spawn /missing/program ENOENT');
  });
});
