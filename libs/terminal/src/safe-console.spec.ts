import { Console } from 'node:console';
import { PassThrough } from 'node:stream';
import { protectConsole } from './safe-console';

function printed(level: 'log' | 'error', ...values: unknown[]): string {
  const stdout = new PassThrough({ encoding: 'utf8' });
  const target = new Console({ stdout, colorMode: true });
  protectConsole(target);
  target[level](...values);
  return stdout.read() as string;
}

it('prints control characters in a message as text, and keeps its lines and tabs', () => {
  expect(printed('log', 'a\x1b]0;title\x07\r\n\tb\rc %s')).toBe('a\\x1b]0;title\\x07\n\tb\\x0dc %s\n');
});

it('escapes the message of an unexpected error', () => {
  const text = printed('error', new Error('\x1b[2J'));
  expect(text).toContain('Error: \\x1b[2J');
  expect(text).not.toContain('\x1b');
});

it("keeps the console's own colours", () => {
  expect(printed('log', 1)).toBe('\x1b[33m1\x1b[39m\n');
});

it('leaves the meaning of JSON unchanged', () => {
  const value = { image: '\x1b[2J\x7f\x9b\u202e\u2028\n' };
  const text = printed('log', JSON.stringify(value, undefined, 2));
  expect(text).toMatch(/^[ -~\n]+$/);
  expect(JSON.parse(text)).toEqual(value);
});
