import { type Entry, keywords, makeNode, type Node } from './nodes';
import { unquote, unquoteBytes } from './literals';
import { expandBinding, expandMacro } from './macros';
import { CompilationError, type Problem } from './problems';
import { type Token, tokenize } from './tokens';
import { Uint } from '../values/numbers';

/** Names that the parser resolves, because they look like fields and methods. */
export interface Names {
  /** Functions such as `sets.contains`. */
  isFunction(name: string): boolean;
  /** Variables such as `authorizer.requestResource`. */
  isVariable(name: string): boolean;
  /** Whether the macro `cel.bind` is known. Default false. */
  readonly hasBindings?: boolean;
}

/** Upstream's limits. */
const maximumDepth = 250;
const maximumLength = 100_000;

const starts =
  "'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER";

const relations = new Set(['<', '<=', '>=', '>', '==', '!=', 'in']);
const sums = new Set(['+', '-']);
const products = new Set(['*', '/', '%']);

/** @throws CompilationError */
export function parse(source: string, names: Names): Node {
  const length = [...source].length;
  if (length > maximumLength) {
    const message = `expression code point size exceeds limit: size: ${length}, limit ${maximumLength}`;
    throw new CompilationError('', [{ at: 0, message }]);
  }
  return new Parser(source, names).parse();
}

class Parser {
  private readonly tokens: readonly Token[];
  private readonly problems: Problem[];
  private position = 0;
  private nesting = 0;

  constructor(
    private readonly source: string,
    private readonly names: Names,
  ) {
    const { tokens, problems } = tokenize(source);
    this.tokens = tokens;
    this.problems = [...problems];
  }

  parse(): Node {
    const node = this.expression();
    if (this.next.kind !== 'end') {
      const isLast = this.tokens[this.position + 1]?.kind === 'end';
      throw this.fail(
        `Syntax error: ${isLast ? 'extraneous' : 'mismatched'} input '${this.next.text}' expecting <EOF>`,
      );
    }
    if (this.problems.length > 0) throw new CompilationError(this.source, this.problems);
    return node;
  }

  private get next(): Token {
    return this.tokens[this.position] ?? { kind: 'end', text: '<EOF>', at: this.source.length };
  }

  private take(): Token {
    const token = this.next;
    this.position += 1;
    return token;
  }

  private takeIf(text: string): Token | undefined {
    const { kind, text: given } = this.next;
    return given === text && (kind === 'symbol' || kind === 'ident') ? this.take() : undefined;
  }

  /** @param others the tokens that could also follow here */
  private expect(text: string, ...others: readonly string[]): Token {
    const token = this.takeIf(text);
    if (token !== undefined) return token;
    const given = this.next.text;
    const all = [text, ...others].map((one) => `'${one}'`);
    throw this.fail(
      others.length === 0
        ? `Syntax error: missing '${text}' at '${given}'`
        : `Syntax error: mismatched input '${given}' expecting {${all.join(', ')}}`,
    );
  }

  private fail(message: string, at = this.next.at): CompilationError {
    return new CompilationError(this.source, [...this.problems, { at, message }]);
  }

  private report(at: number, message: string): Node {
    this.problems.push({ at, message });
    return makeNode({ kind: 'literal', at, value: null });
  }

  private check(node: Node): Node {
    if (node.depth > maximumDepth) throw this.fail('max recursion depth exceeded', node.at);
    return node;
  }

  private expression(closing = ''): Node {
    if (++this.nesting > maximumDepth) throw this.fail(`expression recursion limit exceeded: ${maximumDepth}`);
    const condition = this.logical('||', () => this.logical('&&', () => this.binary(0, closing)));
    const operator = this.takeIf('?');
    let node = condition;
    if (operator !== undefined) {
      const yes = this.logical('||', () => this.logical('&&', () => this.binary(0)));
      this.expect(':');
      node = this.call('_?_:_', operator.at, [condition, yes, this.expression()]);
    }
    this.nesting -= 1;
    return this.check(node);
  }

  private logical(symbol: '&&' | '||', term: () => Node): Node {
    const first = term();
    if (this.next.text !== symbol || this.next.kind !== 'symbol') return first;
    const { at } = this.next;
    const terms = [first];
    while (this.takeIf(symbol) !== undefined) terms.push(term());
    return this.call(`_${symbol}_`, at, terms);
  }

  /** Relations, sums and products, in the order of their precedence. */
  private binary(level: number, closing = ''): Node {
    const operators = [relations, sums, products][level];
    if (operators === undefined) return this.unary(closing);
    let left = this.binary(level + 1, closing);
    while (operators.has(this.next.text) && (this.next.kind === 'symbol' || this.next.text === 'in')) {
      const { text, at } = this.take();
      left = this.check(this.call(text === 'in' ? '@in' : `_${text}_`, at, [left, this.binary(level + 1)]));
    }
    return left;
  }

  private unary(closing: string): Node {
    const { at, text, kind } = this.next;
    if (kind !== 'symbol' || (text !== '!' && text !== '-')) return this.member(closing);
    let count = 0;
    while (this.takeIf(text) !== undefined) count += 1;
    const number = this.next;
    if (text === '-' && count === 1 && (number.kind === 'int' || number.kind === 'double')) {
      // Part of the literal, since the smallest integer has no positive counterpart.
      return this.members(this.number(this.take(), at, '-'));
    }
    const operand = this.member('');
    return count % 2 === 0 ? operand : this.call(text === '!' ? '!_' : '-_', at, [operand]);
  }

  private member(closing: string): Node {
    return this.members(this.primary(closing));
  }

  private members(first: Node): Node {
    let node = first;
    for (;;) {
      const dot = this.takeIf('.');
      if (dot !== undefined) {
        node = this.check(this.field(node, dot));
        continue;
      }
      const bracket = this.takeIf('[');
      if (bracket === undefined) return node;
      const name = this.takeIf('?') === undefined ? '_[_]' : '_[?_]';
      const index = this.expression();
      this.expect(']');
      node = this.check(this.call(name, bracket.at, [node, index]));
    }
  }

  private field(operand: Node, dot: Token): Node {
    const isOptional = this.takeIf('?') !== undefined;
    const { kind, text, at } = this.next;
    if (kind !== 'ident' || text === 'in' || text === 'true' || text === 'false' || text === 'null') {
      throw this.fail(`Syntax error: no viable alternative at input '.${kind === 'end' ? '' : text}'`);
    }
    this.take();
    if (isOptional) {
      return this.call('_?._', dot.at, [operand, makeNode({ kind: 'literal', at, value: text })]);
    }
    const open = this.takeIf('(');
    if (open !== undefined) return this.method(operand, text, open.at, this.list(')', 'arguments'));
    const name = qualifiedName(operand);
    if (name !== undefined && this.names.isVariable(`${name}.${text}`)) {
      return makeNode({ kind: 'ident', at: operand.at, name: `${name}.${text}` });
    }
    return makeNode({ kind: 'select', at: dot.at, operand, field: text, isTest: false });
  }

  private method(target: Node, name: string, at: number, args: readonly Node[]): Node {
    const report = (place: number, message: string): Node => this.report(place, message);
    if (this.names.hasBindings === true && name === 'bind' && args.length === 3 && isIdentifier(target, 'cel')) {
      return expandBinding(args, at, report);
    }
    const expanded = expandMacro(name, target, args, at, report);
    if (expanded !== undefined) return expanded;
    const namespace = qualifiedName(target);
    if (namespace !== undefined && this.names.isFunction(`${namespace}.${name}`)) {
      return this.call(`${namespace}.${name}`, at, args);
    }
    return makeNode({ kind: 'call', at, name, target, args });
  }

  private primary(closing: string): Node {
    const token = this.next;
    const { kind, text, at } = token;
    switch (kind) {
      case 'int':
      case 'uint':
      case 'double':
        return this.number(this.take(), at, '');
      case 'string':
      case 'bytes':
        this.take();
        return this.text(token);
      case 'ident':
        if (text !== 'in') return this.identifier(this.take());
        break;
      case 'symbol':
        if (text === '(') return this.group();
        if (text === '[') return this.literalList();
        if (text === '{') return makeNode({ kind: 'map', at: this.take().at, entries: this.entries(true) });
        if (text === '.' && this.tokens[this.position + 1]?.kind === 'ident') {
          this.take();
          return this.identifier(this.take());
        }
        break;
      case 'end':
    }
    const following = this.tokens[this.position + 1];
    // Upstream's parser drops a token if an expression begins after it.
    const isExtra =
      kind !== 'end' && following !== undefined && following.kind !== 'symbol' && following.kind !== 'end';
    const expected = closing === ')' ? starts.replace("'(', ", "'(', ')', ") : starts;
    throw this.fail(`Syntax error: ${isExtra ? 'extraneous' : 'mismatched'} input '${text}' expecting {${expected}}`);
  }

  private group(): Node {
    this.take();
    const node = this.expression();
    this.expect(')');
    return node;
  }

  private literalList(): Node {
    const { at } = this.take();
    const optional = new Set<number>();
    const items = this.list(']', 'items', (index) => {
      if (this.takeIf('?') !== undefined) optional.add(index);
    });
    return makeNode({ kind: 'list', at, items, optional });
  }

  private identifier({ text, at }: Token): Node {
    if (text === 'true' || text === 'false') return makeNode({ kind: 'literal', at, value: text === 'true' });
    if (text === 'null') return makeNode({ kind: 'literal', at, value: null });
    if (keywords.has(text)) return this.report(at, `reserved identifier: ${text}`);
    const open = this.takeIf('(');
    if (open !== undefined) {
      const args = this.list(')', 'arguments');
      const expanded = expandMacro(text, undefined, args, open.at, (place, message) => this.report(place, message));
      return expanded ?? this.call(text, open.at, args);
    }
    const object = this.objectName(text);
    if (object === undefined) return makeNode({ kind: 'ident', at, name: text });
    const brace = this.take();
    return makeNode({ kind: 'struct', at: brace.at, name: object, entries: this.entries(false) });
  }

  /** The name of an object if one follows: `Object.spec` in `Object.spec{replicas: 1}`. */
  private objectName(first: string): string | undefined {
    let name = first;
    let position = this.position;
    while (this.tokens[position]?.text === '.' && this.tokens[position + 1]?.kind === 'ident') {
      name += `.${this.tokens[position + 1]?.text}`;
      position += 2;
    }
    const { kind, text } = this.tokens[position] ?? this.next;
    if (kind !== 'symbol' || text !== '{') return undefined;
    this.position = position;
    return name;
  }

  private entries(isMap: boolean): readonly Entry[] {
    const entries: Entry[] = [];
    while (this.takeIf('}') === undefined) {
      const isOptional = this.takeIf('?') !== undefined;
      const token = this.next;
      let key: Node;
      if (isMap) key = this.expression();
      else if (token.kind === 'ident') {
        this.take();
        key = makeNode({ kind: 'literal', at: token.at, value: token.text });
      } else throw this.fail(`Syntax error: mismatched input '${token.text}' expecting {'}', ',', '?', IDENTIFIER}`);
      const { at } = this.expect(':');
      entries.push({ key, value: this.expression(), isOptional, at });
      if (this.takeIf(',') === undefined && this.next.text !== '}') this.expect('}', ',');
    }
    return entries;
  }

  private list(closing: ')' | ']', kind: 'arguments' | 'items', before?: (index: number) => void): readonly Node[] {
    const nodes: Node[] = [];
    while (this.takeIf(closing) === undefined) {
      before?.(nodes.length);
      nodes.push(this.expression(nodes.length === 0 ? closing : ''));
      if (this.takeIf(',') === undefined) {
        this.expect(closing, ',');
        break;
      }
      // Only lists may end with a comma.
      if (kind === 'arguments' && this.next.text === closing) nodes.push(this.expression());
    }
    return nodes;
  }

  private number({ kind, text }: Token, at: number, sign: string): Node {
    if (kind === 'double') return makeNode({ kind: 'literal', at, value: Number(sign + text) });
    const digits = kind === 'uint' ? text.slice(0, -1) : text;
    const value = sign === '-' ? -BigInt(digits) : BigInt(digits);
    const [minimum, maximum] = kind === 'uint' ? [0n, 2n ** 64n] : [-(2n ** 63n), 2n ** 63n];
    if (value < minimum || value >= maximum) return this.report(at, `invalid ${kind} literal`);
    return makeNode({ kind: 'literal', at, value: kind === 'uint' ? new Uint(value) : value });
  }

  private text({ kind, text, at }: Token): Node {
    try {
      return makeNode({ kind: 'literal', at, value: kind === 'bytes' ? unquoteBytes(text) : unquote(text) });
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      return this.report(at, 'invalid unicode code point');
    }
  }

  private call(name: string, at: number, args: readonly Node[]): Node {
    return makeNode({ kind: 'call', at, name, target: undefined, args });
  }
}

/** The text of a chain such as `a.b.c`. */
function qualifiedName(node: Node): string | undefined {
  if (node.kind === 'ident') return node.name;
  if (node.kind !== 'select' || node.isTest) return undefined;
  const name = qualifiedName(node.operand);
  return name === undefined ? undefined : `${name}.${node.field}`;
}

function isIdentifier(node: Node, name: string): boolean {
  return node.kind === 'ident' && node.name === name;
}
