import { resources } from '#api';
import { heartbeatSubject } from '#bus';
import { type ObjectClient } from '#client';
import { conflict, serviceUnavailable } from '#machinery';
import { FakeClock } from '#testing';
import { type NodeConfig } from '../config';
import { AgentHarness } from '../testing/agent-harness';
import { type BusHeartbeats } from './bus-heartbeats';
import { NodeLease } from './lease';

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

it.each([
  [serviceUnavailable('overloaded'), [75, 150]],
  [conflict({ group: '', resource: 'leases' }, 'n1', 'changed'), [75, 95, 115, 135]],
])('in a large cluster, does not hurry to renew a Lease after %s', async (error, expectedSeconds) => {
  const clock = new FakeClock();
  const stored = { spec: { leaseDurationSeconds: 150 } };
  const client = { get: async () => stored, update: jest.fn().mockResolvedValueOnce(stored).mockRejectedValue(error) };
  const heartbeats = { isHeard: true, lastReceipt: { pauseMs: 20_000 } } as BusHeartbeats;
  const lease = new NodeLease({ nodeName: 'n1' } as NodeConfig, client as unknown as ObjectClient, clock, heartbeats);
  const failedAt: number[] = [];
  for (let second = 0; second <= 150; second += 5) {
    await lease.renew('uid').catch(() => failedAt.push(second));
    await clock.advance(5000);
  }
  expect(failedAt).toEqual(expectedSeconds);
});
