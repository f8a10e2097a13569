/** @needs etcd */
import {
  etcdctl,
  expectSame,
  eventuallyWithinMinute,
  normalise,
  type Pair,
  startEtcdctl,
  startPair,
  type Step,
  transcript,
} from './etcdctl';

const step = (line: string): Step => ({ args: line.split(' ') });
/** Replaces addresses, and removes the padding of tables, whose width depends on addresses and ids. */
const withoutAddresses = (text: string): string =>
  text
    .replace(/http:\/\/127\.0\.0\.1:\d+/g, '<url>')
    .replace(/127\.0\.0\.1:\d+/g, '<address>')
    .replace(/-{2,}/g, '--')
    .replace(/ {2,}/g, ' ')
    // Lists are ordered by member id, which is random.
    .replace(/(?<=ETCD_INITIAL_CLUSTER=").*(?=")/, (list) => list.split(',').sort().join())
    .replace(/(?:^<id>, .*\n)+/m, (list) => list.split('\n').sort().join('\n'));

/** Adds a learner that never starts, updates it, and removes it. */
async function members(endpoint: string): Promise<string[]> {
  const transcripts: string[] = [];
  const run = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await etcdctl(endpoint, line.split(' '));
    transcripts.push(withoutAddresses(normalise(`$ ${line}\n${stdout}${stderr}exit ${code}`, endpoint)));
    return stdout;
  };
  // A new member publishes its addresses in the background.
  await eventuallyWithinMinute(async () => {
    const { stdout } = await etcdctl(endpoint, ['member', 'list', '-w', 'fields']);
    expect(stdout).toContain('PeerURL');
  });
  for (const format of ['fields', 'json', 'table']) await run(`member list -w ${format}`);
  const added = await run('member add learner --learner --peer-urls=http://127.0.0.1:1');
  const id = /Member\s+([0-9a-f]+) added/.exec(added)?.[1] ?? '';
  for (const line of [
    'member list',
    'member add again --learner --peer-urls=http://127.0.0.1:1,http://127.0.0.1:4',
    'member add nowhere --learner --peer-urls=nonsense',
    `member promote ${id}`,
    `member update ${id} --peer-urls=http://127.0.0.1:2`,
    `member update ${id} --peer-urls=nonsense`,
    `member remove ${id}`,
    `member remove ${id}`,
    `member promote ${id}`,
    `member update ${id} --peer-urls=http://127.0.0.1:3`,
    'member list',
    'endpoint health --cluster',
    'endpoint status --cluster -w fields',
    'endpoint hashkv --cluster',
    'defrag --cluster',
  ])
    await run(line);
  return transcripts
    .map((text) => text.replaceAll(id, '<id>'))
    .map((text) =>
      /endpoint (status|hashkv)/.test(text) ? text.replace(/[\d.]+ [kM]?B|\d+\.\d+\.\d+|\d+|<id>/g, '<number>') : text,
    );
}

describe('etcdctl member commands', () => {
  let pair: Pair;
  beforeAll(async () => {
    pair = await startPair({ isMember: true });
  });
  afterAll(() => pair.stop());

  it('gets the same output from this server and etcd', () => expectSame(pair, members));

  it.each([
    ['to another prefix', ['--prefix', 'src/', '--dest-prefix', 'dst/'], 'dst/a'],
    ['to no prefix', ['--prefix', 'src/', '--no-dest-prefix'], 'a'],
  ])('mirrors %s, including deletions', async (_where, flags, targetKey) => {
    for (const [from, to] of [
      [pair.ours, pair.theirs],
      [pair.theirs, pair.ours],
    ] as const) {
      await etcdctl(from, ['put', 'src/a', 'before']);
      const mirror = startEtcdctl(from, ['make-mirror', to, ...flags]);
      try {
        const value = async (): Promise<string> => (await etcdctl(to, ['get', targetKey, '--print-value-only'])).stdout;
        await eventuallyWithinMinute(async () => expect(await value()).toBe('before\n'));
        await etcdctl(from, ['del', 'src/a']);
        await eventuallyWithinMinute(async () => expect(await value()).toBe(''));
      } finally {
        await mirror.interrupt();
      }
    }
    await transcript(pair.ours, [step('del src/ --prefix')]);
  });
});
