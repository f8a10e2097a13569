import { SelectorError } from './label-requirement';

/** `metadata.name=a` or `status.phase!=Running`. */
export interface FieldRequirement {
  readonly field: string;
  readonly negated: boolean;
  readonly value: string;
}

/**
 * Parses a `fieldSelector` parameter into requirements, which must all match, in upstream's order. The caller checks whether the
 * resource supports the fields. Throws `SelectorError` with upstream's message.
 */
export function parseFieldSelector(text: string): FieldRequirement[] {
  return splitTerms(text)
    .sort()
    .filter((term) => term !== '')
    .map((term) => {
      const match = /^(.*?)(!=|==|=)(.*)$/s.exec(term);
      if (match === null) throw new SelectorError(`invalid selector: '${text}'; can't understand '${term}'`);
      const [, field = '', operator = '', value = ''] = match;
      return { field, negated: operator === '!=', value: unescapeValue(value) };
    });
}

/** Splits at commas that are not escaped with a backslash. */
function splitTerms(text: string): string[] {
  return text === '' ? [] : (text.match(/(?:^|,)(?:\\.|[^,\\]|\\$)*/gs) ?? []).map((term) => term.replace(/^,/, ''));
}

function unescapeValue(value: string): string {
  return value.replace(/\\(.?)|[,=]/gsu, (match, escaped: string | undefined) => {
    if (escaped === undefined) {
      throw new SelectorError(`invalid field selector: unescaped character in value: ${match.charCodeAt(0)}`);
    }
    if (escaped !== '' && '\\,='.includes(escaped)) return escaped;
    throw new SelectorError(`invalid field selector: invalid escape sequence: ${match}`);
  });
}

/** Whether all requirements match the values that `valueOf` returns. It returns '' for an absent field. */
export function fieldsMatch(requirements: readonly FieldRequirement[], valueOf: (field: string) => string): boolean {
  return requirements.every(({ field, negated, value }) => (valueOf(field) === value) !== negated);
}

/** Undefined if the selector is absent, empty or invalid. */
export function tryFieldSelector(text: string | null): FieldRequirement[] | undefined {
  if (text === null || text === '') return undefined;
  try {
    return parseFieldSelector(text);
  } catch (error) {
    if (error instanceof SelectorError) return undefined;
    throw error;
  }
}
