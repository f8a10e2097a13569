import { createFakeRuntime } from '#runtime';
import { AgentHarness } from '../../testing/agent-harness';

it('continues simulated pods after a restart, without writing anything about them', async () => {
  const harness = new AgentHarness();
  const { clock } = harness.cluster;
  const start = (random: number) => harness.start({}, { runtime: createFakeRuntime({ clock, random: () => random }) });
  const names = ['web', 'done', 'initialized'];
  const statuses = () => names.map((name) => harness.status(name));
  try {
    await start(0.1);
    const [web, ...others] = names.map((name) =>
      harness.pod(name, ({ metadata, spec }) => {
        const [main] = spec!.containers;
        main!.image = 'image:1';
        main!.env = [{ name: 'PLACE', value: 'here' }];
        if (name === 'initialized') spec!.initContainers = [{ name: 'prepare', image: 'image:1' }];
        if (name !== 'done') return;
        spec!.restartPolicy = 'Never';
        metadata!.annotations = { 'nestor.dev/fake-exit-code': '1' };
      }),
    );
    harness.cluster.add(web!, ...others);
    await harness.run(1000);
    const before = statuses();
    expect(before.map(({ phase }) => phase)).toEqual(['Running', 'Failed', 'Running']);
    await harness.agent?.stop();
    harness.cluster.takeWrites();

    await start(0.2);
    await harness.run(1000);
    expect(statuses()).toEqual(before);
    expect(harness.cluster.takeWrites().filter((write) => write.includes(' pods'))).toEqual([]);
  } finally {
    await harness.stop();
  }
});
