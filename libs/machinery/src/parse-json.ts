import {
  fieldSetKey,
  fieldSetWeight,
  maximumEntries,
  maximumValues,
  tooManyEntries,
  tooManyValues,
} from './body-limits';
import { isSpace, JsonSyntaxError, maximumDepth, readJsonNodes, valueOfNode } from './json-reader';
import { inspect, type ParsedText } from './json-text';
import { type JsonValue } from './objects';
import { errorMessage } from './thrown';

/** Parses a request body and detects duplicate keys. Throws `JsonSyntaxError` with Go's message, or a 413. */
export function parseJson(text: string): ParsedText {
  if (text.length > maximumEntries) checkLimits(text);
  let value: JsonValue;
  try {
    value = JSON.parse(text) as JsonValue;
  } catch (cause) {
    readJsonNodes(text);
    // Reached only if the two parsers disagree.
    throw new JsonSyntaxError(errorMessage(cause));
  }
  const { keys, isExact } = inspect(value, maximumDepth);
  const hasDuplicates = countKeysInText(text) !== keys;
  if (isExact && !hasDuplicates) return { value };
  const nodes = readJsonNodes(text);
  return { value: valueOfNode(nodes), ...(hasDuplicates ? { nodes } : {}) };
}

/** `JSON.parse`, but undefined for invalid JSON. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Refuses a text before `JSON.parse` spends time and memory on it. Leaves syntax errors to the parser. */
function checkLimits(text: string): void {
  /** The objects and lists around the position. */
  const open: { entries: number; readonly weight: number }[] = [];
  let [values, previous] = [1, ''];
  for (let index = 0; index < text.length; index++) {
    if (isSpace(text.charCodeAt(index))) continue;
    const character = text.charAt(index);
    const parent = open.at(-1) ?? { entries: 0, weight: 1 };
    const isClosing = character === '}' || character === ']';
    const isMember = character === ',' || ((previous === '{' || previous === '[') && !isClosing);
    if (isMember && (values += parent.weight) > maximumValues) throw tooManyValues();
    const isEntry = character === ':' || (character === '{' && previous !== ':');
    if (isEntry && parent.weight === 1 && ++parent.entries > maximumEntries) throw tooManyEntries();
    if (character === '"') index = endOfString(text, index);
    else if (isClosing) open.pop();
    else if (character === '{' || character === '[') {
      const isFieldSet = fieldSetStart.test(text.slice(Math.max(0, index - 16), index));
      const depth = open.push({ entries: 0, weight: isFieldSet ? fieldSetWeight : parent.weight });
      if (depth > maximumDepth) throw new JsonSyntaxError('exceeded max depth');
    }
    previous = character;
  }
}

const fieldSetStart = new RegExp(`"${fieldSetKey}": ?$`);

/** Counts the keys in a text. If the parsed value has fewer, the text has duplicate keys. */
function countKeysInText(text: string): number {
  let count = 0;
  let index = text.indexOf('"');
  while (index >= 0) {
    let next = endOfString(text, index) + 1;
    while (isSpace(text.charCodeAt(next))) next++;
    if (text.charCodeAt(next) === 58 /* : */) count++;
    index = text.indexOf('"', next);
  }
  return count;
}

/** The position of the quote that closes a string, or the end of the text. */
function endOfString(text: string, start: number): number {
  let end = text.indexOf('"', start + 1);
  while (end > 0 && isEscaped(text, end)) end = text.indexOf('"', end + 1);
  return end < 0 ? text.length : end;
}

function isEscaped(text: string, quote: number): boolean {
  let backslashes = 0;
  while (text.charCodeAt(quote - 1 - backslashes) === 92) backslashes++;
  return backslashes % 2 === 1;
}
