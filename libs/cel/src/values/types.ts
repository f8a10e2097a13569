/** What a value can be, as the type checker sees it. */
export interface CelType {
  readonly kind:
    | 'bool'
    | 'bytes'
    | 'double'
    | 'duration'
    | 'dyn'
    | 'error'
    | 'int'
    | 'list'
    | 'map'
    | 'null'
    | 'opaque'
    | 'parameter'
    | 'string'
    | 'struct'
    | 'timestamp'
    | 'type'
    | 'uint';
  /** The name of the type in error messages. */
  readonly name: string;
  /** The item of a list, the key and the value of a map, the value of an optional. */
  readonly parameters: readonly CelType[];
  /** The fields of a struct, by their names in expressions. */
  readonly fields?: ReadonlyMap<string, CelType>;
}

function simple(kind: CelType['kind'], name: string = kind): CelType {
  return { kind, name, parameters: [] };
}

export const types = {
  bool: simple('bool'),
  bytes: simple('bytes'),
  double: simple('double'),
  duration: simple('duration'),
  dyn: simple('dyn'),
  error: simple('error', '!error!'),
  int: simple('int'),
  null: simple('null'),
  string: simple('string'),
  timestamp: simple('timestamp'),
  type: simple('type'),
  uint: simple('uint'),
} as const;

export function listOf(item: CelType): CelType {
  return { kind: 'list', name: 'list', parameters: [item] };
}

export function mapOf(key: CelType, value: CelType): CelType {
  return { kind: 'map', name: 'map', parameters: [key, value] };
}

export function optionalOf(value: CelType): CelType {
  return { kind: 'opaque', name: 'optional_type', parameters: [value] };
}

export function typeOf(value: CelType): CelType {
  return { kind: 'type', name: 'type', parameters: [value] };
}

export function structOf(name: string, fields: ReadonlyMap<string, CelType>): CelType {
  return { kind: 'struct', name, parameters: [], fields };
}

export function isDyn({ kind }: CelType): boolean {
  return kind === 'dyn' || kind === 'error';
}

/** The value of an optional type; undefined for other types. */
export function unwrapOptional({ kind, name, parameters }: CelType): CelType | undefined {
  return kind === 'opaque' && name === 'optional_type' ? parameters[0] : undefined;
}

/** `map(string, list(int))`. */
export function formatType({ name, parameters }: CelType): string {
  return parameters.length === 0 ? name : `${name}(${parameters.map(formatType).join(', ')})`;
}

export function isSameType(a: CelType, b: CelType): boolean {
  return (
    a === b ||
    (a.kind === b.kind &&
      a.name === b.name &&
      a.parameters.length === b.parameters.length &&
      a.parameters.every((parameter, index) => isSameType(parameter, b.parameters[index] ?? types.error)))
  );
}

const words: Readonly<Record<string, CelType>> = types;

/**
 * Reads a type in the notation of declarations: `map<string, list<A>>`. Single capital letters are type parameters, names with a dot
 * are types of Kubernetes.
 */
export function parseType(text: string): CelType {
  const match = /^([\w.]+)(?:<(.*)>)?$/.exec(text.trim());
  if (match === null) throw new TypeError(`invalid type ${text}`);
  const [, name = '', inner = ''] = match;
  const parameters = splitTypes(inner).map(parseType);
  const [first = types.dyn, second = types.dyn] = parameters;
  switch (name) {
    case 'list':
      return listOf(first);
    case 'map':
      return mapOf(first, second);
    case 'optional':
      return optionalOf(first);
    case 'type':
      return parameters.length === 0 ? types.type : typeOf(first);
    default:
      if (/^[A-Z]$/.test(name)) return simple('parameter', name);
      // The addresses are opaque types upstream, all others are structs.
      return words[name] ?? simple(name.startsWith('net.') ? 'opaque' : 'struct', name);
  }
}

/** Splits at the commas outside of angle brackets. */
export function splitTypes(text: string): readonly string[] {
  const parts: string[] = [];
  let depth = 0;
  let start = 0;
  for (let index = 0; index < text.length; index++) {
    const character = text.charAt(index);
    if (character === '<') depth += 1;
    else if (character === '>') depth -= 1;
    else if (character === ',' && depth === 0) {
      parts.push(text.slice(start, index));
      start = index + 1;
    }
  }
  const last = text.slice(start);
  return last.trim() === '' ? parts : [...parts, last];
}
