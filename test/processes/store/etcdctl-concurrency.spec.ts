/** @needs etcd */
import { etcdctl, expectSame, eventuallyWithinMinute, normalise, type Pair, startEtcdctl, startPair } from './etcdctl';

/** The first client holds the lock, the second waits for it, and the third runs a command while holding it. */
async function lockTranscript(endpoint: string): Promise<string[]> {
  const first = startEtcdctl(endpoint, ['lock', '--ttl=60', 'door']);
  await eventuallyWithinMinute(() => expect(first.output()).toMatch(/^door\/[0-9a-f]+\n/));
  const second = startEtcdctl(endpoint, ['lock', '--ttl=60', 'door']);
  await eventuallyWithinMinute(async () => {
    const { stdout } = await etcdctl(endpoint, ['get', 'door/', '--prefix', '--keys-only']);
    expect(stdout.match(/door/g)).toHaveLength(2);
  });
  expect(second.output()).toBe('');
  await first.interrupt();
  await eventuallyWithinMinute(() => expect(second.output()).toMatch(/^door\/[0-9a-f]+\n/));
  await second.interrupt();
  const third = await etcdctl(endpoint, ['lock', '--ttl=60', 'door', 'echo', 'inside']);
  return [first.output(), second.output(), third.stdout + third.stderr].map((text) => normalise(text, endpoint));
}

async function electTranscript(endpoint: string): Promise<string[]> {
  const first = startEtcdctl(endpoint, ['elect', 'chair', 'ann']);
  await eventuallyWithinMinute(() => expect(first.output()).toContain('ann'));
  const second = startEtcdctl(endpoint, ['elect', 'chair', 'bob']);
  const listener = startEtcdctl(endpoint, ['elect', '--listen', 'chair']);
  await eventuallyWithinMinute(() => expect(listener.output()).toContain('ann'));
  await first.interrupt();
  await eventuallyWithinMinute(() => expect(second.output()).toContain('bob'));
  await eventuallyWithinMinute(() => expect(listener.output()).toContain('bob'));
  await second.interrupt();
  await listener.interrupt();
  return [first, second, listener].map((each) => normalise(each.output(), endpoint));
}

describe('etcdctl lock and elect', () => {
  let pair: Pair;
  beforeAll(async () => {
    pair = await startPair();
  });
  afterAll(() => pair.stop());

  it.each([
    ['a lock', lockTranscript],
    ['an election', electTranscript],
  ])('gets the same output from this server and etcd for %s', (_what, run) => expectSame(pair, run));
});
