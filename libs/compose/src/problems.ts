export interface Position {
  readonly file: string;
  readonly line: number;
}

/** Reports something that harms nobody who does not read it. What does harm is a `ComposeError`, or a risk of the plan. */
export type Note = (position: Position | undefined, message: string) => void;

/** The project is invalid, or cannot run on Kubernetes. */
export class ComposeError extends Error {
  override readonly name = 'ComposeError';

  constructor(
    readonly position: Position | undefined,
    message: string,
    /** Further mistakes that were found at the same time. */
    readonly others: readonly ComposeError[] = [],
  ) {
    super(message);
  }
}

/** Reports several mistakes at once. Returns if there are none. */
export function throwAll([first, ...others]: readonly ComposeError[]): void {
  if (first !== undefined) throw new ComposeError(first.position, first.message, others);
}

/** Runs `work`, and adds its `ComposeError` to the list. */
export function collectError<T>(errors: ComposeError[], work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof ComposeError)) throw error;
    errors.push(error);
    return undefined;
  }
}

/**
 * Mappings of a project keep the position of each of their keys under this symbol, and their own under ''. Spreading copies it, and
 * JSON leaves it out.
 */
export const positions = Symbol('positions');

export interface Located {
  readonly [positions]?: Readonly<Record<string, Position>>;
}

/** Where a key of a mapping is written, or else the mapping itself. */
export function positionOf(mapping: object | undefined, key = ''): Position | undefined {
  const { [positions]: known }: Located = mapping ?? {};
  return known?.[key] ?? known?.[''];
}
