import { Registry } from '#telemetry';
import { FakeClock } from '#testing';
import { SchedulerMetrics } from './metrics';
import { type QueuedPod } from './scheduling-queue';

test('the time until a pod is scheduled begins with its first attempt', async () => {
  const [registry, clock] = [new Registry(), new FakeClock()];
  const metrics = new SchedulerMetrics({ metrics: registry, clock });
  const queued = { attempts: 1, firstAttemptAt: clock.monotonic() } as QueuedPod;
  metrics.attempt('default-scheduler', queued)('unschedulable');
  await clock.advance(3000);
  metrics.attempt('default-scheduler', { ...queued, attempts: 2 })('scheduled');
  const text = await registry.metrics();
  expect(text).toContain('scheduler_pod_scheduling_sli_duration_seconds_sum{attempts="2"} 3\n');
  expect(text).toContain('scheduler_schedule_attempts_total{profile="default-scheduler",result="unschedulable"} 1\n');
});
