/** One way to authenticate that a registry offers (RFC 9110, 11.6.1). */
export interface Challenge {
  /** In lower case. */
  readonly scheme: string;
  /** Names in lower case. */
  readonly parameters: Readonly<Record<string, string>>;
}

const token = "[!#$%&'*+.^_`|~0-9A-Za-z-]+";
const parameter = new RegExp(`^(${token})[ \\t]*=[ \\t]*(?:"((?:[^"\\\\]|\\\\.)*)"|(${token}))`);
const word = new RegExp(`^${token}`);
/** The single value that some schemes have in place of parameters, as in `Negotiate abc==`. */
const token68 = /^ +[0-9A-Za-z._~+/-]+=*[ \t]*(?=,|$)/;

/** The challenges of a `WWW-Authenticate` header, which may hold several. Ignores everything after the first syntax error. */
export function parseChallenges(header: string): Challenge[] {
  const challenges: { scheme: string; parameters: Record<string, string> }[] = [];
  let rest = header.slice(0, 16_384);
  for (;;) {
    rest = rest.replace(/^[\s,]+/, '');
    const current = challenges.at(-1);
    const found = current === undefined ? null : parameter.exec(rest);
    if (found !== null && current !== undefined) {
      const [whole, name = '', quoted, plain = ''] = found;
      current.parameters[name.toLowerCase()] = quoted?.replace(/\\(.)/g, '$1') ?? plain;
      rest = rest.slice(whole.length);
      continue;
    }
    const scheme = word.exec(rest)?.[0];
    if (scheme === undefined) return challenges;
    challenges.push({ scheme: scheme.toLowerCase(), parameters: {} });
    rest = rest.slice(scheme.length).replace(token68, '');
  }
}
