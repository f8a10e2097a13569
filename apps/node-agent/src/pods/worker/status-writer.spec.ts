import { type ObjectClient } from '#client';
import { silentLogger } from '#telemetry';
import { FakeClock, pod } from '#testing';
import { StatusWriter } from './status-writer';

describe('StatusWriter', () => {
  it('does not write a short-lived status early when the write of another pod ends', async () => {
    const clock = new FakeClock();
    const written: string[] = [];
    const responses: (() => void)[] = [];
    const patch = (_resource: unknown, key: { name: string }, _type: string, body: { status: { phase: string } }) => {
      written.push(`${key.name} ${body.status.phase}`);
      return new Promise((resolve) => responses.push(() => resolve({})));
    };
    const writer = new StatusWriter({ patch } as unknown as ObjectClient, clock, () => 0, silentLogger());
    const [first, second] = [pod('first').uid('1').build(), pod('second').uid('2').build()];
    writer.set(first, { phase: 'Running' });
    await clock.advance(5);

    writer.set(second, { phase: 'Pending', podIP: '10.0.0.2' });
    responses.shift()?.();
    await clock.advance(0);
    writer.set(second, { phase: 'Running' });
    await clock.advance(5);

    expect(written).toEqual(['first Running', 'second Running']);
  });

  it('restores a status that another client has changed before the response to its own write arrived', async () => {
    const clock = new FakeClock();
    const responses: ((pod: object) => void)[] = [];
    const patch = () => new Promise((resolve) => responses.push(resolve));
    const writer = new StatusWriter({ patch } as unknown as ObjectClient, clock, () => 0, silentLogger());
    const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] });
    writer.set({ metadata: { uid: '1', resourceVersion: '1' } }, ready('True'));
    await clock.advance(5);

    writer.observe({ metadata: { uid: '1', resourceVersion: '3' }, status: ready('False') });
    responses[0]?.({ metadata: { resourceVersion: '2' } });
    await clock.advance(0);
    await clock.advance(5);

    expect(responses).toHaveLength(2);
  });
});
