import { inspectedCondition, readInspection } from './inspection';

const read = (message: string, status = 'True') =>
  readInspection({ status: { conditions: [{ type: inspectedCondition, status, message }] } });

describe('readInspection', () => {
  it('returns the known fields', () => {
    const inspection = { digest: `sha256:${'a'.repeat(64)}`, volumes: ['/data'], healthcheck: { Test: ['NONE'] } };
    expect(read(JSON.stringify({ ...inspection, other: 1 }))).toStrictEqual(inspection);
    expect(read('{"volumes":[]}')).toStrictEqual({ volumes: [] });
  });

  it('returns nothing unless the condition is True', () => {
    expect(readInspection({})).toBeUndefined();
    expect(read('{"volumes":[]}', 'False')).toBeUndefined();
  });

  it.each([
    '',
    'null',
    '{}',
    '{"volumes":[1]}',
    '{"volumes":[],"digest":"latest"}',
    '{"volumes":[],"healthcheck":null}',
    '{"volumes":[],"healthcheck":[]}',
  ])('rejects the message %j', (message) => expect(read(message)).toBeUndefined());
});
