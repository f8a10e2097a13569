/** Control characters, and characters that change the direction of text. A tab is neither. */
// oxlint-disable-next-line no-control-regex -- finding control characters is the purpose
const unsafe = /[\0-\x08\x0a-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** Makes control characters visible, so that text from the cluster cannot control the terminal: `\x1b[31m`. */
export function terminalText(text: string): string {
  return text.replace(unsafe, (character) => {
    const code = character.charCodeAt(0).toString(16);
    return code.length <= 2 ? `\\x${code.padStart(2, '0')}` : `\\u${code.padStart(4, '0')}`;
  });
}

/** Colours, and what a progress bar needs to redraw its own line. */
// oxlint-disable-next-line no-control-regex -- finding control characters is the purpose
const harmless = /(\x1b\[[\d;]*[mK]|\r)/;

/** Like `terminalText`, for a line of a container's log: it keeps the colours. */
export function terminalLogLine(line: string): string {
  return line
    .split(harmless)
    .map((part, index) => (index % 2 === 0 ? terminalText(part) : part))
    .join('');
}
