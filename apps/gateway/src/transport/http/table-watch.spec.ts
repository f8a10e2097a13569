import { request } from 'undici';
import { startHarness } from '../../testing/harness';

interface TableEvent {
  readonly type: string;
  readonly object: { columnDefinitions: unknown; rows: { cells: unknown[]; object: { metadata: object } }[] };
}

test('a watch of tables has columns only in its first event, and marks the end of the initial events', async () => {
  const harness = await startHarness();
  try {
    const query = 'watch=1&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true';
    const { body } = await request(`${harness.gateway.url}/api/v1/namespaces?${query}&timeoutSeconds=1`, {
      dispatcher: harness.dispatcher,
      headers: { authorization: 'Bearer admin', accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
    });
    const text = await body.text();
    const events = text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as TableEvent);
    expect(events[0]?.object.columnDefinitions).toHaveLength(3);
    expect(events[1]?.object.columnDefinitions).toBeNull();
    expect(events.find(({ type }) => type === 'BOOKMARK')?.object.rows).toMatchObject([
      { cells: ['', '', ''], object: { metadata: { annotations: { 'k8s.io/initial-events-end': 'true' } } } },
    ]);
  } finally {
    await harness.stop();
  }
});
