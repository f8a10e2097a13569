import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { durationMs, nearestName, setOwn } from '#machinery';
import { ComposeError, type Located, type Position, positions } from '../problems';
import { interpolate, type Interpolation } from './interpolate';
import { type YamlNode } from './yaml-tree';

export interface DecodeContext extends Interpolation {
  /** Relative paths start here. */
  readonly directory: string;
  /** `services.web.ports`, for messages. */
  readonly path: string;
}

/** Why a key is not honoured. */
export interface Limitation {
  readonly severity: 'none' | 'note' | 'hardening' | 'error';
  readonly reason: string;
  /** The values that ask for what happens anyway. They are not reported. A boolean is text here. */
  readonly fulfilled: readonly unknown[];
}

/** Describes a value of a Compose file: its syntaxes, and how a later file changes it. */
export interface Shape<T> {
  /** Interpolates and checks the value, and returns its long syntax. @throws ComposeError */
  decode(node: YamlNode, context: DecodeContext): T;
  /** Without it, the later value replaces the earlier one. */
  merge?(earlier: T, later: T): T;
  readonly fields?: Readonly<Record<string, Shape<unknown>>>;
  /** The shape of the items of a list, or of the values of a mapping whose keys the user chooses. */
  readonly item?: Shape<unknown>;
  readonly limitation?: Limitation;
}

export type ValueOf<S> = S extends Shape<infer T> ? T : never;
export type Dictionary<T> = Readonly<Record<string, T>>;
type Fields = Dictionary<Shape<unknown>>;
type Decoded<F extends Fields, R extends keyof F> = { readonly [K in keyof F]?: ValueOf<F[K]> } & {
  readonly [K in R]: ValueOf<F[K]>;
};

/** The keys of a mapping that have the tag `!reset` or `!override`. */
const replacedKeys = Symbol('replaced keys');
type Mapping = Dictionary<unknown> & Located & { readonly [replacedKeys]?: readonly string[] };

/** ` Did you mean "ports"?`, or nothing if no name is similar. */
export function suggestion(name: string, known: readonly string[]): string {
  const nearest = nearestName(name, known);
  return nearest === undefined ? '' : `; did you mean "${nearest}"?`;
}

function mustBe(expected: string, { position }: YamlNode, { path }: DecodeContext): ComposeError {
  return new ComposeError(position, `${path || 'a Compose file'} must be ${expected}`);
}

/** @param parse returns undefined for invalid text */
export function scalar<T>(expected: string, parse: (text: string, context: DecodeContext) => T | undefined): Shape<T> {
  return {
    decode(node, context) {
      if (node.kind !== 'scalar') throw mustBe(expected, node, context);
      const text = interpolate(node.text, node.position, context);
      const value = parse(text, context);
      if (value === undefined) throw mustBe(`${expected}, not "${text}"`, node, context);
      return value;
    },
  };
}

export const text = scalar('text', (value) => value);
export const number = scalar('a number', (value) => (/^\d*\.?\d+(e[-+]\d+)?$/.test(value) ? Number(value) : undefined));
export const count = scalar('a whole number', (value) => (/^\d+$/.test(value) ? Number(value) : undefined));
export const boolean = scalar('true or false', (value) => {
  if (/^(true|yes|y|on)$/i.test(value)) return true;
  return /^(false|no|n|off)$/i.test(value) ? false : undefined;
});
/** In milliseconds. */
export const duration = scalar('a duration such as 10s or 1m30s', durationMs);
export const bytes = scalar('a size such as 512m or 2g', parseBytes);
export const localPath = scalar('a path', (value, { directory }) => resolvePath(value, directory));

/** A file mode is octal, also in quotes. YAML has already converted a number like 0440. */
export const fileMode: Shape<number> = {
  decode(node, context) {
    if (node.kind === 'scalar' && node.isNumber === true) return count.decode(node, context);
    const octal = (value: string) => (/^(0o)?[0-7]+$/.test(value) ? parseInt(value.replace('o', ''), 8) : undefined);
    return scalar('a file mode such as 0440', octal).decode(node, context);
  },
};

export function parseBytes(value: string): number | undefined {
  const [, amount, unit = ''] = /^(\d*\.?\d+) ?(?:([kmgtp])i?)?b?$/.exec(value.toLowerCase()) ?? [];
  return amount === undefined
    ? undefined
    : Math.floor(Number(amount) * 1024 ** ['', ...'kmgtp'.split('')].indexOf(unit));
}

export function resolvePath(path: string, directory: string): string {
  return resolve(
    directory,
    path.replace(/^~(?=\/|$)/, () => homedir()),
  );
}

export function oneOf<const T extends string>(...choices: T[]): Shape<T> {
  return scalar(`one of ${choices.join(', ')}`, (value) => choices.find((choice) => choice === value));
}

/** For the values of keys that have no effect. */
const anything: Shape<unknown> = {
  decode(node, context) {
    if (node.kind === 'scalar') return node.isNumber === true ? Number(node.text) : text.decode(node, context);
    return (node.kind === 'list' ? list(anything) : dictionary(anything)).decode(node, context);
  },
};

/** The project runs without this key, and nobody needs to know. */
export const needless: Shape<unknown> = { ...anything, limitation: { severity: 'none', reason: '', fulfilled: [] } };

/** The project runs without this key, with a note. */
export function withoutEffect(reason: string, ...fulfilled: (string | number)[]): Shape<unknown> {
  return { ...anything, limitation: { severity: 'note', reason, fulfilled } };
}

/** Without this key, a container is less confined. That is an error on servers, and a note on a laptop. The reason names the way out. */
export function hardening(reason: string, ...fulfilled: (string | number)[]): Shape<unknown> {
  return { ...anything, limitation: { severity: 'hardening', reason, fulfilled } };
}

/** The project must not run with this key. The reason names the way out. */
export function error(reason: string, ...fulfilled: (string | number)[]): Shape<unknown> {
  return { ...anything, limitation: { severity: 'error', reason, fulfilled } };
}

/** A value whose short syntax is text. `short` returns the long syntax. */
export function orShort<T>(long: Shape<T>, short: Shape<NoInfer<T>>): Shape<T> {
  return {
    ...long,
    decode: (node, context) =>
      node.kind === 'scalar' ? located(short.decode(node, context), node.position) : long.decode(node, context),
  };
}

export function located<T>(value: T, position: Position): T {
  const isMapping = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isMapping ? { ...value, [positions]: { '': position } } : value;
}

/** Changes a value after it was decoded, for example to add defaults. */
export function refined<T>(shape: Shape<T>, change: (value: T, context: DecodeContext) => T): Shape<T> {
  return { ...shape, decode: (node, context) => change(shape.decode(node, context), context) };
}

/** A later file appends to a list. An item replaces the earlier one with the same key. An item may expand to several. */
export function list<T>(item: Shape<T | T[]>, keyOf?: (item: T) => unknown): Shape<T[]> {
  const unique = (items: T[]): T[] => [...new Map(items.map((one, index) => [keyOf?.(one) ?? index, one])).values()];
  return {
    item,
    decode(node, context) {
      if (node.kind !== 'list') throw mustBe('a list', node, context);
      return unique(node.items.flatMap((one) => (one.tag === '!reset' ? [] : item.decode(one, context))));
    },
    merge: (earlier, later) => unique([...earlier, ...later]),
  };
}

/** A list that may be written as its only item. */
export function oneOrList<T>(shape: Shape<T[]>): Shape<T[]> {
  return {
    ...shape,
    decode: (node, context) =>
      shape.decode(node.kind === 'scalar' ? { kind: 'list', position: node.position, items: [node] } : node, context),
  };
}

/** A later file replaces the value as a whole. */
export function replaced<T>(shape: Shape<T>): Shape<T> {
  return { ...shape, merge: undefined };
}

/** A mapping with fixed keys. Keys that start with `x-` are extensions, and a key without a value counts as absent. */
export function mapping<F extends Fields, R extends keyof F & string = never>(
  fields: F,
  required: readonly R[] = [],
): Shape<Decoded<F, NoInfer<R>>> {
  const shapeOf = (key: string): Shape<unknown> | undefined => (Object.hasOwn(fields, key) ? fields[key] : undefined);
  return {
    fields,
    decode(node, context) {
      const decoded = decodeMapping(node, context, (key, value, inner) => {
        const shape = shapeOf(key);
        if (shape !== undefined) return value.kind === 'null' ? undefined : shape.decode(value, inner);
        if (key.startsWith('x-')) return undefined;
        throw new ComposeError(value.position, `unknown key ${inner.path}${suggestion(key, Object.keys(fields))}`);
      });
      const missing = required.find((key) => decoded[key] === undefined);
      if (missing !== undefined) throw new ComposeError(node.position, `${context.path} needs the key ${missing}`);
      return decoded as Decoded<F, R>;
    },
    merge: (earlier, later) => mergeMappings(earlier, later, shapeOf) as Decoded<F, R>,
  };
}

/** A mapping whose keys the user chooses. */
export function dictionary<T>(item: Shape<T>): Shape<Dictionary<T>> {
  return {
    item,
    decode: (node, context) => decodeMapping(node, context, (_, value, inner) => item.decode(value, inner)) as never,
    merge: (earlier, later) => mergeMappings(earlier, later, () => item) as Dictionary<T>,
  };
}

/** A dictionary that may be written as a list. `entryOf` turns an item into key and value. */
export function orList<T>(
  shape: Shape<Dictionary<T>>,
  entryOf: (item: string) => [string, NoInfer<T>],
): Shape<Dictionary<T>> {
  return {
    ...shape,
    decode(node, context) {
      if (node.kind !== 'list') return shape.decode(node, context);
      const entries = node.items.map((item) => {
        const [key, value] = entryOf(text.decode(item, { ...context, path: `each item of ${context.path}` }));
        return { key, value: located(value, item.position), position: item.position };
      });
      return {
        ...Object.fromEntries(entries.map(({ key, value }) => [key, value])),
        [positions]: Object.fromEntries(entries.map(({ key, position }) => [key, position])),
      };
    },
  };
}

function decodeMapping(
  node: YamlNode,
  context: DecodeContext,
  decodeValue: (key: string, value: YamlNode, context: DecodeContext) => unknown,
): Mapping {
  if (node.kind !== 'mapping' && node.kind !== 'null') throw mustBe('a mapping', node, context);
  const known: Record<string, Position> = { '': node.position };
  const replaced: string[] = [];
  const result = { [positions]: known, [replacedKeys]: replaced };
  for (const [key, entry] of node.kind === 'mapping' ? node.entries : []) {
    if (entry.tag !== undefined) replaced.push(key);
    if (entry.tag === '!reset') continue;
    const value = decodeValue(key, entry, { ...context, path: context.path === '' ? key : `${context.path}.${key}` });
    if (value === undefined) continue;
    setOwn(result, key, value);
    setOwn(known, key, entry.position);
  }
  return result;
}

function mergeMappings(
  earlier: Mapping,
  later: Mapping,
  shapeOf: (key: string) => Shape<unknown> | undefined,
): Mapping {
  const replaced = later[replacedKeys] ?? [];
  const merged = new Map(Object.entries(earlier).filter(([key]) => !replaced.includes(key)));
  for (const [key, value] of Object.entries(later))
    merged.set(key, merged.has(key) ? (shapeOf(key)?.merge?.(merged.get(key), value) ?? value) : value);
  return {
    ...Object.fromEntries(merged),
    [positions]: { ...earlier[positions], ...later[positions] },
    // The result of `extends` or `include` is merged into earlier files, where the tags apply as well.
    [replacedKeys]: [...(earlier[replacedKeys] ?? []), ...replaced],
  };
}
