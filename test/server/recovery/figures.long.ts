/** @needs root nats only-bench */
import { eventually } from '../../tools/eventually';
import { ServersLab, START_MS } from '../servers-lab';

// `npm run bench servers` runs this suite. It prints times without judging them, since they depend on the machine.

jest.setTimeout(4 * START_MS);

describe('the figures of recover and repair', () => {
  let lab: ServersLab;
  afterAll(() => lab?.destroy());

  it('compares the time to a writable API with the time of init', async () => {
    lab = await ServersLab.create(3);
    const initStart = performance.now();
    const token = await lab.init('host1');
    const goal = (performance.now() - initStart) / 1000;
    const measure = async (host: string, args: string): Promise<void> => {
      const start = performance.now();
      const command = lab.start(host, `nestor server ${args}`);
      // Until then the previous gateway may accept writes.
      await command.printed(/kept the old store/);
      await eventually(() => lab.sh(host, 'ss -Hltn sport = 6443 | grep -q .; kubectl create configmap c$$'), START_MS);
      const seconds = (performance.now() - start) / 1000;
      const what = `${args} to a writable API, against init`.padEnd(58);
      process.stdout.write(
        `bench: ${what} ${seconds.toFixed(1).padStart(7)} s   goal ${goal.toFixed(1)}, ratio ${(seconds / goal).toFixed(2)}\n`,
      );
      await command.printed(/ is ready/);
    };
    for (const host of ['host2', 'host3']) await lab.join(host, token);
    await lab.corruptStore('host3');
    await measure('host3', 'repair');
    for (const host of ['host2', 'host3']) {
      await lab.crash(host);
      await lab.setCable(host, 'down');
    }
    await measure('host1', 'recover --yes');
  });
});
