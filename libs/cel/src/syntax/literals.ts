const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};

/** The text of a string literal, without its quotes and escapes. */
export function unquote(literal: string): string {
  return decode(withLineFeeds(literal), (code) => String.fromCodePoint(code));
}

/** The value of a literal such as `b"abc"`. Escapes with numbers are bytes, all other characters are encoded in UTF-8. */
export function unquoteBytes(literal: string): Uint8Array {
  const parts: Buffer[] = [];
  let plain = '';
  decode(
    withLineFeeds(literal.slice(1)),
    (code, isNumber) => {
      if (isNumber) {
        parts.push(Buffer.from(plain), Buffer.of(code));
        plain = '';
      } else plain += String.fromCodePoint(code);
      return '';
    },
    (text) => {
      plain += text;
    },
  );
  return Buffer.concat([...parts, Buffer.from(plain)]);
}

function decode(
  literal: string,
  escaped: (code: number, isNumber: boolean) => string,
  plain: (text: string) => void = () => undefined,
): string {
  const isRaw = /^[rR]/.test(literal);
  const quoted = isRaw ? literal.slice(1) : literal;
  const quotes = /^("""|''')/.test(quoted) ? 3 : 1;
  const body = quoted.slice(quotes, quoted.length - quotes);
  if (isRaw) {
    plain(body);
    return body;
  }
  let result = '';
  for (const [part] of body.matchAll(/\\(?:[xX][^]{2}|u[^]{4}|U[^]{8}|[0-3][^]{2}|[^])|[^\\]+/g)) {
    if (!part.startsWith('\\')) {
      plain(part);
      result += part;
      continue;
    }
    const [, letter = ''] = part;
    if (part.length === 2) result += escaped((escapes[letter] ?? letter).codePointAt(0) ?? 0, false);
    else if (/[0-3]/.test(letter)) result += escaped(Number.parseInt(part.slice(1), 8), true);
    else result += escaped(Number.parseInt(part.slice(2), 16), /x/i.test(letter));
  }
  return result;
}

/** All line ends within a literal count as `\n`. */
function withLineFeeds(literal: string): string {
  return literal.replace(/\r\n?/g, '\n');
}
