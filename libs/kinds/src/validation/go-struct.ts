import { getOrCreate, isObject, jsonEquals } from '#machinery';
import { structs } from './go-structs';

/**
 * Converts a value to upstream's internal struct, as some error texts show it: with Go's field names and order, and all
 * unset fields. `go-structs` defines the structs.
 */
export function goStruct(value: unknown, struct: string): unknown {
  if (!isObject(value)) return null;
  const byName = new Map(Object.entries(value).map(([name, child]) => [name.toLowerCase(), child]));
  return Object.fromEntries(
    fieldsOf(struct).map(({ name, zero, embedded, list, type }) => {
      const child: unknown = byName.get(name.toLowerCase());
      if (isNothing(child)) return [name, embedded ? goStruct({}, type) : zero];
      if (type === '') return [name, child];
      return [name, list ? (child as unknown[]).map((item) => goStruct(item, type)) : goStruct(child, type)];
    }),
  );
}

/** Equal as the server's internal types hold them: fields that are absent, null or zero are the same. */
export function sameStruct(value: unknown, old: unknown, struct: string): boolean {
  return jsonEquals(goStruct(value, struct), goStruct(old, struct));
}

/** Empty lists count as unset. */
function isNothing(value: unknown): value is undefined | null {
  return value === undefined || value === null || (Array.isArray(value) && value.length === 0);
}

interface GoField {
  readonly name: string;
  readonly zero: '' | 0 | false | null;
  readonly embedded: boolean;
  readonly list: boolean;
  /** The field's struct; '' for other types. */
  readonly type: string;
}

const zeros = { '=': '', '#': 0, '!': false } as const;
const parsed = new Map<string, readonly GoField[]>();

function fieldsOf(struct: string): readonly GoField[] {
  return getOrCreate(parsed, struct, () =>
    (structs[struct] ?? '')
      .split(' ')
      .filter((word) => word !== '')
      .flatMap(parseField),
  );
}

function parseField(word: string): readonly GoField[] {
  const [, name = '', mark = '', type = ''] = /^(\w*)([=#!:*+]|\[\])?(\w*)$/.exec(word) ?? [];
  // Go inlines the fields of embedded structs.
  if (mark === '+') return fieldsOf(type);
  const zero = mark === '=' || mark === '#' || mark === '!' ? zeros[mark] : null;
  return [{ name, zero, embedded: mark === ':', list: mark === '[]', type }];
}
