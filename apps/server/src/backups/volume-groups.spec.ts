import { type Pod } from '#api';
import { HookBudget } from './hook-budget';
import { hookOf, type HookPhase } from './hooks';
import { NamespaceMessages } from './namespace-messages';
import { betweenHooks, groupVolumes } from './volume-groups';

function pod(name: string, hooks: Record<string, string> = {}, claims: string[] = []): Pod {
  const annotations = Object.entries(hooks).map(([key, value]) => [
    key.replace(/[\w-]+$/, 'hook.backup.velero.io/$&'),
    value,
  ]);
  return {
    metadata: { namespace: 'n', name, annotations: Object.fromEntries(annotations) as Record<string, string> },
    spec: {
      containers: [{ name: 'first' }, { name: 'second' }],
      volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
    },
  };
}

async function run(pods: Pod[], copy = (): Promise<void> => Promise.resolve()) {
  const calls: string[] = [];
  const [problems, notes] = [new NamespaceMessages(), new NamespaceMessages()];
  const isCopied = await betweenHooks(
    pods,
    async (_, { command: [program = ''] }) => {
      calls.push(program);
      if (program === 'fail') throw new Error('exit code 1');
      if (program === 'shout') throw new Error('\x1b[31m\n'.repeat(10_000));
    },
    { problems, notes },
    () => (calls.push('copy'), copy()),
  ).catch((error: Error) => error.message);
  return { calls, problems: problems.lines(), notes: notes.lines(), isCopied };
}

it.each([
  [
    { 'pre.command': '["a", "b c"]' },
    { command: ['a', 'b c'], container: 'first', onError: 'Fail', timeoutMs: 30_000 },
  ],
  [{ 'pre.command': 'a b' }, { command: ['a b'] }],
  [{ 'pre.command': '[ -e x ]' }, { command: ['[ -e x ]'] }],
  [
    { command: 'old', container: 'second', timeout: '1m30s' },
    { command: ['old'], container: 'second', timeoutMs: 90_000 },
  ],
  [
    { command: 'old', 'on-error': 'Continue', 'pre.command': 'new' },
    { command: ['new'], onError: 'Fail' },
  ],
])('reads the pre hook %j as Velero does', (annotations, hook) => {
  expect(hookOf(pod('a', annotations), 'pre', jest.fn())).toMatchObject(hook);
});

it('copies the volumes of a pod, and of the pods that share one, together', () => {
  const volumes = ['x', 'y', 'z', 'unused'].map((name) => ({ name, claim: `n/${name}` }));
  const [a, b, c] = [pod('a', {}, ['x', 'y']), pod('b', {}, ['y', 'z']), pod('c')];
  expect(groupVolumes(volumes, [a, b, c])).toEqual([
    { volumes: ['unused'], pods: [] },
    { volumes: ['z', 'x', 'y'], pods: [a, b] },
    { volumes: [], pods: [c] },
  ]);
});

it('copies nothing after a failed pre hook, and still runs the post hooks', async () => {
  const pods = [pod('a', { 'pre.command': 'lock', 'post.command': 'unlock' }), pod('b', { 'pre.command': 'fail' })];
  expect(await run(pods)).toMatchObject({
    calls: ['lock', 'fail', 'unlock'],
    problems: ['namespace n: the pre hook of pod n/b failed: exit code 1'],
    isCopied: false,
  });
});

it('only notes an invalid timeout, and the failure of a hook that may continue', async () => {
  const result = await run([pod('a', { 'pre.command': 'fail', 'pre.on-error': 'Continue', 'pre.timeout': '5' })]);
  expect(result).toMatchObject({ problems: [], isCopied: true });
  expect(result.notes).toEqual([expect.stringContaining('timeout is ignored'), expect.stringContaining('failed')]);
});

it('runs the post hook after a failed copy', async () => {
  const result = await run([pod('a', { 'post.command': 'unlock' })], () => Promise.reject(new Error('disk full')));
  expect(result).toMatchObject({ calls: ['copy', 'unlock'], isCopied: 'disk full' });
});

it('reports the output of many failing hooks as a few short lines of text', async () => {
  const { problems } = await run(
    Array.from({ length: 50 }, (_, index) => pod(`p${index}`, { 'post.command': 'shout' })),
  );
  expect(problems).toHaveLength(6);
  for (const problem of problems) expect(problem).toMatch(/^namespace n: [ -~]{1,600}$/);
});

it('stops the slow hooks of a namespace, and leaves time for its post hooks and for other namespaces', async () => {
  let now = 0;
  const budget = new HookBudget({ monotonic: () => now });
  const hook = hookOf(pod('a', { command: 'hang', timeout: '20m' }), 'pre', jest.fn())!;
  const minutes = async (namespace: string, phase: HookPhase): Promise<number> => {
    const start = now;
    await budget.spend(namespace, phase, hook, async ({ timeoutMs }) => void (now += timeoutMs));
    return (now - start) / 60_000;
  };
  expect([await minutes('a', 'pre'), await minutes('a', 'pre')]).toEqual([20, 10]);
  await expect(minutes('a', 'pre')).rejects.toThrow('used up their time');
  expect([await minutes('a', 'post'), await minutes('b', 'pre'), await minutes('c', 'pre')]).toEqual([20, 20, 1]);
});
