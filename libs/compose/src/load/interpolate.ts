import { ComposeError, type Position, type Note } from '../problems';

/** Returns the value of a variable, or undefined if it is not set. */
export type Lookup = (name: string) => string | undefined;

export interface EmptyVariable {
  readonly name: string;
  /** False if the variable does not exist at all. */
  readonly isSet: boolean;
  readonly path?: string;
  /** The default that the file gives in its place. */
  readonly fallback?: string;
}

export interface Interpolation {
  readonly lookup: Lookup;
  readonly note: Note;
  /** `services.web.ports`. Absent in an env file. */
  readonly path?: string;
  /** Collects the references whose variable has no value. */
  readonly empty?: EmptyVariable[];
  /** Collects the required variables that have no value. Without it, the first one throws. */
  readonly missing?: ComposeError[];
}

const MAX_NESTING = 100;
/** Variables of an env file that each repeat the previous one grow exponentially. */
const MAX_GROWTH = 1024 * 1024;

/** Replaces `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME:+other}`, `${NAME:?error}` and `$$`. @throws ComposeError */
export function interpolate(text: string, position: Position, context: Interpolation, depth = 0): string {
  if (depth > MAX_NESTING)
    throw new ComposeError(position, `variables are nested more than ${MAX_NESTING} levels deep`);
  const reference = /\$(?:(\$)|([A-Za-z_]\w*)|\{)/g;
  let result = '';
  let done = 0;
  for (let match = reference.exec(text); match !== null; match = reference.exec(text)) {
    const [, dollar, name] = match;
    result += text.slice(done, match.index);
    if (dollar !== undefined) result += dollar;
    else if (name !== undefined) result += evaluate(name, position, context, depth);
    else {
      const end = closingBrace(text, reference.lastIndex);
      if (end === -1) throw new ComposeError(position, '${ is not closed; write $$ for a dollar sign');
      result += evaluate(text.slice(reference.lastIndex, end), position, context, depth);
      reference.lastIndex = end + 1;
    }
    done = reference.lastIndex;
    if (result.length > done + MAX_GROWTH)
      throw new ComposeError(position, 'variables add more than 1 MiB to this value');
  }
  return result + text.slice(done);
}

/** If the braces are not balanced, the last one closes the expression. */
function closingBrace(text: string, start: number): number {
  let depth = 1;
  for (let index = start; index < text.length; index++) {
    if (text[index] === '{') depth++;
    if (text[index] === '}' && --depth === 0) return index;
  }
  const last = text.lastIndexOf('}');
  return last < start ? -1 : last;
}

function evaluate(expression: string, position: Position, context: Interpolation, depth: number): string {
  const [, name, colon, operator, operand = ''] = /^([A-Za-z_]\w*)(?:(:?)([-+?])(.*))?$/s.exec(expression) ?? [];
  if (name === undefined)
    throw new ComposeError(position, `\${${expression}} is no valid variable; write $$ for a dollar sign`);
  const value = context.lookup(name);
  if (operator === undefined) {
    if (value === undefined) context.note(position, `the variable ${name} is not set, so it is empty`);
    if (!value) context.empty?.push({ name, isSet: value !== undefined, path: context.path });
    return value ?? '';
  }
  const isSet = value !== undefined && (colon === '' || value !== '');
  if (operator === '+') return isSet ? interpolate(operand, position, context, depth + 1) : '';
  if (isSet) return value;
  const text = interpolate(operand, position, context, depth + 1);
  if (operator === '-') {
    context.empty?.push({ name, isSet: value !== undefined, path: context.path, fallback: text });
    return text;
  }
  const error = new ComposeError(
    position,
    `the required variable ${name} has no value: ${text || 'set it, or add it to .env'}`,
  );
  if (context.missing === undefined) throw error;
  context.missing.push(error);
  // Most keys accept this value, so that reading goes on to the other variables.
  return '1';
}
