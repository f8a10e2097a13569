import { type CelType, isDyn, isSameType } from '../values/types';

/** Type checking has taken more steps than the expression may. */
export class TooComplexError extends Error {
  override readonly name = 'TooComplexError';
}

/** The types that have been found for type parameters. */
export class Substitutions {
  /** Counts the parts of types that were visited. Each `map` of a list to `{x: x}` doubles a type. */
  steps = 0;
  private readonly types: Map<string, CelType>;
  private changes: (readonly [string, CelType | undefined])[] = [];

  constructor(
    private readonly maximumSteps: number,
    types: Iterable<readonly [string, CelType]> = [],
  ) {
    this.types = new Map(types);
  }

  get(name: string): CelType | undefined {
    return this.types.get(name);
  }

  set(name: string, type: CelType): void {
    this.changes.push([name, this.types.get(name)]);
    this.types.set(name, type);
  }

  /** Undoes the changes of an attempt that fails. */
  attempt(action: () => boolean): boolean {
    this.changes = [];
    if (action()) return true;
    for (const [name, type] of this.changes.reverse()) {
      if (type === undefined) this.types.delete(name);
      else this.types.set(name, type);
    }
    return false;
  }

  /** @throws TooComplexError */
  step(): void {
    if (++this.steps > this.maximumSteps) throw new TooComplexError();
  }
}

/**
 * Whether values of one type can be used where the other is expected. Type parameters take the types that make it so.
 * @param found is only changed if the result is true
 */
export function isAssignable(found: Substitutions, from: CelType, to: CelType): boolean {
  return areAssignable(found, [from], [to]);
}

export function areAssignable(found: Substitutions, from: readonly CelType[], to: readonly CelType[]): boolean {
  return found.attempt(() => unifyAll(found, from, to));
}

function unifyAll(found: Substitutions, from: readonly CelType[], to: readonly CelType[]): boolean {
  return (
    from.length === to.length &&
    from.every((type, index) => {
      const other = to[index];
      return other !== undefined && unify(found, type, other);
    })
  );
}

function unify(found: Substitutions, a: CelType, b: CelType): boolean {
  found.step();
  if (b.kind === 'parameter') {
    if (bind(found, a, b)) return true;
    if (found.get(b.name) !== undefined) return false;
  }
  if (a.kind === 'parameter') return bind(found, b, a);
  if (isDyn(a) || isDyn(b)) return true;
  if (a.kind === 'null' || b.kind === 'null') return isNullable(a.kind === 'null' ? b : a);
  if (a.kind !== b.kind) return false;
  if (a.kind === 'type') return true;
  return a.name === b.name && unifyAll(found, a.parameters, b.parameters);
}

function isNullable({ kind }: CelType): boolean {
  return ['null', 'opaque', 'struct', 'duration', 'timestamp'].includes(kind);
}

/** Takes a type for a parameter, or the more general one if it already has one. */
function bind(found: Substitutions, type: CelType, parameter: CelType): boolean {
  if (isSameType(type, parameter)) return true;
  const known = found.get(parameter.name);
  if (known !== undefined) {
    if (isSameType(type, known)) return true;
    if (!unify(found, type, known)) return false;
    const general = mostGeneral(type, known);
    if (!refersTo(found, general, parameter)) found.set(parameter.name, general);
    return true;
  }
  if (refersTo(found, type, parameter)) return false;
  found.set(parameter.name, type);
  return true;
}

function refersTo(found: Substitutions, type: CelType, parameter: CelType): boolean {
  found.step();
  if (isSameType(type, parameter)) return true;
  const known = type.kind === 'parameter' ? found.get(type.name) : undefined;
  if (known !== undefined) return refersTo(found, known, parameter);
  return type.parameters.some((part) => refersTo(found, part, parameter));
}

/** The more general one of two types that can be assigned to each other. */
export function mostGeneral(a: CelType, b: CelType): CelType {
  return isAtLeastAsGeneral(a, b) ? a : b;
}

function isAtLeastAsGeneral(a: CelType, b: CelType): boolean {
  if (a.kind === 'dyn' || a.kind === 'parameter') return true;
  if (b.kind === 'dyn' || b.kind === 'parameter' || a.kind !== b.kind) return false;
  return (
    a.name === b.name &&
    a.parameters.length === b.parameters.length &&
    a.parameters.every((part, index) => isAtLeastAsGeneral(part, b.parameters[index] ?? part))
  );
}

/** Replaces type parameters with the types that have been found. @param open replaces the others */
export function substitute(found: Substitutions, type: CelType, open?: CelType): CelType {
  found.step();
  if (type.kind === 'parameter') {
    const known = found.get(type.name);
    return known === undefined ? (open ?? type) : substitute(found, known, open);
  }
  if (type.parameters.length === 0) return type;
  return { ...type, parameters: type.parameters.map((part) => substitute(found, part, open)) };
}
