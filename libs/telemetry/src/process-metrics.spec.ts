import { setImmediate as nextTurn } from 'node:timers/promises';
import { addHandleGauges, Registry, renderMetrics } from '../index';

it('samples the lag of the event loop once the metrics have been read', async () => {
  const registry = new Registry();
  addHandleGauges(registry);
  await renderMetrics(registry);
  // Each scrape resets the samples, so allow more turns of the event loop between scrapes until one has a sample.
  const sampled = /^nodejs_eventloop_lag_mean_seconds \d/m;
  let text = '';
  for (let turns = 1000; turns < 2_000_000 && !sampled.test(text); turns *= 2) {
    for (let turn = 0; turn < turns; turn++) await nextTurn();
    text = await renderMetrics(registry);
  }
  expect(text).toMatch(sampled);
});
