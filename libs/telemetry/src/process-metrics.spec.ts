import { setTimeout as sleep } from 'node:timers/promises';
import { addHandleGauges, Registry, renderMetrics } from '../index';

it('samples the lag of the event loop once the metrics have been read', async () => {
  const registry = new Registry();
  addHandleGauges(registry);
  await renderMetrics(registry);
  // A sample needs two turns of the event loop that are 10 ms apart.
  for (let turn = 0; turn < 4; turn++) await sleep(11);
  expect(await renderMetrics(registry)).toMatch(/^nodejs_eventloop_lag_mean_seconds \d/m);
});
