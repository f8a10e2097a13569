import { systemClock } from '#machinery';
import { FakeClock } from '#testing';
import { type ContainerConfig, type RuntimeEvent } from '../container-runtime';
import {
  Collector,
  containerOf,
  describeContainerRuntime,
  sandboxOf,
} from '../../../../test/engine/runtime/container-runtime.contract';
import { createFakeRuntime } from './fake-runtime';

const image = 'nestor.local/node';

describe('the fake runtime keeps the contract', () => {
  let last = 1;
  describeContainerRuntime(async () => {
    const runtime = createFakeRuntime({ clock: systemClock, random: Math.random });
    return { runtime, image, nextIp: () => `10.0.0.${++last}`, cleanUp: () => runtime.close() };
  });
});

describe('simulated behaviour', () => {
  const clock = new FakeClock();
  const runtime = createFakeRuntime({ clock, random: () => 0.5 });
  afterAll(() => runtime.close());

  async function run(
    annotations: Record<string, string>,
    command: string[] = [],
    overrides: Partial<ContainerConfig> = {},
  ) {
    const config = sandboxOf({ annotations });
    const sandbox = await runtime.runSandbox(config);
    const id = await runtime.createContainer(sandbox.id, config, containerOf(image, command, overrides));
    return { sandbox, id, start: () => runtime.startContainer(id), status: () => runtime.containerStatus(id) };
  }

  test('without annotations a container runs for ever, without a timer', async () => {
    const pod = await run({});
    await pod.start();
    await clock.advance(86_400_000);
    expect((await pod.status()).state).toBe('running');
    expect(clock.pending).toBe(0);
  });

  test('exits after the annotated time with the annotated code', async () => {
    const pod = await run({ 'nestor.dev/fake-exit-code': '4', 'nestor.dev/fake-exit-after': '1m' });
    await pod.start();
    await clock.advance(59_999);
    expect((await pod.status()).state).toBe('running');
    await clock.advance(1);
    expect(await pod.status()).toMatchObject({
      state: 'exited',
      exitCode: 4,
      reason: 'Error',
      finishedAt: clock.now(),
    });
  });

  test('continues containers of an earlier process, and ends those that are due', async () => {
    const config = sandboxOf({ annotations: { 'nestor.dev/fake-exit-after.late': '1m' } });
    const startedAt = clock.now() - 59_000;
    const former = (name: string) => ({ id: `former-${name}`, config: containerOf(image, [], { name }), startedAt });
    await runtime.resumePod(config, [
      { ...former('main'), state: 'running' },
      { ...former('late'), state: 'running' },
      { ...former('done'), state: 'exited', exitCode: 3, finishedAt: startedAt },
    ]);
    await runtime.resumePod(config, [{ ...former('other'), state: 'running' }]);
    const states = async () =>
      (await runtime.listContainers(config.pod.uid)).map(({ id, state, exitCode }) => [id, state, exitCode]);
    expect(await states()).toEqual([
      ['former-main', 'running', undefined],
      ['former-late', 'running', undefined],
      ['former-done', 'exited', 3],
    ]);
    await clock.advance(1000);
    expect(await states()).toContainEqual(['former-late', 'exited', 0]);
  });

  test('ignores an annotation for another container', async () => {
    const pod = await run({ 'nestor.dev/fake-exit-code.other': '4' });
    await pod.start();
    expect((await pod.status()).state).toBe('running');
    const own = await run({ 'nestor.dev/fake-exit-code.main': '4' });
    await own.start();
    await clock.advance(0);
    expect(await own.status()).toMatchObject({ exitCode: 4 });
  });

  test('an OOM kill has exit code 137 and an oom event', async () => {
    const events: RuntimeEvent[] = [];
    const stop = runtime.watch((event) => events.push(event));
    const pod = await run({ 'nestor.dev/fake-exit-reason': 'OOMKilled' });
    await pod.start();
    await clock.advance(0);
    stop();
    expect(await pod.status()).toMatchObject({ exitCode: 137, reason: 'OOMKilled' });
    expect(events.map(({ type }) => type)).toEqual(['started', 'created', 'started', 'oom', 'exited']);
  });

  test('a failed start leaves an exited container with the error', async () => {
    const pod = await run({ 'nestor.dev/fake-start-error': 'exec: "x": not found' });
    await expect(pod.start()).rejects.toMatchObject({ code: 'start-failed', message: 'exec: "x": not found' });
    expect(await pod.status()).toMatchObject({ state: 'exited', exitCode: 127, reason: 'ContainerCannotRun' });
  });

  test('a delayed start can be aborted, and repeated', async () => {
    const pod = await run({ 'nestor.dev/fake-start-delay': '1h' });
    const patience = new AbortController();
    // oxlint-disable-next-line jest/valid-expect -- awaited below, after the cause of the rejection
    const started = expect(runtime.startContainer(pod.id, patience.signal)).rejects.toThrow('gone');
    await clock.advance(1_000);
    patience.abort(new Error('gone'));
    await started;
    expect(await pod.status()).toMatchObject({ state: 'created' });
    const again = pod.start();
    await clock.advance(3_600_000);
    await again;
    expect(await pod.status()).toMatchObject({ state: 'running' });
  });

  test.each([
    ['shorter than the grace period', '2s', 5, 143, 2000],
    ['longer than the grace period', '1h', 5, 137, 5000],
  ])('a termination delay %s', async (_name, needed, grace, exitCode, elapsed) => {
    const pod = await run({ 'nestor.dev/fake-termination-delay': needed });
    await pod.start();
    const before = clock.monotonic();
    const stopped = runtime.stopContainer(pod.id, grace).then(() => clock.monotonic() - before);
    await clock.advance(10_000);
    expect(await stopped).toBe(elapsed);
    expect(await pod.status()).toMatchObject({ exitCode });
  });

  test.each<[string, string[], number | undefined, number | undefined]>([
    ['true', ['true'], 0, 0],
    ['a failing script', ['sh', '-c', 'echo a; exit 3; sleep 9'], 0, 3],
    ['a script after other options', ['bash', '-eo', 'pipefail', '-c', 'sleep 1; exit 2'], 1000, 2],
    ['a script with options in one word', ['sh', '-ec', 'exit 2'], 0, 2],
    ['a sleep', ['/bin/sleep', '2'], 2000, 0],
    ['an endless sleep', ['sleep', 'infinity'], undefined, undefined],
    ['a script that sleeps', ['sh', '-c', 'sleep 1 && sleep 2\nexit 1'], 3000, 1],
    ['a server', ['node', 'server.js'], undefined, undefined],
    ['a script with a server at the end', ['sh', '-c', 'echo a; node server.js'], undefined, undefined],
  ])('simulates %s', async (_name, command, after, exitCode) => {
    const pod = await run({}, command);
    await pod.start();
    await clock.advance(Math.max(0, (after ?? 1) - 1));
    if (after !== 0) expect((await pod.status()).state).toBe('running');
    await clock.advance(1);
    expect((await pod.status()).exitCode).toBe(exitCode);
    expect(clock.pending).toBe(0);
  });

  test.each([
    ['an unknown command', {}, ['cp', '/bin/tool', '/tools/'], 0, 0],
    ['an unknown script', {}, ['sh', '-c', 'until nslookup db; do sleep 1; done'], 0, 0],
    ["the image's command", {}, [], 0, 0],
    ['a command that takes its time', {}, ['sleep', '2'], 2000, 0],
    ['a failure that an annotation asks for', { 'nestor.dev/fake-exit-code.main': '3' }, ['cp'], 0, 3],
  ])('an init container with %s ends', async (_name, annotations, command, after, exitCode) => {
    const pod = await run(annotations, command, { isInit: true });
    await pod.start();
    await clock.advance(after);
    expect(await pod.status()).toMatchObject({ state: 'exited', exitCode });
  });

  test('an init container that sleeps for ever blocks its pod', async () => {
    const pod = await run({}, ['sleep', 'infinity'], { isInit: true });
    await pod.start();
    await clock.advance(3_600_000);
    expect((await pod.status()).state).toBe('running');
  });

  test('images have a user that may run pods with runAsNonRoot', async () => {
    await runtime.pullImage('gcr.io/distroless/static:nonroot');
    expect((await runtime.imageStatus('gcr.io/distroless/static:nonroot'))?.uid).toBeGreaterThan(0);
  });

  test('writes the annotated output to the log', async () => {
    const pod = await run({ 'nestor.dev/fake-output': 'a\nb' });
    await pod.start();
    const out = new Collector();
    await runtime.logs(pod.id, { follow: false, timestamps: false, tailLines: 1 }, out, out);
    expect(out.text).toBe('b\n');
  });

  test('rejects calls while unavailable, and makes watchers relist afterwards', async () => {
    const resync = jest.fn();
    const stop = runtime.watch(() => undefined, resync);
    runtime.setAvailable(false);
    await expect(runtime.listContainers()).rejects.toMatchObject({ code: 'unavailable' });
    expect(resync).not.toHaveBeenCalled();
    runtime.setAvailable(true);
    expect(resync).toHaveBeenCalledTimes(1);
    expect((await runtime.listContainers()).length).toBeGreaterThan(0);
    stop();
  });

  test('starts a thousand pods without timers', async () => {
    const pods = await Promise.all(Array.from({ length: 1000 }, () => run({})));
    await Promise.all(pods.map(({ start }) => start()));
    expect(clock.pending).toBe(0);
  });
});
