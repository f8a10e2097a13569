import { format } from 'node:util';
import { terminalText } from '#machinery';

/** Like `terminalText`, but it keeps line breaks. The output of `JSON.stringify` stays valid, and keeps its meaning. */
export function terminalLines(text: string): string {
  // JSON leaves these characters unescaped, and has no `\x`.
  const escaped = text.replace(/[\x7f-\x9f]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`);
  return escaped.replace(/[^\n]+/g, (line) => terminalText(line.replace(/\r$/, '')));
}

/**
 * Makes control characters visible in all that `console` prints from now on, so that no message or error can pass text from a cluster
 * to the terminal as it is. Colours that the console itself adds stay.
 */
export function protectConsole(target: Pick<Console, 'log' | 'info' | 'warn' | 'error'> = console): void {
  for (const level of ['log', 'info', 'warn', 'error'] as const) {
    const print = target[level].bind(target);
    target[level] = (...values: unknown[]): void => {
      const text = format(...values);
      const safe = terminalLines(text);
      if (safe === text) print(...values);
      else print(safe);
    };
  }
}
