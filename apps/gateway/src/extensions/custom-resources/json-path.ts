import { isObject, type JsonValue } from '#machinery';

/** One step of a path: from the values found so far to the next ones. */
type Step = (value: JsonValue) => readonly JsonValue[];

const FIELD = /^\.?((?:[^.[\]\\]|\\.)+)/;
const QUOTED = /^\.?\[\s*(?:'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)")\s*\]/;
const WILDCARD = /^(?:\.?\[\s*\*\s*\]|\.\*)/;
const SLICE = /^\.?\[\s*(-?\d*)\s*:\s*(-?\d*)\s*\]/;
const INDEX = /^\.?\[\s*(-?\d+)\s*\]/;
const FILTER = /^\.?\[\?\(\s*@(.*?)(?:\s*(==|!=|<=|>=|<|>)\s*('[^']*'|"[^"]*"|[^\s)]+))?\s*\)\]/;

/**
 * Compiles a path in kubectl's dialect of JSONPath, as printer columns have it: `.spec.ports[0].name`,
 * `.status.conditions[?(@.type=="Ready")].status`. Fields that are missing give no value.
 * @returns undefined if the path is malformed
 */
export function compileJsonPath(text: string): ((value: JsonValue) => readonly JsonValue[]) | undefined {
  const steps: Step[] = [];
  let rest = text;
  while (rest !== '') {
    const found = readStep(rest);
    if (found === undefined) return undefined;
    steps.push(found.step);
    rest = rest.slice(found.length);
  }
  return (value) => steps.reduce<readonly JsonValue[]>((values, step) => values.flatMap(step), [value]);
}

function readStep(text: string): { readonly step: Step; readonly length: number } | undefined {
  const match = (pattern: RegExp, step: (parts: readonly (string | undefined)[]) => Step | undefined) => {
    const parts = pattern.exec(text);
    const made = parts === null ? undefined : step(parts);
    return parts === null || made === undefined ? undefined : { step: made, length: parts[0].length };
  };
  return (
    match(WILDCARD, () => membersOf) ??
    match(QUOTED, ([, single, double]) => fieldNamed(unescape(single ?? double ?? ''))) ??
    match(INDEX, ([, index]) => elementAt(Number(index))) ??
    match(SLICE, ([, from, to]) => slice(from === '' ? 0 : Number(from), to === '' ? undefined : Number(to))) ??
    match(FILTER, ([, path = '', operator, literal]) => filter(path, operator, literal)) ??
    match(FIELD, ([, name = '']) => fieldNamed(unescape(name)))
  );
}

function unescape(text: string): string {
  return text.replace(/\\(.)/g, '$1');
}

function membersOf(value: JsonValue): readonly JsonValue[] {
  if (Array.isArray(value)) return value;
  return isObject(value) ? Object.values(value) : [];
}

function fieldNamed(name: string): Step {
  return (value) => (isObject(value) && Object.hasOwn(value, name) ? [value[name] ?? null] : []);
}

function elementAt(index: number): Step {
  return (value) => {
    const found = Array.isArray(value) ? value.at(index) : undefined;
    return found === undefined ? [] : [found];
  };
}

function slice(from: number, to: number | undefined): Step {
  return (value) => (Array.isArray(value) ? value.slice(from, to) : []);
}

function filter(path: string, operator: string | undefined, literal: string | undefined): Step | undefined {
  const find = compileJsonPath(path);
  if (find === undefined) return undefined;
  const matches = operator === undefined ? () => true : comparison(operator, parseLiteral(literal ?? ''));
  return (value) => (Array.isArray(value) ? value.filter((item) => find(item).some(matches)) : []);
}

function parseLiteral(text: string): JsonValue {
  if (/^['"]/.test(text)) return text.slice(1, -1);
  if (text === 'true' || text === 'false') return text === 'true';
  return Number.isNaN(Number(text)) ? text : Number(text);
}

function comparison(operator: string, wanted: JsonValue): (value: JsonValue) => boolean {
  const order = (value: JsonValue): number => {
    if (typeof value !== typeof wanted || value === null || wanted === null) return Number.NaN;
    return value < wanted ? -1 : value > wanted ? 1 : 0;
  };
  switch (operator) {
    case '==':
      return (value) => value === wanted;
    case '!=':
      return (value) => value !== wanted;
    case '<':
      return (value) => order(value) < 0;
    case '>':
      return (value) => order(value) > 0;
    case '<=':
      return (value) => order(value) <= 0;
    default:
      return (value) => order(value) >= 0;
  }
}
