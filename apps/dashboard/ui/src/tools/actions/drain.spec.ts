import { FakeBrowser, type FakeRequest, pod } from '../../kubernetes/environment.fixture';
import { evictPods, type PodProgress } from './drain';
import { type Pod } from './drain-plan';

function start(evict: (name: string, attempt: number) => object, names = ['a']) {
  const pods = names.map((name) => pod(name, '1') as unknown as Pod);
  const attempts = new Map<string, number>();
  const left = new Set(names);
  const browser = new FakeBrowser(({ url, init }: FakeRequest) => {
    if (init.method === 'GET')
      return { metadata: {}, items: pods.filter(({ metadata }) => left.has(metadata.name ?? '')) };
    const name = url.pathname.split('/').at(-2) ?? '';
    attempts.set(name, (attempts.get(name) ?? 0) + 1);
    return evict(name, attempts.get(name) ?? 0);
  });
  const log: string[] = [];
  const controller = new AbortController();
  const show = ({ metadata }: Pod, progress: PodProgress) =>
    log.push([metadata.name, progress.state, 'message' in progress ? progress.message : ''].join(' ').trim());
  let isDone = false;
  const done = evictPods(browser.client, 'node', pods, controller.signal, show).then(() => (isDone = true));
  return { browser, log, left, controller, done, isDone: () => isDone };
}

const budgetError = {
  kind: 'Status',
  code: 429,
  message: 'Cannot evict pod',
  details: { causes: [{ reason: 'DisruptionBudget', message: 'web needs 2 healthy pods' }] },
};

describe('evictPods', () => {
  it('ends when the pod has gone', async () => {
    const { browser, log, left, isDone } = start(() => ({ kind: 'Status', status: 'Success' }));
    await browser.clock.advance(3000);
    expect(isDone()).toBe(false);
    left.delete('a');
    await browser.clock.advance(1000);
    expect(log).toEqual(['a evicting', 'a terminating', 'a gone']);
    expect(isDone()).toBe(true);
  });

  it('tries again every five seconds while a budget forbids it', async () => {
    const { browser, log } = start((_name, attempt) => (attempt < 3 ? budgetError : {}));
    await browser.clock.advance(9_999);
    expect(log).toEqual(['a evicting', 'a blocked web needs 2 healthy pods', 'a blocked web needs 2 healthy pods']);
    await browser.clock.advance(1);
    expect(log.at(-1)).toBe('a terminating');
  });

  it('reports a refusal and goes on with the others', async () => {
    const response = (name: string) =>
      name === 'a' ? { kind: 'Status', code: 403, message: 'forbidden' } : { kind: 'Status', code: 404 };
    const { browser, log, isDone } = start(response, ['a', 'b']);
    await browser.clock.advance(1000);
    expect(log).toEqual(expect.arrayContaining(['a failed forbidden', 'b gone']));
    expect(isDone()).toBe(true);
  });

  it('stops when aborted', async () => {
    const { browser, controller, done } = start(() => budgetError);
    await browser.clock.advance(1000);
    controller.abort();
    await done;
    const count = browser.requests.length;
    await browser.clock.advance(10_000);
    expect(browser.requests).toHaveLength(count);
  });
});
