import { type ProcessName } from '#cluster';
import { silentLogger } from '#telemetry';
import { HangWatch } from './hang-watch';

/** Each letter is one check: `s` silent, `r` responding, and `n` silent with a new pid. Returns the checks that have killed it. */
async function play(checks: string): Promise<number[]> {
  let pid = 1;
  let index = 0;
  const kills: number[] = [];
  const processes = {
    listRunning: () => new Map<number, ProcessName>([[pid, 'dns']]),
    isSilent: async () => checks[index] !== 'r',
    kill: () => void kills.push(index),
  };
  const watch = new HangWatch(processes, silentLogger());
  for (; index < checks.length; index++) {
    if (checks[index] === 'n') pid++;
    await watch.check(new AbortController().signal);
  }
  return kills;
}

it.each([
  ['kills a process after four missed checks in a row', 'rssss', [4]],
  ['spares a slow process that responds now and then', 'sssrsssr', []],
  ['counts anew for the successor', 'ssssnss', [3]],
])('%s', async (_, checks, kills) => {
  expect(await play(checks)).toEqual(kills);
});
