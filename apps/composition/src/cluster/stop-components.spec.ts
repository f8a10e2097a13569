import { type RunningComponent, silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { stopComponents } from './stop-components';

it('stops every component in reverse order within 20 s, although some hang or throw', async () => {
  const clock = new FakeClock();
  const order: string[] = [];
  const component = (name: string, stop: () => Promise<void>): RunningComponent => ({
    name,
    stop: () => (order.push(name), stop()),
  });
  const hang = (): Promise<void> => new Promise(() => undefined);
  const components = [
    component('store', () => Promise.resolve()),
    component('broken', () => Promise.reject(new Error('injected'))),
    ...['a', 'b', 'c', 'd', 'e'].map((name) => component(name, hang)),
  ];
  const stopped = stopComponents(components, clock, silentLogger());
  await clock.advance(20_000);
  await stopped;
  expect(order).toEqual(['e', 'd', 'c', 'b', 'a', 'broken', 'store']);
});
