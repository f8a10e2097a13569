import { FakeClock } from '#testing';
import { type ConfiguredCluster, rollingChange } from './rolling-change';

class Servers implements ConfiguredCluster {
  readonly servers = ['a', 'b', 'c'];
  readonly restarts: string[] = [];
  readonly changing = new Set<string>();
  /** `saved`: servers with the new value in cluster.yaml. `running`: servers that have restarted with it. */
  readonly saved = new Set<string>();
  readonly running = new Set<string>();

  /** @param intolerant is not healthy with the new value. The command runs on `a`, and checks all servers through its API. */
  constructor(private readonly intolerant = '') {}

  health = async (name: string) => ({
    version: '1',
    startedAt: this.restarts.lastIndexOf(name),
    problems: this.running.has(this.intolerant) && [name, 'a'].includes(this.intolerant) ? ['no API'] : [],
  });
  storeLeader = async () => 'a';
  moveStoreLeader = async () => undefined;
  restart = async (name: string) => {
    this.restarts.push(name);
    this.running[this.saved.has(name) ? 'add' : 'delete'](name);
  };
  isChanging = async (name: string) => this.changing.has(name);
  check = async () => undefined;
  apply = async (name: string) => {
    this.changing.add(name);
    this.saved.add(name);
    return !this.running.has(name);
  };
  undo = async (name: string) => {
    this.saved.delete(name);
    return this.running.has(name);
  };
  commit = async (name: string) => void this.changing.delete(name);

  async change(): Promise<void> {
    const clock = new FakeClock();
    const { signal } = new AbortController();
    const done = rollingChange(this, { version: '1', timeoutMs: 10_000, clock, signal, say: () => undefined });
    await Promise.all([done, clock.advance(120_000)]);
  }
}

it.each([
  ['c', 'b c c b'],
  ['a', 'b c a a b c'],
])('undoes the change everywhere if %s is not healthy, and on that server first', async (name, restarts) => {
  const cluster = new Servers(name);
  await expect(cluster.change()).rejects.toThrow('The change was undone on all servers');
  expect(cluster.restarts.join(' ')).toBe(restarts);
  expect([...cluster.saved, ...cluster.running, ...cluster.changing]).toEqual([]);
});

it('starts again after a killed command, and restarts nothing once all servers have the value', async () => {
  const cluster = new Servers();
  await cluster.apply('b');
  await cluster.change();
  await cluster.change();
  expect([cluster.restarts, [...cluster.changing]]).toEqual([['b', 'c', 'a'], []]);
});
