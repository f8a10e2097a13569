import { type JsonValue, type ListType } from '#machinery';

/**
 * Information about fields that the models of `@kubernetes/client-node` lack: list types, patch strategies, quantities and
 * defaults.
 *
 * The keys are package, definition and field. Each value consists of these words:
 *
 * - `atomic`, `set`, `map(<key> …)`: the list type. An `atomic` object or map has its owners as a whole; `granular` reverts that
 * for one
 *   field with such a type.
 * - `merge(<key>)`, `merge`, `replace`, `retainKeys`, `merge,retainKeys(<key>)`: the patch strategy and the merge key.
 * - `quantity`: the string is a quantity (`500m`, `1Gi`). For maps and lists, each value is one.
 * - `default(<JSON>)`: the default value.
 *
 * The field `*` stands for the definition itself.
 */
export type PackageMarkers = Readonly<Record<string, Readonly<Record<string, Readonly<Record<string, string>>>>>>;

export interface FieldMarkers {
  readonly listType?: ListType;
  readonly mapKeys?: readonly string[];
  readonly granular?: boolean;
  readonly patchStrategy?: readonly PatchStrategy[];
  readonly patchMergeKey?: string;
  readonly quantity?: boolean;
  readonly default?: JsonValue;
}

type PatchStrategy = 'merge' | 'replace' | 'retainKeys';

export const noMarkers: FieldMarkers = {};

/** Parses the notation above. Throws a `TypeError` for unknown words. */
export function parseMarkers(text: string): FieldMarkers {
  let markers: FieldMarkers = noMarkers;
  for (const match of text.matchAll(/([\w,]+)(?:\(([^)]*)\))?/g)) {
    markers = { ...markers, ...parseWord(match[1] ?? '', match[2]) };
  }
  return markers;
}

function parseWord(word: string, argument: string | undefined): FieldMarkers {
  switch (word) {
    case 'atomic':
    case 'set':
      return { listType: word };
    case 'map':
      return { listType: 'map', mapKeys: (argument ?? '').split(' ') };
    case 'granular':
      return { granular: true };
    case 'quantity':
      return { quantity: true };
    case 'default':
      return { default: JSON.parse(argument ?? '') as JsonValue };
    case 'merge':
    case 'replace':
    case 'retainKeys':
    case 'merge,retainKeys':
      return {
        patchStrategy: word.split(',') as PatchStrategy[],
        ...(argument === undefined ? {} : { patchMergeKey: argument }),
      };
    default:
      throw new TypeError(`unknown marker ${word}`);
  }
}
