import { isConditionTrue, withCondition, withoutCondition } from './conditions';

const ready = { type: 'Ready', status: 'True', reason: 'Old', lastTransitionTime: '2026-01-01T00:00:00Z' };
const synced = { ...ready, type: 'Synced', status: 'False' };
const status = { conditions: [ready, synced] };
const now = Date.parse('2026-02-01T00:00:00Z');

describe('conditions', () => {
  it('keeps the place and the transition time while the status stays', () => {
    const conditions = withCondition(status, { type: 'Ready', status: 'True', reason: 'New' }, now);
    expect(conditions).toEqual([{ ...ready, reason: 'New' }, synced]);
  });

  it.each([
    ['Ready', 0],
    ['Other', 2],
  ])('sets the transition time of %s when it changes or appears', (type, index) => {
    const condition = { type, status: 'False', reason: 'New' };
    const expected = { ...condition, lastTransitionTime: '2026-02-01T00:00:00Z' };
    expect(withCondition(status, condition, now)[index]).toEqual(expected);
  });

  it('counts only the status True as true', () => {
    expect(['Ready', 'Synced', 'Other'].filter((type) => isConditionTrue(status, type))).toEqual(['Ready']);
    expect(isConditionTrue({ conditions: withoutCondition(status, 'Ready') }, 'Ready')).toBe(false);
  });
});
