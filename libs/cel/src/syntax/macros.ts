import { type FoldNode, makeNode, type Node } from './nodes';

/** Reports a misuse of a macro. @returns a node that stands for it */
type Report = (at: number, message: string) => Node;

/** The variable in which folds collect their result. Expressions cannot contain its name. */
export const accumulatorName = '@result';
const unusedName = '#unused';

interface Use {
  readonly target: Node;
  readonly args: readonly Node[];
  readonly at: number;
}

/** Expands `has`, `all`, `map` and the other macros to folds. Undefined if the call is none. */
export function expandMacro(
  name: string,
  target: Node | undefined,
  args: readonly Node[],
  at: number,
  report: Report,
): Node | undefined {
  if (target === undefined)
    return name === 'has' && args.length === 1 ? expandHas(args[0] as Node, at, report) : undefined;
  const use = { target, args, at };
  if ((name === 'optMap' || name === 'optFlatMap') && args.length === 2) return expandOptional(name, use, report);
  if (name === 'sortBy' && args.length === 2) return expandSortBy(use, report);
  const macro = Object.hasOwn(macros, name) ? macros[name] : undefined;
  const count = macro?.variables(args.length) ?? 0;
  if (macro === undefined || count === 0) return undefined;
  const variables: string[] = [];
  for (const variable of args.slice(0, count)) {
    if (variable.kind !== 'ident') return report(variable.at, 'argument must be a simple name');
    if (variables.includes(variable.name)) return report(variable.at, `duplicate variable name: ${variable.name}`);
    variables.push(variable.name);
  }
  const [variable = '', second] = variables;
  return makeNode({
    kind: 'fold',
    at,
    range: target,
    variable,
    second,
    accumulator: accumulatorName,
    ...macro.fold(args.slice(count), at, variable),
  });
}

type Fold = Pick<FoldNode, 'initial' | 'condition' | 'step' | 'result'>;

interface Macro {
  /** Number of variables for a number of arguments; 0 if the macro does not take so many. */
  variables(count: number): number;
  fold(args: readonly Node[], at: number, variable: string): Fold;
}

const literal = (at: number, value: unknown): Node => makeNode({ kind: 'literal', at, value });
const accumulator = (at: number): Node => makeNode({ kind: 'ident', at, name: accumulatorName });
const call = (at: number, name: string, ...args: Node[]): Node =>
  makeNode({ kind: 'call', at, name, target: undefined, args });

/** With one variable or two, and as many arguments as `own` says. */
const counts =
  (...own: readonly number[]) =>
  (count: number): number =>
    own.includes(count - 1) ? 1 : own.includes(count - 2) ? 2 : 0;
const onlyTwo = (count: number): number => (count === 3 || count === 4 ? 2 : 0);

function quantifier(name: '_&&_' | '_||_'): Macro {
  return {
    variables: counts(1),
    fold([predicate], at) {
      const isAll = name === '_&&_';
      const going = isAll ? accumulator(at) : call(at, '!_', accumulator(at));
      return {
        initial: literal(at, isAll),
        condition: call(at, '@not_strictly_false', going),
        step: call(at, name, accumulator(at), predicate as Node),
        result: accumulator(at),
      };
    },
  };
}

const existsOne: Macro = {
  variables: counts(1),
  fold: ([predicate], at) => ({
    initial: literal(at, 0n),
    condition: literal(at, true),
    step: call(at, '_?_:_', predicate as Node, call(at, '_+_', accumulator(at), literal(at, 1n)), accumulator(at)),
    result: call(at, '_==_', accumulator(at), literal(at, 1n)),
  }),
};

/** Collects values. With two arguments, the first one selects them. */
function collector(
  variables: Macro['variables'],
  empty: (at: number) => Node,
  add: (at: number, value: Node, variable: string) => Node,
): Macro {
  return {
    variables,
    fold(args, at, variable) {
      const step = add(at, args.at(-1) as Node, variable);
      return {
        initial: empty(at),
        condition: literal(at, true),
        step: args.length === 1 ? step : call(at, '_?_:_', args[0] as Node, step, accumulator(at)),
        result: accumulator(at),
      };
    },
  };
}

const emptyList = (at: number): Node => makeNode({ kind: 'list', at, items: [], optional: new Set() });
const emptyMap = (at: number): Node => makeNode({ kind: 'map', at, entries: [] });

function append(at: number, value: Node): Node {
  const items = makeNode({ kind: 'list', at, items: [value], optional: new Set() });
  return makeNode({
    kind: 'call',
    at,
    name: '_+_',
    target: undefined,
    args: [accumulator(at), items],
    isAppend: true,
  });
}

function insert(at: number, ...entry: Node[]): Node {
  const args = [accumulator(at), ...entry];
  return makeNode({ kind: 'call', at, name: 'cel.@mapInsert', target: undefined, args, isAppend: true });
}

const transformList = collector(onlyTwo, emptyList, append);

const macros: Readonly<Record<string, Macro | undefined>> = {
  all: quantifier('_&&_'),
  exists: quantifier('_||_'),
  exists_one: existsOne,
  existsOne,
  map: collector((count) => (count === 2 || count === 3 ? 1 : 0), emptyList, append),
  filter: {
    variables: (count) => (count === 2 ? 1 : 0),
    fold: ([predicate], at, variable) => ({
      initial: emptyList(at),
      condition: literal(at, true),
      step: call(
        at,
        '_?_:_',
        predicate as Node,
        append(at, makeNode({ kind: 'ident', at, name: variable })),
        accumulator(at),
      ),
      result: accumulator(at),
    }),
  },
  transformList,
  transformMap: collector(onlyTwo, emptyMap, (at, value, variable) =>
    insert(at, makeNode({ kind: 'ident', at, name: variable }), value),
  ),
  transformMapEntry: collector(onlyTwo, emptyMap, (at, value) => insert(at, value)),
};

function expandHas(argument: Node, at: number, report: Report): Node {
  if (argument.kind !== 'select') return report(argument.at, 'invalid argument to has() macro');
  return makeNode({ kind: 'select', at, operand: argument.operand, field: argument.field, isTest: true });
}

/** `list.sortBy(x, x.name)` sorts by the list `list.map(x, x.name)`. */
function expandSortBy({ target, args, at }: Use, report: Report): Node | undefined {
  const keys = expandMacro('map', target, args, at, report);
  if (keys?.kind !== 'fold') return keys;
  return makeNode({ kind: 'call', at, name: '@sortByAssociatedKeys', target, args: [keys] });
}

/** `cel.bind(x, value, result)`: the result may use the value as `x`. */
export function expandBinding([variable, value, result]: readonly Node[], at: number, report: Report): Node {
  if (variable?.kind !== 'ident') {
    return report(variable?.at ?? at, 'cel.bind() variable names must be simple identifiers');
  }
  return bind(at, variable.name, value as Node, result as Node);
}

/** A fold without items, whose accumulator is the variable. */
function bind(at: number, name: string, value: Node, result: Node): Node {
  return makeNode({
    kind: 'fold',
    at,
    range: emptyList(at),
    variable: unusedName,
    second: undefined,
    accumulator: name,
    initial: value,
    condition: literal(at, false),
    step: makeNode({ kind: 'ident', at, name }),
    result,
  });
}

/** `optional.optMap(x, f(x))` becomes `optional.hasValue() ? optional.of(f(optional.value())) : optional.none()`. */
function expandOptional(name: string, { target, args: [variable, value], at }: Use, report: Report): Node {
  if (variable?.kind !== 'ident') {
    return report(variable?.at ?? at, `${name}() variable name must be a simple identifier`);
  }
  const method = (method: string): Node => makeNode({ kind: 'call', at, name: method, target, args: [] });
  const bound = bind(at, variable.name, method('value'), value as Node);
  const some = name === 'optMap' ? call(at, 'optional.of', bound) : bound;
  return call(at, '_?_:_', method('hasValue'), some, call(at, 'optional.none'));
}
