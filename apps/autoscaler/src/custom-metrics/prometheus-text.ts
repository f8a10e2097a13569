/** One line of Prometheus' text format. */
export interface Series {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

const quoted = String.raw`"([^"\\]*(?:\\.[^"\\]*)*)"`;
const head = /^[ \t]*(?:([a-zA-Z_:][\w:]*)[ \t]*)?(\{[ \t]*)?/;
/** A label, whose name may be quoted, or the quoted name of the metric. */
const item = new RegExp(String.raw`(?:([a-zA-Z_]\w*)|${quoted})[ \t]*(?:=[ \t]*${quoted}[ \t]*)?(?:,[ \t]*)?`, 'ys');
/** The value, before a timestamp and the exemplar of OpenMetrics. */
const tail = /^[ \t]*([+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?)(?:\s|$)/i;
const escapes: Readonly<Record<string, string>> = { '\\n': '\n', '\\"': '"', '\\\\': '\\' };

/** The series with one of the names, or all. Malformed lines are ignored, and so are `NaN` and infinite values. */
export function* readSeries(text: string, names?: readonly string[]): Generator<Series> {
  for (const line of text.split('\n')) {
    if (names?.some((name) => line.includes(name)) === false) continue;
    const series = parseLine(line);
    if (series !== undefined && names?.includes(series.name) !== false) yield series;
  }
}

function parseLine(line: string): Series | undefined {
  const [start = '', plainName, brace] = head.exec(line) ?? [];
  const labels: [string, string][] = [];
  let name = plainName;
  let at = start.length;
  if (brace !== undefined) {
    for (; line[at] !== '}'; at = item.lastIndex) {
      item.lastIndex = at;
      const [, plainKey, quotedKey, text] = item.exec(line) ?? [];
      if (text !== undefined) labels.push([plainKey ?? unescape(quotedKey ?? ''), unescape(text)]);
      else if (quotedKey !== undefined && name === undefined) name = unescape(quotedKey);
      else return undefined;
    }
    at++;
  }
  const value = Number(tail.exec(line.slice(at))?.[1]);
  return name && Number.isFinite(value) ? { name, labels: Object.fromEntries(labels), value } : undefined;
}

function unescape(text: string): string {
  return text.replace(/\\./gs, (escaped) => escapes[escaped] ?? escaped);
}
