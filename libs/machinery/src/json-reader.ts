import { goQuote, shorten } from './go-text';
import { setOwn } from './json-tree';
import { type JsonValue } from './objects';

/** The text is not JSON, or is nested too deeply. The message is the one of Go's `encoding/json`. */
export class JsonSyntaxError extends Error {
  override readonly name = 'JsonSyntaxError';
}

/** The members of a JSON object in the order of the text, including duplicates. */
export class JsonMembers {
  constructor(readonly entries: readonly (readonly [key: string, value: JsonNode])[]) {}
}

/** A JSON value with everything that `JSON.parse` drops: duplicate keys, their order, and the digits of large integers. */
export type JsonNode = string | number | bigint | boolean | null | JsonMembers | readonly JsonNode[];

/**
 * Go accepts 10,000 levels. This limit is lower, so that recursive functions cannot exhaust the stack. No API object comes near
 * it.
 */
export const maximumDepth = 1_000;

/** Reads a JSON text completely. Several times slower than `JSON.parse`. Throws `JsonSyntaxError`. */
export function readJsonNodes(text: string, depthLimit = maximumDepth): JsonNode {
  return new JsonReader(text, depthLimit).document();
}

/** The value of a node. The last of several duplicate keys wins. */
export function valueOfNode(node: JsonNode): JsonValue {
  if (node instanceof JsonMembers) {
    const object: Record<string, JsonValue> = {};
    for (const [key, value] of node.entries) setOwn(object, key, valueOfNode(value));
    return object;
  }
  return typeof node === 'object' && node !== null ? node.map(valueOfNode) : node;
}

/** An integer that a double holds exactly stays a number; a larger one becomes a bigint. */
export function numberOf(digits: string): number | bigint {
  const value = Number(digits);
  // JavaScript would write it as null.
  if (!Number.isFinite(value)) {
    throw new JsonSyntaxError(`json: cannot unmarshal number ${shorten(digits)} into Go value of type float64`);
  }
  return Number.isSafeInteger(value) || !/^-?\d+$/.test(digits) ? value : BigInt(digits);
}

/** Parses JSON with Go's error messages. */
class JsonReader {
  private position = 0;
  private depth = 0;

  constructor(
    private readonly text: string,
    private readonly depthLimit: number,
  ) {}

  document(): JsonNode {
    const value = this.value();
    this.space();
    if (this.position < this.text.length) this.fail('after top-level value');
    return value;
  }

  private space(): void {
    while (isSpace(this.text.charCodeAt(this.position))) this.position++;
  }

  private fail(context: string): never {
    if (this.position >= this.text.length) throw new JsonSyntaxError('unexpected end of JSON input');
    // Go reads bytes, and shows the first one of a longer character as Latin-1.
    const [byte = 0] = Buffer.from(String.fromCodePoint(this.text.codePointAt(this.position) ?? 0));
    const character = String.fromCharCode(byte);
    const quoted = character === "'" ? `'\\''` : character === '"' ? `'"'` : `'${goQuote(character).slice(1, -1)}'`;
    throw new JsonSyntaxError(`invalid character ${quoted} ${context}`);
  }

  private value(): JsonNode {
    this.space();
    const first = this.text[this.position] ?? '';
    if (first === '{') return this.nested(() => this.object());
    if (first === '[') return this.nested(() => this.list());
    if (first === '"') return this.string();
    if (first === 't') return this.literal('true', true);
    if (first === 'f') return this.literal('false', false);
    if (first === 'n') return this.literal('null', null);
    if (first === '-' || (first >= '0' && first <= '9')) return this.number();
    this.fail('looking for beginning of value');
  }

  private nested(parse: () => JsonNode): JsonNode {
    if (++this.depth > this.depthLimit) throw new JsonSyntaxError('exceeded max depth');
    this.position++;
    this.space();
    const value = parse();
    this.depth--;
    return value;
  }

  private object(): JsonMembers {
    const entries: (readonly [string, JsonNode])[] = [];
    if (this.accept('}')) return new JsonMembers(entries);
    for (;;) {
      if (this.text[this.position] !== '"') this.fail('looking for beginning of object key string');
      const key = this.string();
      this.space();
      if (!this.accept(':')) this.fail('after object key');
      entries.push([key, this.value()]);
      this.space();
      if (this.accept('}')) return new JsonMembers(entries);
      if (!this.accept(',')) this.fail('after object key:value pair');
      this.space();
    }
  }

  private list(): JsonNode[] {
    const items: JsonNode[] = [];
    if (this.accept(']')) return items;
    for (;;) {
      items.push(this.value());
      this.space();
      if (this.accept(']')) return items;
      if (!this.accept(',')) this.fail('after array element');
    }
  }

  private accept(character: string): boolean {
    if (this.text[this.position] !== character) return false;
    this.position++;
    return true;
  }

  private string(): string {
    const start = this.position;
    for (this.position++; this.text[this.position] !== '"'; this.position++) {
      if (this.position >= this.text.length || this.text.charCodeAt(this.position) < 0x20)
        this.fail('in string literal');
      if (this.text[this.position] === '\\') this.escape();
    }
    this.position++;
    return JSON.parse(this.text.slice(start, this.position)) as string;
  }

  private escape(): void {
    this.position++;
    if (this.text[this.position] === 'u') {
      for (let count = 0; count < 4; count++) {
        this.position++;
        if (!/[0-9a-fA-F]/.test(this.text[this.position] ?? '')) this.fail('in \\u hexadecimal character escape');
      }
    } else if (!'"\\/bfnrt'.includes(this.text[this.position] ?? ' ')) this.fail('in string escape code');
  }

  private literal<T>(word: string, value: T): T {
    for (const character of word) {
      if (!this.accept(character)) this.fail(`in literal ${word} (expecting '${character}')`);
    }
    return value;
  }

  private number(): number | bigint {
    const start = this.position;
    this.accept('-');
    if (!this.accept('0') && !this.digits()) this.fail('in numeric literal');
    if (this.accept('.') && !this.digits()) this.fail('after decimal point in numeric literal');
    if (this.accept('e') || this.accept('E')) {
      if (!this.accept('+')) this.accept('-');
      if (!this.digits()) this.fail('in exponent of numeric literal');
    }
    return numberOf(this.text.slice(start, this.position));
  }

  private digits(): boolean {
    const start = this.position;
    while (isDigit(this.text.charCodeAt(this.position))) this.position++;
    return this.position > start;
  }
}

function isDigit(code: number): boolean {
  return code >= 48 && code <= 57;
}

/** Whether a character code is one of JSON's four white space characters. */
export function isSpace(code: number): boolean {
  return code === 32 || code === 10 || code === 13 || code === 9;
}
