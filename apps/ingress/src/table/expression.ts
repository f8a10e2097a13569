import { RE2JS } from 're2js';
import { errorMessage } from '#machinery';

/** Why an expression is invalid; undefined if it is valid. */
export function expressionError(source: string): string | undefined {
  try {
    new Expression(source);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}

/** An expression whose time is linear in the length of the text, so that no rule can block the proxy. Throws for invalid ones. */
export class Expression {
  private readonly pattern: RE2JS;

  constructor(source: string, isCaseSensitive = true) {
    this.pattern = RE2JS.compile(source, isCaseSensitive ? 0 : RE2JS.CASE_INSENSITIVE);
  }

  test(text: string): boolean {
    return this.pattern.matcher(text).find();
  }

  /** The first match and its groups, or undefined. */
  groups(text: string): readonly string[] | undefined {
    const matcher = this.pattern.matcher(text);
    if (!matcher.find()) return undefined;
    return Array.from({ length: matcher.groupCount() + 1 }, (_, index) => matcher.group(index) ?? '');
  }
}

/** An expression for exactly this text. */
export function literal(text: string): string {
  return text.replace(/[^\w/]/g, (character) => RE2JS.quote(character));
}

/**
 * The text that every match of a path expression starts with, even if RE2 cannot compile the expression. Requests for such paths are refused in
 * place of those that the expression would match.
 */
export function literalStart(source: string): string {
  let depth = 0;
  for (const [part] of source.matchAll(/\\.|\[(?:\\.|[^\]])*\]|[(|)]/g)) {
    if (part === '|' && depth <= 0) return '/';
    depth += part === '(' ? 1 : part === ')' ? -1 : 0;
  }
  return /^\^?((?:[\w/~-](?![?*{]))*)/.exec(source)?.[1] || '/';
}
