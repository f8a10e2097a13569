import { isAbsolute, posix } from 'node:path';
import { ComposeError } from '../problems';
import {
  type Dictionary,
  dictionary,
  list,
  located,
  oneOrList,
  orList,
  orShort,
  refined,
  replaced,
  resolvePath,
  scalar,
  type Shape,
  text,
} from './shapes';
import { parseAssignment, parseHostEntry, parseMount, parsePorts, type ShortMount, splitCommand } from './short-syntax';

/** Shapes that several keys share, or that need more code than fits into the table of keys. */

/** The short syntax of a mapping, which is the value of one of its keys. */
export function only<K extends string, T>(key: K, value: Shape<T>): Shape<Record<K, T>> {
  return { decode: (node, context) => ({ [key]: value.decode(node, context) }) as Record<K, T> };
}

export function matching(expected: string, pattern: RegExp): Shape<string> {
  return scalar(expected, (value) => (pattern.test(value) ? value : undefined));
}

export const names = list(text, (name) => name);

/** `NAME: value` or `- NAME=value`. A name without a value has null. */
export const assignments: Shape<Dictionary<string | null>> = orList(
  dictionary<string | null>({ decode: (node, context) => (node.kind === 'null' ? null : text.decode(node, context)) }),
  parseAssignment,
);

export const command: Shape<string[]> = {
  decode(node, context) {
    if (node.kind !== 'scalar') return list(text).decode(node, context);
    const split = splitCommand(text.decode(node, context));
    if (split === undefined) throw new ComposeError(node.position, `${context.path} has a quote that is not closed`);
    if (split.rest !== '') {
      const reason = `no shell runs it, so it ends before "${split.rest[0]}", as in Docker; use sh -c "…"`;
      context.note(node.position, `${context.path}: ${reason}`);
    }
    return split.words;
  },
};

export const healthTest = orShort(
  replaced(list(text)),
  scalar('a command', (script) => ['CMD-SHELL', script]),
);

const hostEntries = list(scalar('NAME=ADDRESS', parseHostEntry), (entry) => entry);

/** A list of `NAME=ADDRESS`, also if it is written as a mapping. */
export const extraHosts: Shape<string[]> = {
  ...hostEntries,
  decode(node, context) {
    if (node.kind !== 'mapping') return hostEntries.decode(node, context);
    const items = [...node.entries].flatMap(([name, value]) =>
      (value.kind === 'list' ? value.items : [value]).map((address) =>
        address.kind === 'scalar' ? { ...address, text: `${name}=${address.text}` } : address,
      ),
    );
    return hostEntries.decode({ kind: 'list', position: node.position, items }, context);
  },
};

export const oneOrMoreNames = oneOrList(names);

/** A port, or in the short syntax a range of ports. */
export function portOrRange<T>(long: Shape<T>): Shape<T | T[]> {
  const short = scalar('[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL], such as "8080:80"', parsePorts);
  return {
    fields: long.fields,
    decode(node, context) {
      if (node.kind !== 'scalar') return long.decode(node, context);
      return short.decode(node, context).map((port) => located(port as T, node.position));
    },
  };
}

export const shortMount: Shape<ShortMount> = {
  decode(node, context) {
    const note = (option: string): void =>
      context.note(node.position, `${context.path}: the unknown option "${option}" has no effect`);
    return scalar('[SOURCE:]TARGET[:OPTIONS]', (value) => parseMount(value, note)).decode(node, context);
  },
};

/** Marks a bind mount whose source the file gives as `./data`, `../data` or `~/data`. */
export const relativeSource = Symbol('relativeSource');

export function withCleanPaths<T extends Pick<ShortMount, 'source' | 'target'> & { readonly type: string }>(
  mount: T,
  { directory }: { readonly directory: string },
): T {
  const target = posix.normalize(mount.target).replace(/(?<=.)\/$/, '');
  if (mount.type !== 'bind' || mount.source === undefined) return { ...mount, target };
  const source = resolvePath(mount.source, directory);
  return { ...mount, target, source, ...(!isAbsolute(mount.source) && { [relativeSource]: true }) };
}

export function isRemote(context: string): boolean {
  return /^([a-z-]+:\/\/|git@|github\.com\/)/.test(context);
}

export const buildContext = scalar('a path or a URL', (value, { directory }) =>
  isRemote(value) ? value : resolvePath(value, directory),
);

/** Build contexts by name. One that starts with a word and a colon, such as `docker-image://alpine`, is no path. */
export const buildContexts = refined(assignments, (contexts, { directory }) => {
  const resolved = Object.entries(contexts).map(([name, value]): [string, string | null] => {
    const isPath = value !== null && !isRemote(value) && !/^[a-z-]{2,}:/.test(value);
    return [name, isPath ? resolvePath(value, directory) : value];
  });
  return { ...contexts, ...Object.fromEntries(resolved) };
});
