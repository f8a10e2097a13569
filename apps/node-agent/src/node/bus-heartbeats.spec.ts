import { resources } from '#api';
import { heartbeatSubject } from '#bus';
import { AgentHarness } from '../testing/agent-harness';

describe('an idle worker', () => {
  let harness: AgentHarness;
  let heartbeats: number;
  const confirm = (pauseMs: number) =>
    harness.bus.serve(heartbeatSubject('receipt'), 'controller', async () => {
      heartbeats++;
      return { pauseMs };
    });
  const duration = () => harness.cluster.get(resources.leases, 'kube-node-lease/n1')?.spec?.leaseDurationSeconds;
  async function countWrites(seconds: number): Promise<number> {
    heartbeats = 0;
    harness.cluster.takeWrites();
    for (let second = 0; second < seconds; second++) await harness.run(1000);
    return harness.cluster.takeWrites().length;
  }

  beforeEach(async () => {
    harness = new AgentHarness();
    harness.bus.subscribe(heartbeatSubject('plain'), () => {
      heartbeats++;
    });
    await harness.start({ leaseDurationSeconds: 10, sendsBusHeartbeats: true });
  });
  afterEach(() => harness.stop());

  it.each([0, 20_000])('beats every 2.5 s and writes once a minute, with receipts every %d ms', async (pauseMs) => {
    confirm(pauseMs);
    await countWrites(30);
    expect(await countWrites(600)).toBe(10);
    expect([heartbeats, duration()]).toEqual([240, 150]);
  });

  it('renews a short Lease until a controller confirms its heartbeats, and again when none does', async () => {
    expect(await countWrites(60)).toBeGreaterThanOrEqual(24);
    expect(duration()).toBe(10);
    const controller = confirm(0);
    await countWrites(65);
    expect(duration()).toBe(150);
    controller.close();
    await countWrites(5);
    expect(duration()).toBe(10);
  });

  it('writes only every 20 s while a large cluster has no controller, and keeps beating', async () => {
    const controller = confirm(20_000);
    await countWrites(30);
    controller.close();
    await countWrites(30);
    expect(await countWrites(100)).toBe(5);
    expect(heartbeats).toBe(35);
  });
});
