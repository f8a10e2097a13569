import { FakeClock } from '#testing';
import { Deadlines } from './deadlines';
import { rethrow } from '../testing/proxy-lab';

it('ends what takes too long, with more than the precision of a second', async () => {
  const clock = new FakeClock();
  const deadlines = new Deadlines(clock, rethrow);
  const expired: string[] = [];
  const add = (name: string, ms: number) => {
    const member = { deadline: deadlines.after(ms), expire: () => (expired.push(name), deadlines.delete(member)) };
    deadlines.add(member);
    return member;
  };
  add('long', 60_000);
  add('short', 300);
  const changed = add('changed', 60_000);
  changed.deadline = deadlines.after(1_500);
  await clock.advance(290);
  expect(expired).toEqual([]);
  await clock.advance(20);
  expect(expired).toEqual(['short']);
  await clock.advance(1_150);
  expect(expired).toEqual(['short']);
  await clock.advance(50);
  expect(expired).toEqual(['short', 'changed']);
  deadlines.stop();
});

it('ends the other members if one throws', async () => {
  const clock = new FakeClock();
  const seen: unknown[] = [];
  const deadlines = new Deadlines(clock, (error) => seen.push(error));
  const broken = new Error('broken');
  deadlines.add({ deadline: 0, expire: () => rethrow(broken) });
  deadlines.add({ deadline: 0, expire: () => void seen.push('expired') });
  await clock.advance(20);
  deadlines.stop();
  expect(seen).toEqual([broken, 'expired']);
});
