import { FakeBrowser, type FakeRequest, pod, podType, settled } from './environment.fixture';
import { Feeds } from './feeds';

const list = (resourceVersion: string, ...items: unknown[]) => ({
  kind: 'PodList',
  metadata: { resourceVersion },
  items,
});

/** A feed of the pods in `shop`, whose lists come from `response`. */
function start(response: (request: FakeRequest) => unknown, maximumItems?: number) {
  const browser = new FakeBrowser(response);
  const feed = new Feeds(browser.client).objects(podType, { namespace: 'shop', maximumItems });
  const listener = jest.fn();
  const unsubscribe = feed.subscribe(listener);
  const names = () => feed.getSnapshot().items.map(({ metadata }) => metadata.name);
  return { browser, feed, listener, unsubscribe, names };
}

describe('ResourceFeed', () => {
  it('lists, then follows from the version of the list', async () => {
    const { browser, names, feed } = start(() => list('7', pod('a', '5')));
    await settled();
    expect(names()).toEqual(['a']);
    expect(browser.lastSocket.query.get('resourceVersion')).toBe('7');
    browser.lastSocket.open();
    browser.lastSocket.event('ADDED', pod('b', '8'));
    browser.lastSocket.event('DELETED', pod('a', '9'));
    await browser.clock.advance(100);
    expect(names()).toEqual(['b']);
    expect(feed.getSnapshot().phase).toBe('live');
  });

  it('publishes many changes at once, and keeps what did not change', async () => {
    const { browser, feed, listener } = start(() => list('1', pod('a', '1')));
    await settled();
    browser.lastSocket.open();
    await browser.clock.advance(1000);
    const [first] = feed.getSnapshot().items;
    listener.mockClear();
    for (let i = 0; i < 500; i += 1) browser.lastSocket.event('MODIFIED', pod(`p${i % 50}`, String(i + 2)));
    expect(listener).not.toHaveBeenCalled();
    await browser.clock.advance(100);
    expect(listener).toHaveBeenCalledTimes(1);
    expect(feed.getSnapshot().items).toHaveLength(51);
    expect(feed.getSnapshot().items[0]).toBe(first);
  });

  it('resumes a broken watch from the last bookmark', async () => {
    const { browser, feed, names } = start(() => list('7', pod('a', '5')));
    await settled();
    browser.lastSocket.open();
    browser.lastSocket.event('BOOKMARK', { kind: 'Pod', metadata: { resourceVersion: '90' } });
    browser.lastSocket.end(1006);
    await browser.clock.advance(100);
    expect(feed.getSnapshot()).toMatchObject({ phase: 'reconnecting', error: { code: 0 } });
    expect(names()).toEqual(['a']);
    await browser.clock.advance(1000);
    expect(browser.sockets).toHaveLength(2);
    expect(browser.lastSocket.query.get('resourceVersion')).toBe('90');
    expect(browser.requests).toHaveLength(1);
  });

  it('lists again after 410 and forgets what has gone meanwhile', async () => {
    const lists = [list('7', pod('a', '5'), pod('b', '6')), list('99', pod('b', '6'), pod('c', '98'))];
    const { browser, names } = start(() => lists.shift());
    await settled();
    browser.lastSocket.open();
    browser.lastSocket.event('ERROR', { kind: 'Status', code: 410, reason: 'Expired', message: 'too old' });
    await browser.clock.advance(1000);
    expect(names()).toEqual(['b', 'c']);
    expect(browser.lastSocket.query.get('resourceVersion')).toBe('99');
  });

  it('waits longer after each failure', async () => {
    const { browser } = start(() => new TypeError('Failed to fetch'));
    const attempts: number[] = [];
    for (let second = 0; second < 8; second += 1) {
      await browser.clock.advance(1000);
      attempts.push(browser.requests.length);
    }
    // With the smallest jitter: after 250, 750, 1750, 3750 and 7750 ms.
    expect(attempts).toEqual([3, 4, 4, 5, 5, 5, 5, 6]);
  });

  it('shows a refusal and drops what it had', async () => {
    let isAllowed = true;
    const forbidden = { kind: 'Status', code: 403, reason: 'Forbidden', message: 'no' };
    const { browser, feed } = start(() => (isAllowed ? list('1', pod('a', '1')) : forbidden));
    await settled();
    isAllowed = false;
    browser.lastSocket.end(1006);
    await browser.clock.advance(100);
    expect(feed.getSnapshot()).toMatchObject({ phase: 'failed', error: { reason: 'Forbidden' }, items: [] });
  });

  it('reads long lists in pages and stops where memory is full', async () => {
    const { browser, names, feed } = start(({ url }) => {
      const page = Number(url.searchParams.get('continue') ?? '0');
      return { ...list('4', pod(`p${page}`, '1')), metadata: { resourceVersion: '4', continue: String(page + 1) } };
    }, 3);
    await browser.clock.advance(100);
    expect(names()).toEqual(['p0', 'p1', 'p2']);
    expect(feed.getSnapshot().isTruncated).toBe(true);
    browser.lastSocket.open();
    browser.lastSocket.event('ADDED', pod('p9', '5'));
    await browser.clock.advance(100);
    expect(names()).toHaveLength(3);
  });

  it('ends a moment after its last subscriber', async () => {
    const { browser, feed, unsubscribe } = start(() => list('1', pod('a', '1')));
    await settled();
    browser.lastSocket.open();
    unsubscribe();
    const again = feed.subscribe(() => undefined);
    await browser.clock.advance(10_000);
    expect(browser.lastSocket.isClosed).toBe(false);
    again();
    await browser.clock.advance(10_000);
    expect(browser.lastSocket.isClosed).toBe(true);
    expect(feed.getSnapshot().items).toEqual([]);
  });

  it('continues with fetch if WebSockets do not get through', async () => {
    const event = `${JSON.stringify({ type: 'ADDED', object: pod('é', '2') })}\n`;
    const { browser, names } = start(({ url }) => {
      if (!url.searchParams.has('watch')) return list('1', pod('a', '1'));
      const bytes = new TextEncoder().encode(event);
      const middle = bytes.indexOf(0xc3) + 1;
      const body = new ReadableStream<Uint8Array>({
        start: (stream) => [bytes.subarray(0, middle), bytes.subarray(middle)].forEach((part) => stream.enqueue(part)),
      });
      return new Response(body);
    });
    await settled();
    browser.lastSocket.end(1006);
    await browser.clock.advance(200);
    expect(names()).toEqual(['a', 'é']);
  });

  it('follows a table with its columns', async () => {
    const columnDefinitions = [{ name: 'Name', type: 'string', format: 'name', description: '', priority: 0 }];
    const table = (version: string, name: string) => ({
      kind: 'Table',
      metadata: { resourceVersion: version },
      rows: [{ cells: [name], object: pod(name, version) }],
    });
    const browser = new FakeBrowser(() => ({ ...table('3', 'a'), columnDefinitions }));
    const feed = new Feeds(browser.client).table(podType);
    feed.subscribe(() => undefined);
    await settled();
    expect(browser.lastSocket.query.get('accept')).toContain('as=Table');
    browser.lastSocket.open();
    browser.lastSocket.event('ADDED', table('4', 'b'));
    await browser.clock.advance(100);
    expect(feed.getSnapshot().columns).toEqual(columnDefinitions);
    expect(feed.getSnapshot().items.map(({ cells }) => cells)).toEqual([['a'], ['b']]);
  });

  it('polls types that cannot be watched', async () => {
    const browser = new FakeBrowser(() => list('', pod('a', '')));
    new Feeds(browser.client).objects({ ...podType, verbs: ['get', 'list'] }).subscribe(() => undefined);
    await browser.clock.advance(30_000);
    expect(browser.sockets).toHaveLength(0);
    expect(browser.requests).toHaveLength(3);
  });
});

describe('Feeds', () => {
  it('shares a feed between components until it ends', async () => {
    const browser = new FakeBrowser(() => list('1'));
    const feeds = new Feeds(browser.client);
    const feed = feeds.objects(podType, { namespace: 'shop' });
    expect(feeds.objects({ ...podType }, { namespace: 'shop' })).toBe(feed);
    expect(feeds.objects(podType, { namespace: 'other' })).not.toBe(feed);
    feed.subscribe(() => undefined)();
    await browser.clock.advance(10_000);
    expect(feeds.objects(podType, { namespace: 'shop' })).not.toBe(feed);
  });
});
