import { gzipSync } from 'node:zlib';
import { processMetricsSubject, type ProcessReport, processReportSubject } from '#bus/usage';
import { createTestKeys, TestServer } from '../testing/metrics-server';

const base = '/apis/monitoring.nestor.dev/v1';
const scheduler: ProcessReport = { user: 'nestor:scheduler', job: 'kube-scheduler', instance: 'a:1' };
const path = `${base}/metrics/scheduler@a:1`;

describe('components that are processes of their own', () => {
  let server: TestServer;
  const send = (report: ProcessReport, subject = processReportSubject(report.user)): Promise<void> => {
    server.bus.publish(subject, report);
    return server.cluster.clock.advance(0);
  };
  const found = async (): Promise<readonly (string | undefined)[]> => {
    const { body } = await server.get(`${base}/targets/cluster`);
    const targets = body as { labels: Record<string, string> }[];
    return targets.filter(({ labels }) => labels['instance'] === 'a:1').map(({ labels }) => labels['__metrics_path__']);
  };
  beforeEach(async () => {
    server = new TestServer(await createTestKeys());
    await server.start();
  });
  afterEach(() => server.stop());

  it('are targets as long as they report', async () => {
    await send(scheduler);
    expect(await found()).toEqual([path]);
    await server.cluster.clock.advance(41_000);
    expect(await found()).toEqual([]);
  });

  it('send their metrics', async () => {
    await send(scheduler);
    const text = 'passes_total 3\n';
    server.bus.subscribe(processMetricsSubject, () =>
      server.bus.publish(processReportSubject(scheduler.user), {
        ...scheduler,
        metrics: gzipSync(text).toString('base64'),
      }),
    );
    expect(await server.get(path)).toEqual({ status: 200, body: text });
    expect(await server.get(`${base}/metrics/scheduler@b:1`)).toMatchObject({ status: 404 });
  });

  it('cannot speak for others', async () => {
    await send(scheduler, processReportSubject('nestor:dns'));
    expect(await found()).toEqual([]);
  });

  it('that do not respond lead to an error', async () => {
    await send(scheduler);
    const asked = new Promise((resolve) => server.bus.subscribe(processMetricsSubject, resolve));
    const response = server.get(path);
    await asked;
    await server.cluster.clock.advance(5_000);
    expect(await response).toMatchObject({
      status: 503,
      body: { message: 'scheduler@a:1 does not respond within 5 s' },
    });
  });
});
