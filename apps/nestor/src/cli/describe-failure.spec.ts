import { readFile } from 'node:fs/promises';
import { serviceUnavailable } from '#machinery';
import { describeFailure } from './describe-failure';

it('gives a message without escape codes for a response of the cluster', () => {
  const text = describeFailure(serviceUnavailable('no leader\x1b[2J\n'));
  expect(text).toContain('nestor: the request to the cluster failed with status 503: no leader');
  expect(text).not.toContain('\x1b');
});

it('gives a message for a failed system call', async () => {
  expect(await readFile(__dirname).catch(describeFailure)).toMatch(/^nestor: EISDIR/);
});

it('keeps the stack trace of a bug', () => {
  const bug = new TypeError('x is undefined');
  expect(describeFailure(bug)).toBe(bug);
});
