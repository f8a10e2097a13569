import { gunzipSync } from 'node:zlib';
import { createInProcessBus } from '#bus';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { processMetricsSubject, type ProcessReport, processReportSubject } from '#bus/usage';
import { ProcessReporter } from './process-reporter';

test('a process reports that it exists, and its metrics when they are asked for', async () => {
  const clock = new FakeClock();
  const bus = createInProcessBus({ clock, random: () => 0 });
  const user = 'nestor:scheduler';
  const reports: ProcessReport[] = [];
  let arrived = (): void => undefined;
  bus.subscribe(processReportSubject(user), ({ payload }) => {
    reports.push(payload as ProcessReport);
    arrived();
  });
  const own = { user, instance: 'host:1' };
  const reporter = new ProcessReporter({
    ...own,
    bus,
    metrics: () => Promise.resolve('passes_total 3\n'),
    job: () => 'kube-scheduler',
    clock,
    logger: silentLogger(),
  });
  await clock.advance(16_000);
  expect(reports).toEqual([
    { ...own, job: 'kube-scheduler' },
    { ...own, job: 'kube-scheduler' },
  ]);

  const next = new Promise<void>((resolve) => (arrived = resolve));
  bus.publish(processMetricsSubject, { user, instance: 'other:1' });
  bus.publish(processMetricsSubject, own);
  await next;
  expect(reports).toHaveLength(3);
  expect(gunzipSync(Buffer.from(reports[2]?.metrics ?? '', 'base64')).toString()).toBe('passes_total 3\n');

  await reporter.stop();
  expect(clock.pending).toBe(0);
  await bus.close();
});
