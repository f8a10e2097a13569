import { goQuote } from './go-text';

/** The value that go-yaml decodes a scalar to. Timestamps stay strings. */
export type YamlScalar = string | number | bigint | boolean | null;

/** go-yaml also reads the letters `y` and `n` as booleans. Here they are strings, so that an object can be named `n`. */
const words = new Map<string, YamlScalar>([
  ...['', '~', 'null', 'Null', 'NULL'].map((word) => [word, null] as const),
  ...['yes', 'Yes', 'YES', 'true', 'True', 'TRUE', 'on', 'On', 'ON'].map((word) => [word, true] as const),
  ...['no', 'No', 'NO', 'false', 'False', 'FALSE', 'off', 'Off', 'OFF'].map((word) => [word, false] as const),
  ...['.nan', '.NaN', '.NAN'].map((word) => [word, NaN] as const),
  ...['.inf', '.Inf', '.INF', '+.inf', '+.Inf', '+.INF'].map((word) => [word, Infinity] as const),
  ...['-.inf', '-.Inf', '-.INF'].map((word) => [word, -Infinity] as const),
]);

const integer = /^([-+]?)(0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+|0[0-7]*|[1-9]\d*)$/;
const float = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;
const maxUint64 = (1n << 64n) - 1n;

/** Resolves a plain scalar by the rules of go-yaml v2: YAML 1.1 without sexagesimal numbers, and with `0o400`. */
export function resolvePlain(text: string): YamlScalar {
  const word = words.get(text);
  if (word !== undefined) return word;
  if (!/^[-+.\d]/.test(text)) return text;
  // Underscores may stand anywhere in a number that begins with a digit or a sign, and elsewhere between digits.
  const plain = text.startsWith('.') ? text.replace(/(?<=\d)_(?=\d)/g, '') : text.replaceAll('_', '');
  const whole = integerOf(plain);
  if (whole !== undefined) return whole;
  const value = float.test(plain) ? Number(plain) : NaN;
  return Number.isFinite(value) ? value : text;
}

/** Undefined if the text is not an integer of at most 64 bits. Longer decimal integers are decoded as floats. */
function integerOf(text: string): number | bigint | undefined {
  const [, sign = '', digits = ''] = integer.exec(text) ?? [];
  // Converting a long text takes long, and leading zeros aside, 64 bits have at most 64 digits.
  if (digits === '' || digits.replace(/^0[xXoObB]?0*/, '').length > 64) return undefined;
  // JavaScript has no octal numbers with a bare leading zero.
  const magnitude = BigInt(digits.replace(/^0(?=[0-7])/, '0o'));
  const value = sign === '-' ? -magnitude : magnitude;
  const fits = BigInt.asIntN(64, value) === value || (sign === '' && value <= maxUint64);
  if (!fits) return undefined;
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

const tagPrefix = 'tag:yaml.org,2002:';

/** Resolves a scalar with an explicit tag. Unknown tags give strings. Throws an `Error` if the text does not fit the tag. */
export function resolveTagged(text: string, tag: string): YamlScalar {
  const type = tag.startsWith(tagPrefix) ? tag.slice(tagPrefix.length) : '';
  if (type === 'binary') return decodeBinary(text);
  if (!['bool', 'int', 'float', 'null'].includes(type)) return text;
  const value = resolvePlain(text);
  const actual = typeOf(value);
  if (type === 'float' && actual === 'int') return Number(value);
  if (actual === type) return value;
  throw new Error(`cannot decode !!${actual} \`${text}\` as a !!${type}`);
}

function decodeBinary(text: string): string {
  const compact = text.replace(/[\r\n]/g, '');
  if (!/^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/.test(compact)) {
    throw new Error('!!binary value contains invalid base64 data');
  }
  return Buffer.from(compact, 'base64').toString('utf8');
}

function typeOf(value: YamlScalar): string {
  if (value === null) return 'null';
  if (typeof value === 'string') return 'str';
  if (typeof value === 'boolean') return 'bool';
  return typeof value === 'bigint' || Number.isInteger(value) ? 'int' : 'float';
}

/** The JSON key of a scalar, as sigs.k8s.io/yaml converts it. `source` is its text. Undefined for null, which cannot be a key. */
export function keyText(key: YamlScalar, source: string): string | undefined {
  if (key === null) return undefined;
  const isFloat = typeof key === 'number' && integerOf(source.replaceAll('_', '')) === undefined;
  return isFloat ? floatKeyText(key) : String(key);
}

/** Go's `FormatFloat(key, 'g', -1, 32)`: the shortest text that gives the same float32. */
function floatKeyText(key: number): string {
  if (!Number.isFinite(key)) return Number.isNaN(key) ? '.nan' : key > 0 ? '.inf' : '-.inf';
  const single = Math.fround(key);
  let digits = 1;
  while (digits < 9 && Math.fround(Number(single.toPrecision(digits))) !== single) digits++;
  const [mantissa = '', exponent = '0'] = single.toExponential(digits - 1).split('e');
  const power = Number(exponent);
  if (power >= -4 && power < 6) return String(Number(single.toPrecision(digits)));
  return `${mantissa}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`;
}

/** Go's `%#v` of a key, for errors about duplicate keys. */
export function shownKey(key: YamlScalar): string {
  return typeof key === 'string' ? goQuote(key) : String(key);
}
