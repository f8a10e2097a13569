/** Where a line comes from. */
export interface LogSource {
  pod: string;
  container: string;
  /** What is shown before each line: only what tells it from the other sources. */
  label: string;
  /** One of the colours `--log-0` to `--log-7`. */
  color: number;
}

export interface LogLine {
  /** Unique and growing in the order of arrival. */
  id: number;
  source: LogSource;
  /** Milliseconds since 1970, with fractions. */
  time: number;
  text: string;
}

/** Longer lines are cut. What is missing can be downloaded. */
const maximumLength = 10_000;

/** Cuts the text of a log into lines and reads their timestamps. */
export class LogDecoder {
  private rest = '';

  push(chunk: string): { time: number; text: string }[] {
    const lines = (this.rest + chunk).split('\n');
    const rest = lines.pop() ?? '';
    this.rest = rest.slice(0, maximumLength * 2);
    return lines.map(parseLine);
  }

  /** The last line, if it does not end with a line feed. */
  flush(): { time: number; text: string }[] {
    const { rest } = this;
    this.rest = '';
    return rest === '' ? [] : [parseLine(rest)];
  }
}

function parseLine(line: string): { time: number; text: string } {
  const match = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d) ?/.exec(line);
  if (match === null) return { time: NaN, text: printable(line) };
  const [prefix, seconds = '', fraction = '0', zone = 'Z'] = match;
  return { time: Date.parse(seconds + zone) + Number(fraction) * 1000, text: printable(line.slice(prefix.length)) };
}

/** Terminal sequences: CSI such as colours, OSC such as titles and links, and two-character ones. */

const escapeSequence =
  // oxlint-disable-next-line no-control-regex -- finding control characters is the purpose
  /[\x1b\x9b](?:\[|(?<=\x9b))[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\|$)|\x1b[ -/]*[0-Z\\^-~]/g;

// oxlint-disable-next-line no-control-regex -- finding control characters is the purpose
const control = /[\x00-\x08\x0b-\x1f\x7f-\x9f]/g;

/** Removes terminal sequences and makes other control characters visible. */
export function printable(text: string): string {
  const cut = text.length > maximumLength ? `${text.slice(0, maximumLength)}…` : text;
  return cut
    .replace(/\r$/, '')
    .replace(escapeSequence, '')
    .replace(control, (character) => {
      const code = character.charCodeAt(0);
      return code < 0x20 ? String.fromCharCode(0x2400 + code) : code === 0x7f ? '\u2421' : '\ufffd';
    });
}
