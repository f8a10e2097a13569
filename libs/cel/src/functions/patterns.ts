import { RE2JS, type RE2JS as Pattern } from 're2js';
import { chargeValidation, errorMessage } from '#machinery';
import { type Functions } from './declarations';
import { patternSize } from './pattern-size';

const kept = new Map<string, Pattern>();
let keptSize = 0;
/** In instructions, see `patternSize`. */
const maximumSize = 20_000;
const maximumKeptSize = 200_000;

/** Regular expressions with the syntax of RE2, whose time is linear in the length of the text. */
export function addPatterns(functions: Functions): void {
  const matches = (text: string, pattern: string): boolean => compilePattern(pattern).matcher(text).find();
  functions
    .add('matches(string, string): bool', 'matches', matches)
    .add('(string).matches(string): bool', 'matches_string', matches)
    .add(
      '(string).find(string): string',
      'string_find_string',
      (text: string, pattern: string) => findAll(text, pattern, 1)[0] ?? '',
    )
    .add('(string).findAll(string): list<string>', 'string_find_all_string', (text: string, pattern: string) =>
      findAll(text, pattern),
    )
    .add(
      '(string).findAll(string, int): list<string>',
      'string_find_all_string_int',
      (text: string, pattern: string, limit: bigint) => findAll(text, pattern, limit < 0n ? Infinity : Number(limit)),
    );
}

function findAll(text: string, pattern: string, limit = Infinity): readonly string[] {
  const matcher = compilePattern(pattern).matcher(text);
  const found: string[] = [];
  while (found.length < limit && matcher.find()) found.push(matcher.group() ?? '');
  return found;
}

/** @throws RangeError with Go's text, also if the pattern is too large */
export function compilePattern(pattern: string): Pattern {
  let compiled = kept.get(pattern);
  if (compiled === undefined) {
    const size = pattern.length > 5 * maximumSize ? Infinity : patternSize(pattern);
    if (size > maximumSize) {
      throw new RangeError(`error parsing regexp: expression too large: the limit is ${maximumSize} instructions`);
    }
    chargeValidation(1000 + 100 * size);
    try {
      compiled = RE2JS.compile(pattern);
    } catch (error) {
      const reason = errorMessage(error).replace(/^error parsing regexp: /, '');
      throw new RangeError(`error parsing regexp: ${reason}`);
    }
    keptSize += size + 100;
    if (keptSize > maximumKeptSize) {
      kept.clear();
      keptSize = size;
    }
    kept.set(pattern, compiled);
  }
  return compiled;
}
