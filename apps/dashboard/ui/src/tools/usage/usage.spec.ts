import { FakeBrowser, type FakeRequest } from '../../kubernetes/environment.fixture';
import { UsageSeries } from './usage-series';

const usage = (cpu: string, memory: string) => ({ usage: { cpu, memory } });

describe('UsageSeries', () => {
  it('adds up pods, and continues what is stored with live values, without counting a second twice', async () => {
    let bytes = 0;
    const browser: FakeBrowser = new FakeBrowser(({ url }: FakeRequest) => {
      if (url.pathname.startsWith('/api/history')) {
        const item = { memory: 10, received: 50, sent: null };
        const times = [60_000, 120_000].map((time) => new Date(time).toISOString());
        return { items: times.flatMap((time) => [1, 2].map((cpu) => ({ ...item, time, cpu }))) };
      }
      if (url.pathname.includes('/proxy/')) {
        const network = { time: new Date(browser.clock.now()).toISOString(), rxBytes: (bytes += 3000), txBytes: 0 };
        return { node: {}, pods: [{ podRef: { name: 'a', namespace: 'shop' }, network }] };
      }
      const containers = [usage('100m', '1Ki'), usage('50m', '1Ki')];
      return { items: ['a', 'b', 'other'].map((name) => ({ metadata: { name }, containers })) };
    });
    await browser.clock.advance(120_000);
    const subject = { kind: 'Pod', namespace: 'shop', names: ['a', 'b'], nodes: ['n'] } as const;
    const series = new UsageSeries(browser.client, subject, 3600);
    series.start();
    await browser.clock.advance(15_000);
    series.stop();
    const { times, cpu, memory, received } = series.getSnapshot();
    expect(times).toEqual([60, 120, 135]);
    expect(cpu.map((value) => value?.toFixed(2))).toEqual(['3.00', '0.30', '0.30']);
    expect(memory).toEqual([20, 4096, 4096]);
    expect(received).toEqual([100, 100, 200]);
  });

  it('shows no usage of zero for a node that has not been measured yet', async () => {
    const browser = new FakeBrowser(() => ({ items: [], node: {} }));
    const series = new UsageSeries(browser.client, { kind: 'Node', names: ['n'], nodes: ['n'] }, 3600);
    series.start();
    await browser.clock.advance(1);
    series.stop();
    expect(series.getSnapshot()).toMatchObject({ memory: [], error: undefined });
  });

  it('says why there are no values', async () => {
    const browser = new FakeBrowser(() => ({ kind: 'Status', code: 403, message: 'forbidden' }));
    const subject = { kind: 'Node', names: ['n'], nodes: ['n'] } as const;
    const series = new UsageSeries(browser.client, subject, 3600);
    series.start();
    await browser.clock.advance(1);
    expect(series.getSnapshot()).toMatchObject({ error: { code: 403 }, networkError: { code: 403 } });
    series.stop();
  });
});
